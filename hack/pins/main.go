// SPDX-License-Identifier: Apache-2.0

// Command pins reports pinned versions that have been outdated for long: direct requirements of all Go
// modules, the pinned releases of internal/nodeimage/releases, and the Debian release of the images. It is a report
// for maintainers and never fails, not even without a network.
//
// With -verify it instead downloads pinned files, and fails unless each has its checksum.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// limit ends the queries if the network is slow.
const limit = 90 * time.Second

func main() {
	days := flag.Int("days", 60, "report pins for which a newer version has existed for more days than this")
	list := flag.String("verify", "", "download each file in this list of checksums, and compare it")
	mirror := flag.String("mirror", "", "URL of a mirror for -verify, in place of the official hosts")
	flag.Parse()
	if *list != "" {
		if err := verify(context.Background(), os.Stdout, *list, *mirror); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	outdated, problems := findOutdated(ctx, ".", time.Now())
	printReport(os.Stdout, outdated, problems, *days)
}

// pin is a version that this repository pins.
type pin struct {
	name, version string
	// places are the files that pin the version.
	places []string
}

// outdatedPin is a pin with a newer version.
type outdatedPin struct {
	pin
	newest string
	// days is the age of the oldest newer version.
	days int
}

// findOutdated returns all pins of the repository in dir that have a newer version. problems are failed
// checks.
func findOutdated(ctx context.Context, dir string, now time.Time) (outdated []outdatedPin, problems []error) {
	modules, err := readPins(ctx, dir)
	if err != nil {
		return nil, []error{err}
	}
	all := append(modules, releasePins()...)
	known, err := queryModules(ctx, dir, all)
	if err != nil {
		return nil, []error{fmt.Errorf("the Go module proxy cannot be queried: %w", err)}
	}
	for _, one := range all {
		if found, ok := known.compare(one, now); ok {
			outdated = append(outdated, found)
		}
	}
	suite, err := checkDebian(ctx, now)
	if err != nil {
		problems = append(problems, err)
	}
	return append(outdated, suite...), problems
}

// printReport prints the pins that have been outdated for more than a number of days, oldest first.
func printReport(out io.Writer, outdated []outdatedPin, problems []error, days int) {
	for _, problem := range problems {
		fmt.Fprintf(out, "Not checked: %v\n", problem)
	}
	recent := len(outdated)
	outdated = slices.DeleteFunc(slices.Clone(outdated), func(p outdatedPin) bool { return p.days <= days })
	recent -= len(outdated)
	slices.SortStableFunc(outdated, func(a, b outdatedPin) int { return b.days - a.days })
	if len(outdated) > 0 {
		table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "DAYS BEHIND\tNAME\tPINNED\tNEWEST\tPINNED IN")
		for _, p := range outdated {
			fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\n", p.days, p.name, p.version, p.newest, strings.Join(p.places, ", "))
		}
		_ = table.Flush()
	}
	if len(problems) == 0 || recent+len(outdated) > 0 {
		fmt.Fprintf(out, "Pins more than %d days behind: %d; others with a newer version: %d.\n", days, len(outdated), recent)
	}
}
