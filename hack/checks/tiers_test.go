// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// excuseBoth lets a full tier pass that runs no tests.
const excuseBoth = "\nexcused: [{test: a TestOne}, {test: a TestLong}]"

// expectRows compares the names and commits of the table.
func (c checkout) expectRows(want string) {
	c.Helper()
	text, _ := os.ReadFile(filepath.Join(c.root, tableFile))
	var got []string
	for _, match := range regexp.MustCompile(`(?m)^([a-z]\S*) +(\S+)`).FindAllStringSubmatch(string(text), -1) {
		got = append(got, match[1:]...)
	}
	if strings.Join(got, " ") != want {
		c.Fatalf("want the rows %q:\n%s", want, text)
	}
}

func TestTableHasOnlyPassesOfCommits(t *testing.T) {
	c := newCheckout(t, `
shards:
- {name: good, run: 'true'}
- {name: half, steps: [{name: a, run: 'true'}, {name: b, run: 'false'}]}
- {name: edited, run: 'echo >>go.mod; git -c user.name=a -c user.email=a@example.com -c commit.gpgSign=false commit -qam edit'}`)
	c.expect("table", true, "")
	c.expectRows("good never half never edited never")

	c.write("a/a.go", "package a")
	c.expect("shards good", true, "no commit has the tested files")
	c.expectRows("good never half never edited never")
	commit := c.commit()
	c.expect("shards good half", false, "good passed 1/1 1", "has new passes; commit it")
	c.expectRows("good " + commit + " half never edited never")

	c.commit()
	c.expect("shards good", true, "All steps have passed")
	c.expect("shards edited", true, "no commit has the tested files")
	c.expectRows("good " + commit + " half never edited never")

	c.write(tableFile, "<<<<<<< HEAD\n")
	c.expect("gate", false, `damaged line "<<<<<<< HEAD"`)
}

func TestStaleRunsWhatHasWaitedLongest(t *testing.T) {
	c := newCheckout(t, `
shards: [{name: recent, run: 'true'}, {name: old, required: true, run: 'true'}]
full: [{name: new, run: 'test ! -e draft.go'}]`)
	c.write(tableFile, "recent 222 2001-01-02T00:00:00Z 1\nold 111 2001-01-01T00:00:00Z 1\nremoved 000 2000-01-01T00:00:00Z 1\n")
	commit := c.commit()
	c.write("draft.go", "package unfinished")
	c.expect("gate", true, "1 of the 2 parts of make release-check have never passed; new has waited longest")
	c.expect("stale", true, "new passed 1/1 0")
	c.expectRows("recent 222 old 111 new " + commit)
	c.expect("gate", true, "0 of the 2", "old (last passed on 111, 2001-01-01) has waited")
	c.expect("stale", true, "old passed 1/1 0")
	c.expectRows("recent 222 old " + commit + " new " + commit)
}

func TestStaleGoesOnAfterAFailure(t *testing.T) {
	c := newCheckout(t, `shards: [{name: broken, run: 'test -e fix'}, {name: good, run: 'true'}]`)
	first := c.commit()
	c.expect("stale", false, "broken FAILED", "make e2e-long SHARD=broken continues")
	c.expect("stale", true, "Left out broken", "good passed")
	c.write("fix", "fixed")
	second := c.commit()
	c.expect("stale", true, "broken passed")
	c.expectRows("broken " + second + " good " + first)
}

func TestChangedPageRepeatsOnlyItsTests(t *testing.T) {
	c := newCheckout(t, `full: [{name: code, run: 'true'}, {name: pages, markdown: true, run: 'test ! -e broken.md'}]`+excuseBoth)
	first := c.commit()
	c.expect("full", true, "pages passed")
	c.write("broken.md", "a dead link")
	c.commit()
	c.expect("full", false, "code passed 1/1 1", "pages FAILED")
	c.expectRows("code " + first + " pages " + first)
}

