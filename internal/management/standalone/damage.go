// SPDX-License-Identifier: Apache-2.0

package standalone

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

// restoreFileAdvice returns the next step if a file that only a backup contains was changed.
func (d dataDir) restoreFileAdvice() string {
	return "put the original file back, or restore a backup with: " + d.command("restore FILE")
}

// restoreOrResetAdvice returns the next step if data is lost.
func (d dataDir) restoreOrResetAdvice() string {
	return "move the data directory away to start with an empty management cluster, or restore a backup with: " + d.command("restore FILE")
}

func (d dataDir) diskFullError() error {
	return &DamageError{Problem: fmt.Sprintf("the disk of %s is full", d), NextStep: "free some space (no data is lost), then start again with: " + d.command("up")}
}

func (d dataDir) diskFailureError() error {
	return &DamageError{Problem: fmt.Sprintf("the disk of %s reports errors", d),
		NextStep: "see the kernel's log with dmesg, and restore a backup on another disk with: slipway restore FILE --home DIRECTORY"}
}

func (d dataDir) databaseError(cause error) error {
	return &DamageError{Problem: fmt.Sprintf("etcd's database in %s is damaged", d.path("etcd")), Cause: cause, NextStep: d.restoreOrResetAdvice()}
}

func (d dataDir) unknownDatabaseError() error { return d.databaseError(nil) }

// knownCauses maps output of the child processes, in lower case, to its cause.
var knownCauses = []struct {
	output string
	cause  func(dataDir) error
}{
	{"no space left on device", dataDir.diskFullError},
	{"disk quota exceeded", dataDir.diskFullError},
	{"both meta pages are invalid", dataDir.unknownDatabaseError},
	{"invalid database", dataDir.unknownDatabaseError},
	{"assertion failed: page", dataDir.unknownDatabaseError},
	{"failed to map db file", dataDir.unknownDatabaseError},
	{"failed to recover v3 backend", dataDir.unknownDatabaseError},
	{"crc mismatch", dataDir.unknownDatabaseError},
	{"freepages: failed to get all reachable pages", dataDir.unknownDatabaseError},
	{"unexpected fault address", dataDir.unknownDatabaseError},
	{"input/output error", dataDir.diskFailureError},
}

// explainOutput returns the known cause of a line that a child process printed, or nil.
func (d dataDir) explainOutput(line string) error {
	line = strings.ToLower(line)
	for _, known := range knownCauses {
		if strings.Contains(line, known.output) {
			return known.cause(d)
		}
	}
	return nil
}

func hasKnownCause(line string) bool { return dataDir("").explainOutput(line) != nil }
