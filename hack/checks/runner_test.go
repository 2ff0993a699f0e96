// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const testSource = `package a

func TestOne(t *testing.T) {
	t.Logf("noise")
	t.Errorf("the assertion")
}

func TestLong(t *testing.T) {}

func TestMain(m *testing.M) {}

/*
func TestInComment(t *testing.T) {}
*/
`

// checkout is a repository with two tests and a list.
type checkout struct {
	*testing.T
	root string
}

func newCheckout(t *testing.T, list string) checkout {
	t.Parallel()
	c := checkout{t, t.TempDir()}
	if output, err := exec.Command("git", "init", c.root).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	for name, text := range map[string]string{"go.mod": "module example.com/m\n", "a/a_test.go": testSource, ".gitignore": "/.cache\n*.out\n", listFile: list} {
		c.write(name, text)
	}
	return c
}

func (c checkout) write(name, text string) {
	path := filepath.Join(c.root, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		c.Fatal(err)
	}
}

// output interrupts the run when a step prints "interrupt".
type output struct {
	strings.Builder
	interrupt func()
}

func (o *output) Write(text []byte) (int, error) {
	if string(text) == "interrupt\n" {
		o.interrupt()
	}
	return o.Builder.Write(text)
}

// run returns the output. The first argument is ci or shards.
func (c checkout) run(arguments ...string) (string, error) {
	tree, err := readTree(c.root)
	if err != nil {
		return "", err
	}
	l, err := readList(tree)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithCancel(c.Context())
	defer cancel()
	out := &output{interrupt: cancel}
	if r := (runner{tree, out}); arguments[0] == "ci" {
		err = r.runCI(ctx, l)
	} else {
		err = r.runShards(ctx, l, arguments[1:])
	}
	return out.String(), err
}

// expect runs a command, and looks for parts in its last 40 lines, with any white space between their words.
func (c checkout) expect(command string, passes bool, parts ...string) string {
	c.Helper()
	text, err := c.run(strings.Fields(command)...)
	lines := strings.Split(text+fmt.Sprint(err), "\n")
	end := strings.Join(strings.Fields(strings.Join(lines[max(0, len(lines)-40):], " ")), " ")
	for _, part := range parts {
		if !strings.Contains(end, part) || (err == nil) != passes {
			c.Fatalf("%s: want %q; got %v:\n%s", command, part, err, text)
		}
	}
	return end
}

// record is a command that records results as checks test does.
func record(results string) string {
	return `'echo ''[` + strings.ReplaceAll(results, "{", `{"Package": "example.com/m/a", `) + `]'' >>$` + resultsVariable + `; seq 100; `
}

func TestFailedRunEndsWithTheAssertion(t *testing.T) {
	failure := `    a_test.go:4: noise\n` + strings.Repeat(`        more noise\n`, 50) + `    a_test.go:5: the assertion\n    a_test.go:4: noise\n`
	c := newCheckout(t, `
ci:
- {name: first, run: `+record(`{"Test": "TestOne", "Failure": "`+failure+`"}`)+`false'}
- {name: lane, run: 'test $(nice) = 19 && echo $((6 * 7))th seed; false', beside: true}
- {name: later, run: seq 1000}
cleanup: {name: clean, run: seq 1000; touch cleaned.out}`)
	if end := c.expect("ci", false, "FAILED first: exit status 1 a TestOne a_test.go:5: the assertion FAILED lane", "42th seed"); strings.Contains(end, "noise") {
		t.Errorf("the summary has logs: %s", end)
	}
	if _, err := os.Stat(filepath.Join(c.root, "cleaned.out")); err != nil {
		t.Error(err)
	}
}

func TestLogsOfHelpersHideNoAssertion(t *testing.T) {
	const assertion = `    a_test.go:5: the assertion\n`
	loop, sequence := strings.Repeat(`    a_test.go:3: waited\n`, 50), ""
	for line := range 50 {
		sequence += fmt.Sprintf(`    b_test.go:%d: waited\n`, line)
	}
	for name, failure := range map[string]string{"in a loop": loop + assertion + loop, "at the end": sequence + assertion} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, "ci: [{name: test, run: "+record(`{"Test": "TestOne", "Failure": "`+failure+`"}`)+"false'}]")
			c.expect("ci", false, "FAILED test", "5: the assertion")
		})
	}
}

