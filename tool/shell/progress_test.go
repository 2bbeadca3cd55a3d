package shell

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A printer makes up the output of a command, and notes which parts of it the model must read.
type printer struct {
	strings.Builder
	messages []string
}

func (p *printer) draw(format string, args ...any) { fmt.Fprintf(p, format, args...) }

func (p *printer) say(format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	p.messages = append(p.messages, message)
	p.WriteString(message)
}

func bar(done, total int) string {
	filled := strings.Repeat("█", 10*done/total)
	return fmt.Sprintf("%3d%%|%-10s| %d/%d [00:01<00:04,  9.95it/s]", 100*done/total, filled, done, total)
}

var erase = "\r" + strings.Repeat(" ", 50) + "\r"

// rows prints a file. The model must read all of a short one, and the ends of a long one.
func rows(format string, count int) func(*printer) {
	return func(p *printer) {
		for i := range count {
			if count <= 300 || i < 100 || i >= count-100 {
				p.say(format, i)
			} else {
				p.draw(format, i)
			}
		}
	}
}

// Progress bars and files with CRs look alike, and a rule that helps one kind can harm the other.
// So they stand in one table.
var printers = map[string]func(*printer){
	"tqdm, one bar for each epoch": func(p *printer) {
		for epoch := range 20 {
			for batch := range 100 {
				p.draw("\r%s", bar(batch, 100))
			}
			p.say("\nepoch %d: loss 0.%d\n", epoch, 900-epoch)
		}
	},
	"tqdm, nested bars": func(p *printer) {
		for epoch := range 20 {
			p.draw("\repochs: %s", bar(epoch, 20))
			for batch := range 50 {
				p.draw("\n\r%s\x1b[A", bar(batch, 50))
			}
			p.draw("\n%s\x1b[A%s", erase, erase)
			p.say("epoch %d: loss 0.%d\n", epoch, 900-epoch)
		}
	},
	"tqdm, bars in rows of their own": func(p *printer) {
		for step := range 600 {
			row := step % 4
			p.draw("%s\r%s%s", strings.Repeat("\n", row), bar(step, 600), strings.Repeat("\x1b[A", row))
			if step%50 == 0 {
				p.draw("%s\n%s\x1b[A\n\n%s\x1b[A\x1b[A", erase, erase, erase)
				p.say("warning %d: retrying\n", step)
			}
		}
	},
	"tqdm.write": func(p *printer) {
		for item := range 400 {
			p.draw("\r%s\r%s%s", bar(item, 400), bar(item+1, 400), erase)
			p.say("item %d is done\n", item)
		}
	},
	"print with a CR at the end": func(p *printer) {
		for file := range 180 {
			for chunk := range 30 {
				p.draw("file %d: %d/30 chunks\r", file, chunk)
			}
			p.say("file-%03d.csv: 1200 rows read, 3 rejected, written to out/file-%03[1]d.parquet\n", file)
		}
	},
	"Keras": func(p *printer) {
		for epoch := range 10 {
			p.say("Epoch %d/10\n", epoch)
			for batch := range 100 {
				p.draw("%s\r%s", strings.Repeat("\b", 60), bar(batch, 100))
			}
			p.say(" - val_loss: 0.%d\n", epoch)
		}
	},
	"a spinner": func(p *printer) {
		p.say("Solving environment: ")
		p.draw("%s", strings.Repeat("- \b\b| \b\b", 1000))
		p.say("done\n")
	},
	"apt": func(p *printer) {
		for pkg := range 50 {
			p.draw("%s", strings.Repeat("\r7% [Working]   \r", 6))
			p.say("Get:%d stable/main [12 kB]\n", pkg)
		}
	},
	"git": func(p *printer) {
		for _, phase := range []string{"Counting", "Compressing", "Receiving", "Resolving"} {
			for percent := range 100 {
				p.draw("%s objects: %3d%% (%d/14882)\r", phase, percent, percent*148)
			}
			p.say("%s objects: 100%% (14882/14882), done.\n", phase)
		}
	},
	"curl and rsync": func(p *printer) {
		p.say("  %% Total    %% Received\n")
		for i := range 1200 {
			p.draw("\r%15d  60%%    2.37MB/s    0:00:01 (xfr#%[1]d)", i)
		}
		p.say("4,998,639 100%%\n")
	},
	"wget": rows("%6dK .......... .......... .......... 50%%  358K 7s\n", 130),
	"Maven": func(p *printer) {
		for jar := range 83 {
			p.say("Downloading from central: https://example.com/m2/org/example/lib%d/1.0/lib.jar\n", jar)
			for size := range 18 {
				p.draw("Progress (3): %d/300 kB | 205/300 kB | 172/300 kB\r", size)
			}
			p.draw("%s\r", strings.Repeat(" ", 50))
			p.say("Downloaded from central: https://example.com/m2/org/example/lib%d/1.0/lib.jar (300 kB)\n", jar)
		}
	},

	"swapped columns of a CRLF file":      rows("%[1]d.50\r customer-%[1]d\n", 300),
	"swapped columns of a long CRLF file": rows("%[1]d.50\r customer-%[1]d\n", 6000),
	"a CRLF file":                         rows("< %d,customer\r\n", 300),
	"pasted CRLF files":                   rows("%[1]d\r\tcustomer-%[1]d\r\t%[1]d.50\r\n", 300),
	"pasted CRLF files, first one empty":  rows("\r\tcustomer-%[1]d\r\tpaid\r\t%[1]d.50\n", 300),
	"a CR file":                           rows("%[1]d,customer-%[1]d\r", 300),
	"a long CR file":                      rows("%[1]d,customer-%[1]d\r", 6000),
	"xargs of a CRLF file":                rows("%d.50\r ", 6000),
	"CR files with blank rows": func(p *printer) {
		for report := range 40 {
			p.say("report %d\r", report)
			p.draw("%s%sTOTAL\n", repeated("%[1]d,customer-%[1]d\r", 60), erase)
		}
	},
	"long texts behind frames": func(p *printer) {
		for step := range 20 {
			p.draw("%s%s\n", repeated("frame %d\r", 50), strings.Repeat("x", 3000))
			p.say("step %d is done\n", step)
		}
	},
	"a long CR file with a blank row": func(p *printer) {
		p.say("id,customer\r")
		p.draw("%s%s", erase, repeated("%[1]d,customer-%[1]d\r", 6000))
	},
}

func TestTheModelReadsEveryMessageAndEveryRow(t *testing.T) {
	for name, print := range printers {
		var p printer
		print(&p)
		read := modelReads(p.String())
		lost := 0
		for _, message := range p.messages {
			if !strings.Contains(read, message) {
				lost++
			}
		}
		assert.Zero(t, lost, "%s: of %d messages", name, len(p.messages))
	}
}

func TestFramesLeaveRoomForOrdinaryLines(t *testing.T) {
	lines := repeated("line %d of the report, which is long enough to matter\n", 400)
	progress := strings.Repeat(repeated("frame=%d\r", 900)+"\n", 4)
	assert.Contains(t, modelReads(progress+lines), lines)
}

func TestALineWithFewFramesStays(t *testing.T) {
	few := repeated("\r%d", minFrames-1) + "\n"
	assert.Equal(t, few, condense(few))
	assert.Equal(t, "1009\n", condense(repeated("\r%d", 10)+"\n"))
}

func TestEveryByteThatIsLeftOutIsCounted(t *testing.T) {
	var kept ends
	piece := make([]byte, maxKept)
	for range 9 {
		kept.Write(piece)
	}
	assert.Equal(t, 9*maxKept, kept.excerpt().size())
}
