// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"fmt"
	"strings"
)

// DamageError reports damaged or missing data that a start cannot create again. The start has not changed the data.
type DamageError struct {
	// Problem is a clause such as "the disk is full".
	Problem  string
	NextStep string
	Cause    error
}

func (e *DamageError) Error() string {
	if e.Cause == nil {
		return e.Problem + ": " + e.NextStep
	}
	return fmt.Sprintf("%s (%v): %s", e.Problem, e.Cause, e.NextStep)
}

func (e *DamageError) Unwrap() error { return e.Cause }

// RestoreFileAdvice returns the next step if a file that only a backup contains was changed.
func (d Dir) RestoreFileAdvice() string {
	return "put the original file back, or restore a backup with: " + d.Command("restore FILE")
}

// RestoreOrResetAdvice returns the next step if data is lost.
func (d Dir) RestoreOrResetAdvice() string {
	return "move the data directory away to start with an empty management cluster, or restore a backup with: " + d.Command("restore FILE")
}

func (d Dir) diskFullError() error {
	return &DamageError{Problem: fmt.Sprintf("the disk of %s is full", d),
		NextStep: "free some space (no data is lost), then start again with: " + d.Command("up")}
}

func (d Dir) diskFailureError() error {
	return &DamageError{Problem: fmt.Sprintf("the disk of %s reports errors", d),
		NextStep: "see the kernel's log with dmesg, and restore a backup on another disk with: slipway restore FILE --home DIRECTORY"}
}

func (d Dir) DatabaseError(cause error) error {
	return &DamageError{Problem: fmt.Sprintf("etcd's database in %s is damaged", d.Path("etcd")), Cause: cause, NextStep: d.RestoreOrResetAdvice()}
}

func (d Dir) unknownDatabaseError() error { return d.DatabaseError(nil) }

// knownCauses maps output of the child processes, in lower case, to its cause.
var knownCauses = []struct {
	output string
	cause  func(Dir) error
}{
	{"no space left on device", Dir.diskFullError},
	{"disk quota exceeded", Dir.diskFullError},
	{"both meta pages are invalid", Dir.unknownDatabaseError},
	{"invalid database", Dir.unknownDatabaseError},
	{"assertion failed: page", Dir.unknownDatabaseError},
	{"failed to map db file", Dir.unknownDatabaseError},
	{"failed to recover v3 backend", Dir.unknownDatabaseError},
	{"crc mismatch", Dir.unknownDatabaseError},
	{"freepages: failed to get all reachable pages", Dir.unknownDatabaseError},
	{"unexpected fault address", Dir.unknownDatabaseError},
	{"input/output error", Dir.diskFailureError},
}

// ExplainOutput returns the known cause of a line that a child process printed, or nil.
func (d Dir) ExplainOutput(line string) error {
	line = strings.ToLower(line)
	for _, known := range knownCauses {
		if strings.Contains(line, known.output) {
			return known.cause(d)
		}
	}
	return nil
}

func HasKnownCause(line string) bool { return Dir("").ExplainOutput(line) != nil }
