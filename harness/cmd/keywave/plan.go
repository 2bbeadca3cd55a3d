package main

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type planCommand struct {
	Message   string            `arg:"" help:"File with the response of a provider, or - for standard input."`
	Dir       string            `default:"." help:"Directory of the file tools. Nothing in it is changed."`
	Admission command.Admission `default:"waves" enum:"waves,keyed,rolling,first-fit,serial" help:"Which call may start next: ${enum}."`
	JSON      bool              `name:"json" help:"Print JSON."`
}

// A planned call is a line of the output.
type planned struct {
	Wave   int       `json:"wave"`
	Number int       `json:"number"`
	Call   tool.Call `json:"call"`
	Uses   string    `json:"uses"`            // its claims in words
	After  string    `json:"after,omitempty"` // the call that it waits for
}

func (c *planCommand) Run(out output) error {
	calls, err := readCalls(c.Message)
	if err != nil {
		return err
	}
	tools, root, err := fileTools(c.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	all, err := root.Reads(".")
	if err != nil {
		return err
	}
	rows := c.plan(tools, calls, all.Claims[0].Key)
	if c.JSON {
		return writeJSON(out, rows)
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for i, r := range rows {
		wave := ""
		if i == 0 || rows[i-1].Wave != r.Wave {
			wave = fmt.Sprintf("wave %d", r.Wave)
		}
		fmt.Fprintf(w, "%s\t%d  %s\t%s", wave, r.Number, screen.Label(r.Call), command.Line(r.Uses))
		if r.After != "" {
			fmt.Fprintf(w, "\t%s", command.Line(r.After))
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}

// plan plans the calls. Their claims are shown as paths from the directory with the key dirKey.
func (c *planCommand) plan(tools tool.Tools, calls []tool.Call, dirKey string) (rows []planned) {
	classes, errs := (&tool.Pipeline{RepairArguments: true}).Classify(tools, calls)
	waits := c.Admission.Open()
	waits.Submit(classes...)
	for w, wave := range plan.Waves(c.Admission.Open(), classes...) {
		for _, i := range wave {
			row := planned{Wave: w + 1, Number: i + 1, Call: calls[i], Uses: uses(classes[i], dirKey)}
			if errs[i] != nil {
				row.Uses += ": " + errs[i].Error()
			}
			if by, blocked := waits.Blocked(i); blocked {
				by.Other = asPath(by.Other, dirKey)
				row.After = "after " + by.String()
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// asPath returns a claim that prints as a relative path.
func asPath(claim plan.Claim, dirKey string) plan.Claim {
	path := strings.TrimPrefix(claim.Key, dirKey+"/")
	if claim.Key == dirKey {
		path = "."
	}
	return plan.Claim{Key: path, Access: claim.Access}
}

// uses describes a classification.
func uses(c plan.Call, dirKey string) string {
	if c.Exclusive() {
		return "runs alone"
	}
	var claims []string
	for _, claim := range c.Claims {
		claims = append(claims, asPath(claim, dirKey).String())
	}
	return strings.Join(claims, ", ")
}
