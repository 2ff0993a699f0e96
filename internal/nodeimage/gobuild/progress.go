// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
)

// packageCost is the cost of compiling a package without any source, in bytes of source that take as
// long. linkCost is the cost of linking a program, as a share of the source of all its packages.
const (
	packageCost = 30_000
	linkCost    = 0.05
)

// compilation measures the progress of one go build: "go build -v" prints the path of each package that
// it starts to compile, and "go list" prints the packages that are not in Go's build cache. Both run at the
// same time, so that the list delays nothing. It is safe for concurrent use.
type compilation struct {
	now     func() time.Time
	workers int // packages that are compiled at the same time

	mu       sync.Mutex
	modules  int            // downloaded modules
	started  []string       // packages in the order of compilation
	sources  map[string]int // bytes of source by package; nil until go list has answered
	missing  map[string]bool
	began    time.Time // start of the first package
	advanced time.Time // start of the latest package
}

func newCompilation(now func() time.Time) *compilation {
	return &compilation{now: now, workers: runtime.GOMAXPROCS(0)}
}

// packageLine matches the lines of go build -v. Errors contain spaces.
var packageLine = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._~/+-]*$`)

// readLine reads a line of standard error of go build. It returns false for lines that do not report
// progress, which belong to errors.
func (c *compilation) readLine(line string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if strings.HasPrefix(line, "go: downloading ") {
		c.modules++
		return true
	}
	if !packageLine.MatchString(line) {
		return false
	}
	c.advanced = c.now()
	if len(c.started) == 0 {
		c.began = c.advanced
	}
	c.started = append(c.started, line)
	return true
}

// sourceFormat prints a package for readSources: whether it must be compiled, path, folder and files.
// Programs are always stale, because they are not installed; they are compiled unless the cache has them.
const sourceFormat = `{{and .Stale (ne .StaleReason "not installed but available in build cache")}}{{"\t"}}{{.ImportPath}}{{"\t"}}{{.Dir}}{{range .GoFiles}}{{"\t"}}{{.}}{{end}}`

// readSources reads the output of go list with sourceFormat. size returns the size of a file; files
// without a size count as empty.
func (c *compilation) readSources(output string, size func(path string) int) {
	sources, missing := map[string]int{}, map[string]bool{}
	for line := range strings.Lines(output) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(fields) < 3 {
			continue
		}
		bytes := 0
		for _, file := range fields[3:] {
			bytes += size(filepath.Join(fields[2], file))
		}
		sources[fields[1]] = bytes
		if fields[0] == "true" {
			missing[fields[1]] = true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sources, c.missing = sources, missing
}

func fileSize(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return int(info.Size())
}

// text describes the progress, such as "412 of 1583 packages, ~6 min left"; empty if nothing is
// compiled.
func (c *compilation) text() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.started) == 0 {
		if c.modules == 0 {
			return ""
		}
		return fmt.Sprintf("%d modules downloaded", c.modules)
	}
	if c.sources == nil {
		return fmt.Sprintf("%d packages", len(c.started))
	}
	all, done, total := len(c.started), 0.0, 0.0
	for i, path := range c.started {
		cost := float64(packageCost + c.sources[path])
		total += cost
		if i < len(c.started)-c.workers {
			done += cost
		}
		delete(c.missing, path)
	}
	for path := range c.missing {
		all++
		total += float64(packageCost + c.sources[path])
	}
	for path := range c.sources {
		total += linkCost * float64(c.sources[path])
	}
	count := fmt.Sprintf("%d of %d packages", len(c.started), all)
	elapsed := c.advanced.Sub(c.began)
	if elapsed < minMeasured || done < minShare*total {
		return count
	}
	left := time.Duration((total/done-1)*float64(elapsed)) - c.now().Sub(c.advanced)
	if len(c.missing) == 0 {
		count = fmt.Sprintf("%d packages, linking", len(c.started))
	}
	return joinNonEmpty(count, remainingTime(left))
}

// Estimates begin after this time and this share of the work; earlier ones would be far off.
const (
	minMeasured = 5 * time.Second
	minShare    = 0.02
)

// remainingTime rounds an estimate; empty if the work takes longer than estimated.
func remainingTime(left time.Duration) string {
	switch {
	case left <= 0:
		return ""
	case left < 10*time.Second:
		return "a few seconds left"
	case left < 100*time.Second:
		return fmt.Sprintf("~%d s left", int(left.Round(10*time.Second).Seconds()))
	default:
		return fmt.Sprintf("~%d min left", int(left.Round(time.Minute).Minutes()))
	}
}

func joinNonEmpty(a, b string) string {
	if b == "" {
		return a
	}
	return a + ", " + b
}

// watchCompilation reports the progress of a go build with the given arguments until stop is called.
// readLine reads its standard error.
func (t Toolchain) watchCompilation(ctx context.Context, dir, tags string, packages []string) (readLine func(string) bool, stop func()) {
	if t.amount == nil {
		return func(line string) bool { return packageLine.MatchString(line) }, func() {}
	}
	c := newCompilation(time.Now)
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		args := []string{"list", "-mod=readonly", "-deps", "-f", sourceFormat}
		if tags != "" {
			args = append(args, "-tags", tags)
		}
		output, err := Command{Dir: dir, Env: t.Environment(), Program: t.Path, Args: append(args, packages...)}.Run(ctx)
		if err == nil { // else go build reports the error, and the packages are counted without a total
			c.readSources(output, fileSize)
		}
	})
	running.Go(func() {
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
				if text := c.text(); text != "" {
					t.amount(text)
				}
			}
		}
	})
	return c.readLine, func() {
		cancel()
		running.Wait()
	}
}

// lineFilter is a writer that passes lines to read, and then to rest if read returns false.
type lineFilter struct {
	read func(line string) bool
	rest *TailWriter
	part []byte // the last line, until it ends
}

func (f *lineFilter) Write(p []byte) (int, error) {
	for _, b := range p {
		f.part = append(f.part, b)
		// An endless line is no progress.
		if b == '\n' || len(f.part) > tailSize {
			f.flush()
		}
	}
	return len(p), nil
}

// flush handles the last line if it has no line break.
func (f *lineFilter) flush() {
	if line := strings.TrimSuffix(string(f.part), "\n"); line != "" && !f.read(line) {
		_, _ = f.rest.Write(f.part)
	}
	f.part = f.part[:0]
}

// DownloadProgress returns a function that reports the progress of downloads with their speed. done and
// total are in bytes; total is 0 if it is unknown.
func DownloadProgress(o buildenv.Options) func(name string, done, total int64) {
	if o.Amount == nil {
		return nil
	}
	d := download{now: time.Now}
	return func(name string, done, total int64) {
		if text := d.text(name, done, total); text != "" {
			o.Amount(text)
		}
	}
}

// download measures the speed of one download after another.
type download struct {
	now      func() time.Time
	name     string
	first    int64 // bytes at the start; an interrupted download resumes there
	began    time.Time
	reported time.Time
}

// text describes the progress, such as "120 of 340 MB, 25 MB/s, ~10 s left"; empty if less
// than a second has passed since the last text.
func (d *download) text(name string, done, total int64) string {
	now := d.now()
	if name != d.name || done < d.first {
		d.name, d.first, d.began, d.reported = name, done, now, time.Time{}
	}
	if done != total && now.Sub(d.reported) < time.Second {
		return ""
	}
	d.reported = now
	text := fmt.Sprintf("%d MB", done/1_000_000)
	if total > 0 {
		text = fmt.Sprintf("%d of %d MB", done/1_000_000, total/1_000_000)
	}
	elapsed := now.Sub(d.began)
	if elapsed < time.Second || done == d.first {
		return text
	}
	speed := float64(done-d.first) / elapsed.Seconds()
	text += fmt.Sprintf(", %.1f MB/s", speed/1e6)
	if total <= done {
		return text
	}
	return joinNonEmpty(text, remainingTime(time.Duration(float64(total-done)/speed*float64(time.Second))))
}
