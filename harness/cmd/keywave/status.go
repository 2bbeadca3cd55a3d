package main

import (
	"cmp"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/harness/internal/command"
)

type statusCommand struct {
	JSON bool `name:"json" help:"Print JSON, with the claims of each call."`
}

// A callStatus is an element of the output of --json.
type callStatus struct {
	Process   int       `json:"process"`
	Name      string    `json:"name"`
	Call      string    `json:"call"`
	Directory string    `json:"directory,omitempty"`
	Exclusive bool      `json:"exclusive"`
	Claims    []string  `json:"claims,omitempty"`
	Running   bool      `json:"running"`
	Suspended bool      `json:"suspended"`
	Since     time.Time `json:"since"`
	WaitsFor  int       `json:"waits_for,omitempty"` // a process
}

func (c *statusCommand) Run(out output) error {
	domain, err := machine.Open(machine.Fallback(warn))
	if err != nil {
		return err
	}
	calls, err := domain.Calls()
	if err != nil {
		return err
	}
	rows := make([]callStatus, len(calls))
	for i, call := range calls {
		rows[i] = newCallStatus(call)
	}
	if c.JSON {
		return command.WriteJSON(out, rows)
	}
	return printStatus(out, rows)
}

func newCallStatus(s machine.Status) callStatus {
	row := callStatus{
		Process: s.Process, Name: s.By.Lane, Directory: s.Dir,
		Call:      cmp.Or(s.Summary, fmt.Sprint("call ", s.By.Call+1)),
		Exclusive: s.Call.Exclusive(), Running: s.Running, Suspended: s.Suspended, Since: s.Since,
	}
	for _, claim := range s.Call.Claims {
		row.Claims = append(row.Claims, claim.String())
	}
	if s.Block != (exec.Block{}) {
		row.WaitsFor = cmp.Or(s.Block.Process, s.Process)
	}
	return row
}

func printStatus(out io.Writer, rows []callStatus) error {
	if len(rows) == 0 {
		_, err := fmt.Fprintln(out, "No call is running or waiting.")
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PROCESS\tNAME\tSTATE\tTIME\tDIRECTORY\tCALL")
	for _, row := range rows {
		name := command.Line(cmp.Or(row.Name, "-"))
		dir := command.Line(cmp.Or(row.Directory, "-"))
		age := time.Since(row.Since).Round(time.Second)
		fmt.Fprintf(table, "%d\t%s\t%s\t%v\t%s\t%s\n",
			row.Process, name, row.state(), age, dir, command.Line(row.Call))
	}
	return table.Flush()
}

func (s callStatus) state() string {
	state := "waits"
	switch {
	case s.Running && s.Exclusive:
		state = "runs alone"
	case s.Running:
		state = "runs"
	case s.WaitsFor != 0:
		state = fmt.Sprint("waits for ", s.WaitsFor)
	}
	if s.Suspended {
		state += ", suspended"
	}
	return state
}
