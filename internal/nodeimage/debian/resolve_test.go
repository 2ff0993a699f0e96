// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"cmp"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
)

// catalogOf reads packages in the form "NAME VERSION; FIELD: VALUE; ...", one a line.
func catalogOf(lines string) catalog {
	index := ""
	for line := range strings.Lines(lines) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		index += "Package: " + name + "\nArchitecture: all\nVersion: " + strings.ReplaceAll(rest, "; ", "\n") + "\n\n"
	}
	return newCatalog(parseIndex(index, "", "amd64"), "amd64")
}

func TestResolve(t *testing.T) {
	for name, test := range map[string]struct{ packages, want string }{
		"closure with a cycle":   {"a 1; Pre-Depends: b; Recommends: d\nb 1; Depends: c:any (>= 1),\ta\nc 1\nd 1", "a=1 b=1 c=1"},
		"newest version":         {"a 1\na 1+b1\na 1~rc1", "a=1+b1"},
		"first alternative":      {"a 1; Depends: missing | c (>> 1) | d | b\nb 1\nc 1\nd 1", "a=1 d=1"},
		"needed anyway":          {"a 1; Depends: b | c, d\nb 1\nc 1\nd 1; Depends: c", "a=1 c=1 d=1"},
		"provider by priority":   {"a 1; Depends: awk\nb 1; Provides: awk; Priority: optional\nc 1; Provides: awk; Priority: required", "a=1 c=1"},
		"real before provided":   {"a 1; Depends: c\nb 1; Provides: c; Priority: required\nc 1", "a=1 c=1"},
		"provided version":       {"a 1; Depends: x (>= 2)\nb 9; Provides: x\nc 9; Provides: x (= 1)\nd 1; Provides: x (= 2)", "a=1 d=1"},
		"harmless conflicts":     {"a 1; Depends: b; Provides: x; Conflicts: x, b:i386; Breaks: b (<< 1)\nb 1", "a=1 b=1"},
		"conflict":               {"a 1; Depends: b\nb 1; Breaks: a (<= 1)", "b 1 conflicts with a 1"},
		"incomplete mirror":      {"a 1; Depends: b (= 2) | c\nb 1", "a 1 needs b (= 2) or c, which the mirror does not have"},
		"no package of the name": {"b 1", "the mirror has no package a for amd64"},
	} {
		packages, err := catalogOf(test.packages).Resolve([]string{"a"})
		var got []string
		for _, p := range packages {
			got = append(got, p.Name+"="+p.Version)
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestDropDependency(t *testing.T) {
	c := catalogOf("a 1; Depends: bb, b\nb 1; Depends: c\nbb 1\nc 1")
	c.DropDependency("a", "b")
	if got, err := c.Resolve([]string{"a"}); err != nil || len(got) != 2 || got[1].Name != "bb" {
		t.Errorf("got %v, %v; want a and bb", got, err)
	}
}

func TestCompareVersions(t *testing.T) {
	ascending := strings.Fields("0.9 1~~ 1~~a 1~ 1 1-1~bpo1 1-1 1-1+deb12u2 1-1+deb12u10 1A 1a 1+ 1-1-1 1.0 1.02 1.10 99999999999999999999 1:0 10:0")
	for i, a := range ascending {
		for j, b := range ascending {
			if got := compareVersions(a, b); got != cmp.Compare(i, j) {
				t.Errorf("%s and %s: %d", a, b, got)
			}
		}
	}
	if compareVersions("0:1.00-0", "1.0") != 0 {
		t.Error("0:1.00-0 differs from 1.0")
	}
}

func TestVersionsAreOrderedAsByDpkg(t *testing.T) {
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("dpkg is not installed")
	}
	random := rand.New(rand.NewPCG(1, 2))
	pieces := strings.Fields("0 1 01 10 a Z ~ + . -0 -1")
	extend := func(version string) string {
		for range random.IntN(3) {
			version += pieces[random.IntN(len(pieces))]
		}
		return version
	}
	for range 150 {
		start := extend("1")
		a, b := extend(start), extend(start)
		operator := []string{"lt", "eq", "gt"}[compareVersions(a, b)+1]
		if output, err := exec.Command("dpkg", "--compare-versions", a, operator, b).CombinedOutput(); err != nil {
			t.Errorf("dpkg denies %s %s %s: %s", a, operator, b, output)
		}
	}
}
