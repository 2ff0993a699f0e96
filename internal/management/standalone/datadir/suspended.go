// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// findSuspended returns the processes of a running cluster that a signal has stopped. They keep the lock and their
// ports, and answer nothing.
func findSuspended(home Dir, holder process.Identity) []ProcessRecord {
	all := []ProcessRecord{{Name: "slipway", Identity: holder}}
	var record RunState
	if ReadJSON(home.StatePath(), &record) == nil && record.Identity == holder {
		all = append(all, record.Processes...)
	}
	var suspended []ProcessRecord
	for _, p := range all {
		if p.IsSuspended() {
			suspended = append(suspended, p)
		}
	}
	return suspended
}

// CheckNotSuspended returns an error with the next step if a process of the running cluster is suspended.
func CheckNotSuspended(home Dir, holder process.Identity) error {
	var names, pids []string
	for _, p := range findSuspended(home, holder) {
		names, pids = append(names, fmt.Sprintf("%s (process %d)", p.Name, p.PID)), append(pids, strconv.Itoa(p.PID))
	}
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("SIGSTOP, Ctrl-Z or a debugger has suspended %s: continue with `kill -CONT %s`, or stop the management cluster with: %s",
		strings.Join(names, " and "), strings.Join(pids, " "), home.Command("down"))
}

// ContinueSuspended continues the suspended processes, so that they can stop cleanly, and returns their names.
func ContinueSuspended(home Dir, holder process.Identity) (names []string) {
	for _, p := range findSuspended(home, holder) {
		if p.Signal(platform.Continue) == nil {
			names = append(names, p.Name)
		}
	}
	return names
}
