// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

// IdentifyingArguments identify a child process, together with its name and its working directory. They
// are paths relative to the data directory.
var IdentifyingArguments = map[string]string{
	EtcdName:              "--data-dir=etcd",
	APIServerName:         "--encryption-provider-config=encryption.yaml",
	ControllerManagerName: "--kubeconfig=pki/kube-controller-manager.kubeconfig",
}

// isClusterChild reports whether a process is a child process for the data directory.
func isClusterChild(home datadir.Dir, arguments []string, workingDir string) bool {
	if len(arguments) == 0 || workingDir != string(home) {
		return false
	}
	identifying, ok := IdentifyingArguments[filepath.Base(arguments[0])]
	if !ok {
		return false
	}
	for _, argument := range arguments[1:] {
		if argument == identifying {
			return true
		}
	}
	return false
}

// leftover is a child process without its parent.
type leftover struct {
	process.Identity
	Name string
}

// FindLeftovers finds remaining child processes of an earlier run. The caller holds the lock, or has
// seen its holder end; otherwise the processes belong to the running cluster.
//
// It searches /proc, because a file with PIDs would miss a process that was just started.
func FindLeftovers(home datadir.Dir) ([]leftover, error) {
	pids, err := process.List()
	if err != nil {
		return nil, err
	}
	var found []leftover
	for _, pid := range pids {
		// Read the identity first: if another process gets the PID, Signal detects it.
		id, err := process.Identify(pid)
		if err != nil {
			continue
		}
		arguments := process.CommandLine(pid)
		if isClusterChild(home, arguments, process.WorkingDirectory(pid)) {
			found = append(found, leftover{Identity: id, Name: filepath.Base(arguments[0])})
		}
	}
	return found, nil
}

// StopLeftovers uses SIGKILL, as the kernel does when the parent ends. etcd loses no data.
func StopLeftovers(home datadir.Dir, wait time.Duration) ([]leftover, error) {
	leftovers, err := FindLeftovers(home)
	if err != nil {
		return nil, err
	}
	for _, l := range leftovers {
		if err := l.Signal(os.Kill); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return nil, fmt.Errorf("stop %s (process %d) of an earlier run: %w", l.Name, l.PID, err)
		}
	}
	deadline := time.Now().Add(wait)
	for _, l := range leftovers {
		for l.IsAlive() {
			if time.Now().After(deadline) {
				return nil, fmt.Errorf("%s (process %d) of an earlier run does not end: it may be blocked by a disk; inspect it with: ps -o pid,stat,wchan,args %d",
					l.Name, l.PID, l.PID)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	return leftovers, nil
}