func TestFullTierResumesInAFreshClone(t *testing.T) {
	marks := t.TempDir()
	c := newCheckout(t, strings.ReplaceAll(`
full:
- {name: once, run: 'test ! -e MARKS/once; touch MARKS/once left.out'}
- {name: cut, run: 'test ! -e left.out -a -e MARKS/cut && exit; touch MARKS/cut; echo interrupt; exec sleep 600'}
cleanup: {name: clean, run: 'echo >>MARKS/cleaned'}`, "MARKS", marks)+excuseBoth)
	commit := c.commit()
	c.expect("full", false, "once passed 1/1 0", "cut interrupted 0/1", "The same command continues")
	c.expectRows("once " + commit + " cut never")

	unlock, err := lock(filepath.Join(c.root, cloneFolder+".lock"))
	if err != nil {
		t.Fatal(err)
	}
	c.expect("full", false, "already runs in this checkout")
	unlock()

	c.write(filepath.Join(cloneFolder, listFile), "") // as after SIGKILL
	c.expect("full", true, "once passed 1/1 1", "cut passed 1/1 0")
	c.expectRows("once " + commit + " cut " + commit)
	if text, _ := os.ReadFile(filepath.Join(marks, "cleaned")); len(text) != 3 {
		t.Errorf("%d cleanups; want one after each run, and one for the killed run", len(text))
	}
}

func TestReleaseRunsOnlyRequiredShardsAndResumes(t *testing.T) {
	marks := t.TempDir()
	c := newCheckout(t, strings.ReplaceAll(`
full: [{name: tier, markdown: true, run: 'test ! -e MARKS/tier; touch MARKS/tier'}]
shards:
- {name: search, run: 'false'}
- {name: cut, required: true, run: 'test -e MARKS/cut && exit; touch MARKS/cut; echo interrupt; exec sleep 600'}`, "MARKS", marks)+excuseBoth)
	c.write(pageFile, featuresHead+"| a | `tier` |\n| b | `cut` |\n")
	commit := c.commit()
	c.expect("release", false, "tier passed 1/1 0", "cut interrupted 0/1", "The same command continues")
	c.expectRows("search never cut never tier " + commit)

	// The commit of a pass and its verdict repeats no test, not even one of the pages.
	second := c.commit()
	c.expect("release", true, "tier passed 1/1 1", "cut passed 1/1 0", "in all 0.0")
	c.expectRows("search never cut " + second + " tier " + commit)
	c.expect("table -check", true, "")
}

func TestSlotRotatesButNotForARetry(t *testing.T) {
	c := newCheckout(t, `
gate: [{name: test, run: 'test ! -e broken'}]
full: [{name: a, slot: true, run: echo ran a}, {name: fixed, run: 'false'}, {name: b, slot: true, prepare: 'x=b', run: echo ran $x}]`)
	changeTable := func(day int) {
		c.write(tableFile, fmt.Sprintf("a 111 2001-01-%02dT00:00:00Z 1\n", day))
		c.commit()
	}
	c.expect("gate", true, "ran a")
	c.commit()
	c.expect("gate", true, "ran a")
	changeTable(1)
	c.write("broken", "")
	c.expect("gate", false, "ran b")
	c.git("clean", "--force")
	changeTable(2)
	c.expect("gate", true, "ran b")
	c.expect("gate", true, "ran a")
}

// The real wrapper and shell write the notes here.
func TestMeterCountsCompilerAndLinker(t *testing.T) {
	t.Parallel()
	folder, meter := t.TempDir(), t.TempDir()
	for _, call := range [][2]string{{"compile", "example.com/m/b [example.com/m/a.test]"}, {"link", "example.com/m/a.test"}, {"compile", "other.org/c"}} {
		tool := filepath.Join(folder, call[0])
		_ = os.Symlink("/bin/sh", tool) // it exists for the second compile
		// The loop ends when the shell has used processor time.
		command := exec.Command("../link-once", tool, "-c", `until times >"$0" && ! grep -q '^0m0[.,]00*s 0m0[.,]00*s' "$0"; do :; done`,
			filepath.Join(folder, "times"), "-o", filepath.Join(folder, "program"), "-buildid=id")
		command.Env = append(os.Environ(), meterVariable+"="+meter, "TOOLEXEC_IMPORTPATH="+call[1], "XDG_CACHE_HOME="+folder)
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	costs := (&tree{modules: map[string]string{"example.com/m": "."}}).readMeter(meter)
	if a, c := costs["a"], costs["other.org/c"]; len(costs) != 2 || min(a.compile, a.link, c.compile) < time.Millisecond || c.link != 0 {
		t.Errorf("the costs are %+v", costs)
	}
}
