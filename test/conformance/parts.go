// SPDX-License-Identifier: Apache-2.0

package conformance

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"sigs.k8s.io/yaml"
)

// Part is a selection of tests that fits into a shard.
type Part struct {
	Name string
	// focus matches the names of its tests.
	focus string
	// processes run tests at the same time. Ginkgo runs tests with the label Serial afterwards.
	processes int
}

// Parts have all conformance tests. A test belongs to the first part that matches.
var Parts = []Part{
	// These need the nodes, the namespace controller or both cores of a small machine for themselves.
	{"serial", `\[Serial\]|\[Disruptive\]|Garbage collector|endpoints latency|OrderedNamespaceDeletion`, 1},
	{"nodes", `\[sig-(node|storage|network)\]`, 10},
	{"rest", `.`, 10},
}

// Policies has the tests of NetworkPolicy, which are not among the conformance tests.
var Policies = Part{"policies", `\[sig-network\] Netpol`, 4}

// excuses name tests that fail for a reason outside Slipway. They still run, and another failure of theirs counts.
var excuses = []struct{ test, failure, reason string }{
	{"ImageVolume", "Alpine", "it expects an image of Alpine Linux, and ours is Debian"},
	{"should not write to root filesystem", "line 1: /file: Read-only file system", "it expects the message of BusyBox's shell, and ours is Bash"},
}

// selection returns the part's flags for Ginkgo.
func (p Part) selection() []string {
	flags := []string{"--focus=" + p.focus}
	if p == Policies {
		return flags
	}
	for _, earlier := range Parts[:slices.Index(Parts, p)] {
		flags = append(flags, "--skip="+earlier.focus)
	}
	return append(flags, "--label-filter=Conformance")
}

// listed counts the tests of a part in Kubernetes' list of conformance tests, and all of them.
func (s *Suite) listed(p Part) (own, all int, err error) {
	text, err := os.ReadFile(filepath.Join(s.folder, "conformance.yaml"))
	if err != nil {
		return 0, 0, err
	}
	var tests []struct{ Codename string }
	if err := yaml.Unmarshal(text, &tests); err != nil {
		return 0, 0, err
	}
	for _, test := range tests {
		if Parts[slices.IndexFunc(Parts, func(part Part) bool { return regexp.MustCompile(part.focus).MatchString(test.Codename) })] == p {
			own++
		}
	}
	return own, len(tests), nil
}
