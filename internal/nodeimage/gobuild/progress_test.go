// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/buildtest"
)

func TestCompilationText(t *testing.T) {
	now := time.Unix(0, 0)
	c := &compilation{now: func() time.Time { return now }, workers: 1}
	expect := func(want string) {
		t.Helper()
		if got := c.text(); got != want {
			t.Errorf("after %s: got %q, want %q", now.Sub(time.Unix(0, 0)), got, want)
		}
	}
	read := func(line string, progress bool) {
		t.Helper()
		if c.readLine(line) != progress {
			t.Errorf("%q: progress is %t", line, !progress)
		}
	}
	expect("")
	read("go: downloading k8s.io/kubernetes v1.37.1", true)
	expect("1 modules downloaded")
	read("cached/but/started/before/the/list", true)
	expect("1 packages")
	// Five packages of 970 kB and a program without source; one is in the cache already.
	list := "false\tfmt\t/go/fmt\tprint.go\ntrue\texample.com/main\t/m\n"
	for i := range 5 {
		list += fmt.Sprintf("true\texample.com/p%d\t/m/p%d\ta.go\tb.go\n", i, i)
	}
	c.readSources(list, func(path string) int {
		if path == "/go/fmt/print.go" {
			return 0
		}
		return 485_000
	})
	expect("1 of 7 packages")
	now = now.Add(10 * time.Second)
	read("example.com/p0", true)
	expect("2 of 7 packages") // nothing to measure yet: the package without source took ten seconds
	for i := 1; i < 4; i++ {
		now = now.Add(time.Minute)
		read(fmt.Sprintf("example.com/p%d", i), true)
	}
	expect("5 of 7 packages, ~2 min left")
	now = now.Add(time.Minute)
	read("example.com/p4", true)
	now = now.Add(time.Minute)
	read("example.com/main", true)
	expect("7 packages, linking, ~20 s left")
	now = now.Add(10 * time.Second)
	expect("7 packages, linking, a few seconds left")
	now = now.Add(time.Minute)
	expect("7 packages, linking")
	for _, line := range []string{"# example.com/p1", "p1/a.go:3:7: undefined: x", "go: errors parsing go.mod:", "signal: killed", ""} {
		read(line, false)
	}
}

// The estimate is useful although compile times only roughly follow the size of the source.
func TestCompilationEstimate(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 15))
		now := time.Unix(0, 0)
		c := &compilation{now: func() time.Time { return now }, workers: 2}
		var list strings.Builder
		sizes := make([]int, 300+random.IntN(2000))
		total := 0
		for i := range sizes {
			sizes[i] = random.IntN(40_000)
			if random.IntN(50) == 0 {
				sizes[i] *= 40 // generated code
			}
			total += sizes[i]
			fmt.Fprintf(&list, "true\tp%d\t/p%d\ta.go\n", i, i)
		}
		c.readSources(list.String(), func(path string) int {
			var i int
			_, _ = fmt.Sscanf(path, "/p%d/a.go", &i)
			return sizes[i]
		})
		var took []time.Duration
		var all time.Duration
		for _, size := range sizes {
			d := time.Duration(float64(size+packageCost) * (0.5 + random.Float64()) * float64(time.Microsecond))
			took, all = append(took, d), all+d
		}
		all += time.Duration(linkCost * float64(total) * float64(time.Microsecond))
		for i := range sizes {
			c.readLine(fmt.Sprintf("p%d", i))
			now = now.Add(took[i])
			all -= took[i]
			if i != len(sizes)/4 && i != len(sizes)/2 {
				continue
			}
			_, estimate, found := strings.Cut(c.text(), "~")
			var number float64
			unit := ""
			if _, err := fmt.Sscanf(estimate, "%g %s left", &number, &unit); err != nil || !found {
				continue // the whole build takes seconds
			}
			left := time.Duration(number) * time.Minute
			if unit == "s" {
				left = time.Duration(number) * time.Second
			}
			if ratio := left.Seconds() / all.Seconds(); ratio < 0.6 || ratio > 1.7 {
				t.Errorf("seed %d, package %d of %d: %s left, estimate %s", seed, i, len(sizes), all, estimate)
			}
		}
	}
}

