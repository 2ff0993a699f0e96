// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/platform"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// progress prints the phases of an operation: on a terminal one line that changes until the phase ends, elsewhere a
// line for each change. Only one phase is open at a time. It is safe for concurrent use.
type progress struct {
	// out escapes text; raw also accepts cursor control.
	out, raw io.Writer
	now      func() time.Time
	// columns is the width of the terminal; 0 without a terminal.
	columns int

	mu     sync.Mutex
	phase  string
	detail string
	// cause is the last one that was printed, and quietSince the time of the last detail or cause.
	cause      string
	quietSince time.Time
	// amount is the finished part of the open phase; it replaces detail on a terminal.
	amount string
	// amountLogged is the time of the last line with an amount.
	amountLogged time.Time
	started      time.Time
	ticker       *time.Ticker
	stop         chan struct{}
	// finished are the phases that have been printed as finished.
	finished map[string]bool
	// warning is the last one that was printed.
	warning string
}

func newProgress(out io.Writer, now func() time.Time) *progress {
	return &progress{out: terminal.NewWriter(out), raw: terminal.Unwrap(out), now: now, columns: terminalWidth(out), finished: map[string]bool{}}
}

// terminalWidth returns the width of a terminal, or 0 for other writers.
func terminalWidth(w io.Writer) int {
	width, _ := terminalSize(w)
	return width
}

// terminalSize returns the size of a terminal in characters and lines, or 0 for other writers.
func terminalSize(w io.Writer) (width, height int) {
	file, ok := terminal.Unwrap(w).(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) || os.Getenv("TERM") == "dumb" || !platform.EnableEscapes(file) {
		return 0, 0
	}
	width, height, err := term.GetSize(int(file.Fd()))
	if err != nil || width <= 0 || height <= 0 {
		return 80, 24
	}
	return width, height
}

// start opens a phase, and finishes an open one as done.
func (p *progress) start(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase == name {
		return
	}
	p.finishLocked("✓", "")
	p.phase, p.detail, p.amount, p.started = name, "", "", p.now()
	p.amountLogged, p.quietSince, p.cause = p.started, p.started, ""
	if p.columns == 0 {
		p.printLine("%s ...", name)
		return
	}
	p.draw()
	ticker, stop := time.NewTicker(100*time.Millisecond), make(chan struct{})
	p.ticker, p.stop = ticker, stop
	go func() {
		for {
			select {
			case <-stop:
				return
			case <-ticker.C:
				p.mu.Lock()
				if p.stop == stop {
					p.draw()
				}
				p.mu.Unlock()
			}
		}
	}()
}

// setDetail shows the current work of the open phase.
func (p *progress) setDetail(detail string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase == "" || detail == p.detail {
		return
	}
	p.detail, p.quietSince = detail, p.now()
	if p.columns > 0 {
		p.draw()
	} else if detail != "" {
		p.printLine("  %s: %s (%s)", p.phase, detail, phrase.Duration(p.quietSince.Sub(p.started)))
	}
}

// stallInterval is the time without progress after which a phase names its cause.
const stallInterval = time.Minute

// setCause prints why the open phase waits, if it has stalled. The caller repeats it while the phase is open.
func (p *progress) setCause(cause string) {
	if cause == "" {
		return
	}
	p.mu.Lock()
	phase, now, started := p.phase, p.now(), p.started
	due := phase != "" && cause != p.cause && now.Sub(p.quietSince) >= stallInterval
	if due {
		p.cause, p.quietSince = cause, now
	}
	p.mu.Unlock()
	if due {
		p.println("  %s: still waiting after %s: %s", phase, phrase.Duration(now.Sub(started)), phrase.OneLine(cause))
	}
}

// warnOnce prints a warning that the caller repeats.
func (p *progress) warnOnce(warning string) {
	p.mu.Lock()
	due := warning != "" && warning != p.warning
	if due {
		p.warning = warning
	}
	p.mu.Unlock()
	if due {
		p.println("Warning: %s", phrase.OneLine(warning))
	}
}

// amountInterval is the time between two lines with an amount where there is no terminal.
const amountInterval = 30 * time.Second

