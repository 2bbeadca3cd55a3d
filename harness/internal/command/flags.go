package command

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/alecthomas/kong"

	"github.com/keywave-go/keywave/plan"
)

// An Admission is the name of a [plan.Admission].
type Admission string

// Open returns a new admission of that name.
func (a Admission) Open() plan.Admission {
	return map[Admission]func() plan.Admission{
		"waves": plan.NewWaves, "keyed": plan.NewKeyed, "rolling": plan.NewRolling,
		"first-fit": plan.NewFirstFit, "serial": plan.NewSerial,
	}[a]()
}

// A Limit is a number of calls.
type Limit int

// Validate is called by package kong.
func (l Limit) Validate() error {
	if l < 1 {
		return errors.New("at least one call must be able to run")
	}
	return nil
}

// release is set by the linker for the archives of a release.
var release string

// Version is a flag that prints the release, or the version that the go command has recorded.
type Version bool

// BeforeReset is called by package kong, before it misses what is required.
func (Version) BeforeReset(app *kong.Kong) error {
	version := "(devel)"
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		version = info.Main.Version
	}
	fmt.Fprintln(app.Stdout, app.Model.Name, cmp.Or(release, version), runtime.Version())
	app.Exit(0)
	return nil
}

// HelpAll is a flag that prints the help with the hidden flags, which do not fit on one screen.
type HelpAll bool

// BeforeReset is called by package kong.
func (HelpAll) BeforeReset(parsed *kong.Context) error {
	for _, flag := range parsed.Flags() {
		flag.Hidden = false
	}
	if err := parsed.PrintUsage(false); err != nil {
		return err
	}
	parsed.Exit(0)
	return nil
}