// TestCompilationOfModule compares the packages that go list announces with the ones that go build compiles.
func TestCompilationOfModule(t *testing.T) {
	tools := testToolchain(t)
	path := fmt.Sprintf("example.com/m%d", time.Now().UnixNano()) // not in Go's build cache
	dir := filepath.Join(buildtest.WriteTree(t, map[string]string{
		"m/go.mod":  "module " + path + "\n\ngo 1.26.0\n",
		"m/a/a.go":  "package a\n\nvar A = 1\n",
		"m/main.go": "package main\n\nimport \"" + path + "/a\"\n\nfunc main() { println(a.A) }\n",
	}), "m")
	announced := func() *compilation {
		t.Helper()
		c := newCompilation(time.Now)
		output, err := Command{Dir: dir, Env: tools.Environment(), Program: tools.Path, Args: []string{"list", "-deps", "-f", sourceFormat, "."}}.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		c.readSources(output, fileSize)
		return c
	}
	build := func() error {
		return tools.Build(t.Context(), dir, filepath.Join(dir, "program"), "", nil, []string{"."})
	}
	c := announced()
	if len(c.missing) != 2 || !c.missing[path] || !c.missing[path+"/a"] || c.sources[path+"/a"] != len("package a\n\nvar A = 1\n") {
		t.Errorf("before the build: %v", c.missing)
	}
	args := []string{"build", "-v", "-o", filepath.Join(dir, "program"), "."}
	if _, err := (Command{Dir: dir, Env: tools.Environment(), Program: tools.Path, Args: args, readLine: c.readLine}).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(c.started) != 2 || c.text() != "2 packages, linking" && c.text() != "2 of 2 packages" {
		t.Errorf("compiled %v: %q", c.started, c.text())
	}
	if c = announced(); len(c.missing) != 0 {
		t.Errorf("after the build: %v", c.missing)
	}
	// Names of compiled packages are not part of errors.
	if err := os.WriteFile(filepath.Join(dir, "a/a.go"), []byte("package a\n\nvar A = missing\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := build()
	buildtest.ExpectError(t, err, "compile . in "+dir, "# "+path+"/a\na/a.go:3:9: undefined: missing")
	if strings.Contains(err.Error(), "\n"+path) {
		t.Errorf("got %s", err)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "go-build*")); len(left) > 0 {
		t.Errorf("go left %v", left)
	}
}

func FuzzLineFilter(f *testing.F) {
	f.Add("go: downloading a v1\nexample.com/a\n# b\nb.go:1: no\n", 3)
	f.Add("example.com/without/end", 1)
	f.Add(strings.Repeat("x", 3*tailSize)+"\n", 1000)
	f.Fuzz(func(t *testing.T, text string, chunk int) {
		if chunk < 1 || len(text) > 100_000 {
			t.Skip()
		}
		write := func(size int) (rest string, lines int) {
			c := newCompilation(time.Now)
			var tail TailWriter
			filter := lineFilter{rest: &tail, read: func(line string) bool { lines++; return c.readLine(line) }}
			for at := 0; at < len(text); at += size {
				if n, err := filter.Write([]byte(text[at:min(len(text), at+size)])); err != nil || n == 0 {
					t.Fatal(n, err)
				}
			}
			filter.flush()
			_ = c.text()
			return tail.String(), lines
		}
		whole, lines := write(len(text) + 1)
		parts, partLines := write(chunk)
		if parts != whole || lines != partLines {
			t.Errorf("in parts of %d: %d lines, rest %q; at once: %d lines, rest %q", chunk, partLines, parts, lines, whole)
		}
	})
}

func FuzzSources(f *testing.F) {
	f.Add("true\ta\t/a\ta.go\nfalse\tb\t/b\n", "a\nb\n")
	f.Fuzz(func(t *testing.T, list, lines string) {
		c := newCompilation(func() time.Time { return time.Unix(0, 0) })
		for line := range strings.Lines(lines) {
			c.readLine(strings.TrimSuffix(line, "\n"))
		}
		c.readSources(list, func(path string) int { return len(path) })
		if text := c.text(); strings.Contains(text, "\n") || strings.Contains(text, "-") {
			t.Errorf("got %q", text)
		}
	})
}

func TestDownloadText(t *testing.T) {
	now := time.Unix(0, 0)
	d := download{now: func() time.Time { return now }}
	for _, step := range []struct {
		after       time.Duration
		name        string
		done, total int64
		want        string
	}{
		{0, "kubernetes", 100e6, 400e6, "100 of 400 MB"}, // resumed
		{time.Millisecond, "kubernetes", 101e6, 400e6, ""},
		{2 * time.Second, "kubernetes", 150e6, 400e6, "150 of 400 MB, 25.0 MB/s, ~10 s left"},
		{time.Second, "kubernetes", 150e6, 400e6, "150 of 400 MB, 16.7 MB/s, ~20 s left"},
		{time.Second, "kubernetes", 400e6, 400e6, "400 of 400 MB, 75.0 MB/s"},
		{time.Millisecond, "etcd", 0, 0, "0 MB"},
		{2 * time.Second, "etcd", 4e6, 0, "4 MB, 2.0 MB/s"},
		{time.Second, "etcd", 1e6, 0, "1 MB, 0.3 MB/s"}, // started again
	} {
		now = now.Add(step.after)
		if got := d.text(step.name, step.done, step.total); got != step.want {
			t.Errorf("%s at %d: got %q, want %q", step.name, step.done, got, step.want)
		}
	}
}