// setAmount shows how much of the open phase is done. Unlike details, amounts change all the time, so a log gets only
// some of them.
func (p *progress) setAmount(amount string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase == "" || amount == p.amount {
		return
	}
	p.amount = amount
	if p.columns > 0 {
		p.draw()
		return
	}
	if now := p.now(); amount != "" && now.Sub(p.amountLogged) >= amountInterval {
		p.amountLogged = now
		p.printLine("  %s: %s (%s)", p.phase, amount, phrase.Duration(now.Sub(p.started)))
	}
}

// done finishes the open phase.
func (p *progress) done(detail string) { p.finishWith("✓", detail) }

// failed marks the open phase as failed, if one is open.
func (p *progress) failed() { p.finishWith("✗", "") }

// failUnless marks the open phase as failed if it is another one.
func (p *progress) failUnless(phase string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase != phase {
		p.finishLocked("✗", "")
	}
}

func (p *progress) finishWith(mark, detail string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.finishLocked(mark, detail)
}

// println prints a line between phases.
func (p *progress) println(format string, values ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.columns > 0 && p.phase != "" {
		fmt.Fprint(p.raw, clearLine)
	}
	p.printLine(format, values...)
	if p.columns > 0 && p.phase != "" {
		p.draw()
	}
}

// finishLocked prints the last line of the open phase. The caller holds the lock.
func (p *progress) finishLocked(mark, detail string) {
	if p.phase == "" {
		return
	}
	if p.stop != nil {
		p.ticker.Stop()
		close(p.stop)
		p.stop = nil
	}
	line := p.phase
	if detail != "" {
		line += " (" + detail + ")"
	}
	took := phrase.Duration(p.now().Sub(p.started))
	switch {
	case p.columns > 0:
		fmt.Fprint(p.raw, clearLine)
		p.printLine(" %s %s  %s", mark, line, took)
	case mark == "✓":
		p.printLine("%s: done in %s", line, took)
	default:
		p.printLine("%s: failed after %s", line, took)
	}
	p.finished[p.phase] = true
	p.phase = ""
}

// draw prints the open phase over its previous line. The caller holds the lock.
func (p *progress) draw() {
	frames := []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏")
	since := p.now().Sub(p.started)
	line := fmt.Sprintf(" %c %s  %s", frames[int(since/(100*time.Millisecond))%len(frames)], p.phase, phrase.Duration(since))
	if p.amount != "" {
		line += "  " + p.amount
	} else if p.detail != "" {
		line += "  " + p.detail
	}
	if p.amount != "" && terminal.Width(line) >= p.columns { // the remaining time is more useful than the elapsed one
		line = fmt.Sprintf(" %c %s  %s", frames[int(since/(100*time.Millisecond))%len(frames)], p.phase, p.amount)
	}
	fmt.Fprint(p.raw, clearLine+terminal.Truncate(terminal.EscapeLine(phrase.FirstLine(line)), p.columns-1))
}

// clearLine returns the cursor to the start of its line and clears that line.
const clearLine = "\r\x1b[K"

// printLine prints one line. It escapes line breaks in the values.
func (p *progress) printLine(format string, values ...any) {
	fmt.Fprintln(p.out, terminal.EscapeLine(fmt.Sprintf(format, values...)))
}

// reporter returns a function for packages that report phases by name.
func (p *progress) reporter(titles map[string]string) func(phase string, done bool, detail string) {
	return func(phase string, done bool, detail string) {
		title := phase
		if t, ok := titles[phase]; ok {
			title = t
		}
		if !done {
			p.start(title)
			p.setDetail(detail)
			return
		}
		p.start(title)
		p.done(detail)
	}
}

// Write prints log lines between the lines of phases.
func (p *progress) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	drawn := p.columns > 0 && p.phase != ""
	if drawn {
		fmt.Fprint(p.raw, clearLine)
	}
	n, err := p.out.Write(text)
	if drawn {
		p.draw()
	}
	return n, err
}

// finish prints a phase as done, once, even if it was never open.
func (p *progress) finish(name string) {
	p.mu.Lock()
	ended := p.finished[name]
	p.mu.Unlock()
	if ended {
		return
	}
	p.start(name)
	p.done("")
}
