// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// meterVariable names the folder in which hack/link-once notes the processor time of each call of the compiler and the linker.
const meterVariable = "SLIPWAY_TEST_METER"

// cost is the processor time for building a package and its tests.
type cost struct {
	compile, link time.Duration
	// low is the part that busyTime counts as low priority.
	low time.Duration
}

func (c cost) plus(other cost) cost {
	return cost{c.compile + other.compile, c.link + other.link, c.low + other.low}
}

// meterEntry matches the tool, the package, and the output of the shell's command times. Go names a package that it compiles for
// the tests of another one "package [other.test]".
var meterEntry = regexp.MustCompile(`(?m)^(\S+) (?:\S+ \[)?([^\s\]]+)\]?\n.*\n(\S+s) (\S+s)$`)

// readMeter returns the costs by the folders of packages.
func (t *tree) readMeter(folder string) map[string]cost {
	costs := map[string]cost{}
	entries, _ := os.ReadDir(folder) // a missing figure fails no step
	for _, entry := range entries {
		text, _ := os.ReadFile(filepath.Join(folder, entry.Name()))
		for _, match := range meterEntry.FindAllStringSubmatch(strings.ReplaceAll(string(text), ",", "."), -1) {
			user, _ := time.ParseDuration(match[3])
			system, _ := time.ParseDuration(match[4])
			spent := cost{compile: user + system, low: user}
			if match[1] == "link" {
				spent = cost{link: user + system, low: user}
			}
			name := t.folder(strings.TrimSuffix(match[2], ".test"))
			costs[name] = costs[name].plus(spent)
		}
	}
	return costs
}

// busy is the processor time of the whole machine, which includes containers.
type busy struct {
	all time.Duration
	// normal lacks the time at low priority: that of the steps beside the others, and that of hack/link-once.
	normal time.Duration
}

func busyTime() busy {
	const tick = 10 * time.Millisecond
	text, _ := os.ReadFile("/proc/stat")
	var user, nice, system, idle, waiting, interrupts, soft int64
	_, _ = fmt.Sscanf(string(text), "cpu %d %d %d %d %d %d %d", &user, &nice, &system, &idle, &waiting, &interrupts, &soft)
	normal := time.Duration(user+system+interrupts+soft) * tick
	return busy{all: normal + time.Duration(nice)*tick, normal: normal}
}
