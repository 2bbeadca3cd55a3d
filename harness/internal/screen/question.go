package screen

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A Preview is what a call would do to a file.
type Preview struct {
	Summary string // the file and the size of the change, such as "a.go (+3 -1)"
	Diff    string // is shown in place of the arguments
}

// ErrNobody says that a question has no one to answer it.
var ErrNobody = errors.New("there is no terminal to ask on; the flag --yes allows all calls")

// Approve asks the person about a call.
func (s *Screen) Approve(ctx context.Context, q tool.Question, p Preview) (tool.Answer, error) {
	if s.keys == nil {
		return tool.Answer{}, ErrNobody
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	fmt.Fprint(s.out, s.unshown(mayHideFailure))
	fmt.Fprint(s.out, s.unshown(failed)) // last, so that they stay in view on a small screen
	question := s.present(q, p)
	if err := s.keys.discard(ctx); err != nil {
		return tool.Answer{}, err
	}
	for {
		word, rest, err := s.ask(ctx, question)
		switch {
		case err == io.EOF && !s.keys.terminal:
			return tool.Answer{}, ErrNobody
		case err == io.EOF:
			return tool.Answer{}, nil
		case err != nil:
			return tool.Answer{}, err
		case !s.keys.terminal: // a pipe has one line for each question
			return tool.Answer{Allow: strings.HasPrefix(word, "y")}, nil
		case word == "y" || word == "yes":
			if rest != "" {
				fmt.Fprint(s.out, wrap(wordsAfterYes, s.out.Width))
			}
			return tool.Answer{Allow: true}, nil
		case (word == "a" || word == "allow" || word == "always") && rest == "": // not "a test is missing"
			return tool.Answer{Allow: true, Session: true}, nil
		case word == "n" || word == "no":
			return tool.Answer{Text: rest}, nil
		}
	}
}

const wordsAfterYes = "The model does not get the words after a yes.\n"

// pipedQuestion is a whole line, because the program that answers may read lines.
const pipedQuestion = "\nRun it? [y]es, [n]o\n"

// DropAnswer takes the line that a pipe has for a skipped call. It prints the question, because a
// program can wait for that before it answers.
func (s *Screen) DropAnswer(ctx context.Context, c tool.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	_, _, _ = s.ask(ctx, "\n"+Label(c)+" is skipped, whatever the answer."+pipedQuestion)
}

// present prints a call, and returns the question about it. That names the call again, because its
// beginning can have left the screen.
func (s *Screen) present(q tool.Question, p Preview) (question string) {
	name := exactLine(q.Call.Call.Name)
	subject := shortName(Label(q.Call.Call), max(s.out.Width-15, 20))
	if p.Summary != "" {
		subject = name + " " + exactLine(p.Summary)
	}
	var call string
	if p.Diff == "" {
		call = wrap(name+outline(q.Call.Arguments)+"\n", s.out.Width)
	} else {
		call = s.colour(wrap(subject+"\n"+indent(command.Exact(p.Diff)), s.out.Width))
	}
	fmt.Fprint(s.out, "\n"+call)
	if lines := strings.Count(call, "\n"); lines > 10 && (p.Diff == "" || lines > s.height-3) {
		fmt.Fprintf(s.out, "This call has %d lines. Look at all of them.\n", lines)
	}
	if q.Reason != "" {
		fmt.Fprintln(s.out, "You are asked because:", command.Line(q.Reason))
	}
	if s.Piped() {
		return subject + pipedQuestion
	}
	always := "all calls of " + name
	if q.Scope != "" {
		always = "exactly this"
	}
	return fmt.Sprintf("[y]es, [a]llow %s until the agent ends, [n]o, or no and why\n%s: Run it? ", always, subject)
}

// mayHideFailure reports whether a call is a command that has ended with exit code 0 and some output,
// and may have a pipe. Only the last program of a pipe gives the exit code.
func mayHideFailure(c *session.Call) bool {
	hasSucceeded := c.Result != nil && !failed(c)
	return hasSucceeded && strings.Contains(session.Subject(c.Call), "|") && lastLines(c) != ""
}

// unshown returns the selected calls of the current step with their output, each only once. The
// answer to a question can depend on them.
func (s *Screen) unshown(isSelected func(*session.Call) bool) (text string) {
	if s.log == nil {
		return ""
	}
	s.log.View(func(v *session.View) {
		t := v.CurrentTurn()
		if t == nil {
			return
		}
		for _, r := range rows(t.Steps[len(t.Steps)-1].Calls, "  ") {
			if c := r.call; !s.shown[c.At] && isSelected(c) && c.Result.Code != tool.ApprovalRejected {
				s.shown[c.At] = true
				text += shortName(r.name(v.Dir), max(s.out.Width/2, 20)) + status(c) + "\n" + output(c)
			}
		}
	})
	return text
}

// Confirm asks a question and reports whether the answer is yes. Only a person at a terminal can
// give it.
func (s *Screen) Confirm(ctx context.Context, question string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.Interactive() || s.keys.discard(ctx) != nil {
		return false
	}
	word, _, _ := s.ask(ctx, command.Printable(question)+" [y]es, [n]o: ")
	return word == "y" || word == "yes"
}

// ask returns the first word of an answer in lower case, and the rest.
func (s *Screen) ask(ctx context.Context, question string) (word, rest string, err error) {
	fmt.Fprint(s.out, question)
	answer, err := s.keys.readAnswer(ctx)
	if err != nil || !s.Interactive() {
		fmt.Fprintln(s.out)
	}
	word, rest, _ = strings.Cut(strings.TrimSpace(answer), " ")
	return strings.ToLower(strings.Trim(word, ",.:")), rest, err
}

func exactLine(s string) string { return command.Line(command.Exact(s)) }

// outline returns arguments as indented text, with a line for each of them. Longer texts have lines of their own.
func outline(arguments json.RawMessage) string {
	var b strings.Builder
	d := json.NewDecoder(bytes.NewReader(arguments))
	d.UseNumber()
	var write func(indent string)
	write = func(indent string) {
		token, err := d.Token()
		if err != nil {
			return
		}
		switch t := token.(type) {
		case json.Delim:
			for d.More() {
				b.WriteString(indent)
				if t == '{' {
					name, _ := d.Token()
					b.WriteString(exactLine(fmt.Sprint(name)) + ": ")
				} else {
					b.WriteString("- ")
				}
				write(indent + "  ")
			}
			_, _ = d.Token()
		case string:
			if strings.Contains(t, "\n") {
				t = indent + strings.ReplaceAll(strings.TrimSuffix(t, "\n"), "\n", indent)
			}
			b.WriteString(command.Exact(t))
		case nil:
			b.WriteString("null")
		default:
			fmt.Fprint(&b, t)
		}
	}
	write("\n  ")
	return b.String()
}