func TestLogsOfParentHideNoAssertion(t *testing.T) {
	const results = `{"Test": "TestOne/step", "Failure": "    a_test.go:5: the assertion\n"}, {"Test": "TestOne", "Failure": "    a_test.go:4: noise\n"}`
	c := newCheckout(t, "ci: [{name: test, run: "+record(results)+"false'}]")
	if end := c.expect("ci", false, "TestOne/step a_test.go:5: the assertion"); strings.Contains(end, "noise") {
		t.Errorf("the summary has logs: %s", end)
	}
}

func TestEveryTestRunsSomewhere(t *testing.T) {
	const shard = "\nshards: [{name: long, steps: [{name: a, tests: [a TestLong]}]}]"
	ci := func(results string) string { return "ci: [{name: test, run: " + record(results) + "'}]" }
	skipped := ci(`{"Test": "TestOne"}, {"Test": "TestOne/sub", "Skipped": true, "Reason": "needs root"}`) + shard
	for name, test := range map[string]struct{ list, want string }{
		"in a shard":      {ci(`{"Test": "TestOne"}`) + shard, "PASS"},
		"never selected":  {ci(`{"Test": "TestOne"}`), "a TestLong: no step selects it"},
		"skipped subtest": {skipped, "a TestOne/sub: needs root"},
		"excused":         {skipped + "\nexcused: [{reason: root, if: 'true'}]", "PASS"},
		"not excused":     {skipped + "\nexcused: [{reason: root, if: 'false'}]", "a TestOne/sub: needs root"},
		"excused by name": {ci(`{"Test": "TestOne"}`) + "\nexcused: [{test: a TestLong}]", "PASS"},
		"another name":    {skipped + "\nexcused: [{test: a TestLong}]", "a TestOne/sub: needs root"},
		"renamed":         {strings.Replace(shard, "TestLong", "TestGone", 1), `"a TestGone", which does not exist`},
	} {
		t.Run(name, func(t *testing.T) { newCheckout(t, test.list).expect("ci", test.want == "PASS", test.want) })
	}
}

func TestShardsContinueAndResume(t *testing.T) {
	c := newCheckout(t, `
shards:
- {name: skips, steps: [{name: a, tests: [a TestLong], run: `+record(`{"Test": "TestLong", "Skipped": true}`)+`'}]}
- name: slow
  steps:
  - {name: once, run: 'test ! -e once.out; touch once.out'}
  - {name: cut, run: 'test ! -e cut.out || exit 0; touch cut.out; echo interrupt; exec sleep 600'}
- {name: last, steps: [{name: a, run: 'true'}]}`)
	c.expect("shards", false, "a TestLong has not run", "skips FAILED 0/1", "slow interrupted 1/2 0", "last not started 0/1")
	c.expect("shards slow last", true, "slow passed 2/2 1", "last passed 1/1 0")
	c.write("README.md", "changes no test")
	c.expect("shards slow", true, "slow passed 2/2 2", "All steps have passed")
	c.write("a/a.go", "package a")
	c.expect("shards slow", false, "FAILED slow/once", "slow FAILED 1/2 0")
	c.expect("shards none", false, "the shards are: skips slow last")
}

func TestInterruptedTestCleansUp(t *testing.T) {
	c := newCheckout(t, `shards: [{name: long, steps: [{name: a, run: 'cd b; GOWORK=off go test -vet=off -v'}]}]`)
	c.write("b/b_test.go", `package b

import ("os"; "os/signal"; "syscall"; "testing"; "time")

func init() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	os.Stdout.WriteString("interrupt\n")
	<-signals
	time.Sleep(200 * time.Millisecond)
	os.Stdout.WriteString("removed the containers\n")
	os.Exit(1)
}

var _ testing.T`)
	c.expect("shards", false, "removed the containers", "long interrupted 0/1")
}

func TestCommittedList(t *testing.T) {
	tree, err := readTree("../..")
	if err != nil {
		t.Skipf("needs a Git checkout: %v", err)
	}
	if _, err := readList(tree); err != nil {
		t.Error(err)
	}
	if _, err := tree.hash(); err != nil {
		t.Error(err)
	}
}
