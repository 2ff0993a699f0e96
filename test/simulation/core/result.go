// SPDX-License-Identifier: Apache-2.0

package core

import (
	"fmt"
	"strings"
	"time"
)

// Result describes one simulation run.
type Result struct {
	Kind *Kind
	Seed uint64
	// InitialCluster describes the cluster at the start; Steps are the user actions and faults of the
	// run.
	InitialCluster string
	Steps          []Step
	// Violation is nil if every invariant held.
	Violation *Violation
	// Reconciles covers all controllers, Writes all changes in the management cluster.
	Reconciles, Writes int
	// Duration is in simulated time.
	Duration time.Duration
	// Log is empty unless it was requested.
	Log string
}

// Violates reports whether the run has ended with a violation of this invariant.
func (r Result) Violates(invariant string) bool {
	return r.Violation != nil && r.Violation.Invariant == invariant
}

func (r Result) String() string {
	var out strings.Builder
	fmt.Fprintf(&out, "Seed %d: %s.\n", r.Seed, r.InitialCluster)
	for _, step := range r.Steps {
		fmt.Fprintf(&out, "  %s\n", step)
	}
	if r.Log != "" {
		fmt.Fprintf(&out, "\nLog (minutes:seconds in simulated time):\n%s\n", r.Log)
	}
	if r.Violation == nil {
		fmt.Fprintf(&out, "All invariants held: %d reconciles, %d writes, %s.\n", r.Reconciles, r.Writes, r.Duration.Truncate(time.Second))
	} else {
		fmt.Fprintf(&out, "Invariant violated after %s: %s\n  %s\n", r.Violation.At.Truncate(time.Millisecond), r.Violation.Invariant, r.Violation.Message)
	}
	return out.String()
}
