// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

// identifyingArguments identify a child process, together with its name and its working directory. They
// are paths relative to the data directory.
var identifyingArguments = map[string]string{
	etcdName:              "--data-dir=etcd",
	apiServerName:         "--encryption-provider-config=encryption.yaml",
	controllerManagerName: "--kubeconfig=pki/kube-controller-manager.kubeconfig",
}

// isClusterChild reports whether a process is a child process for the data directory.
func isClusterChild(home dataDir, arguments []string, workingDir string) bool {
	if len(arguments) == 0 || workingDir != string(home) {
		return false
	}
	identifying, ok := identifyingArguments[filepath.Base(arguments[0])]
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
	name string
}

// findLeftovers finds remaining child processes of an earlier run. The caller holds the lock, or has
// seen its holder end; otherwise the processes belong to the running cluster.
//
// It searches /proc, because a file with PIDs would miss a process that was just started.
func findLeftovers(home dataDir) ([]leftover, error) {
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
			found = append(found, leftover{Identity: id, name: filepath.Base(arguments[0])})
		}
	}
	return found, nil
}

// stopLeftovers uses SIGKILL, as the kernel does when the parent ends. etcd loses no data.
func stopLeftovers(home dataDir, wait time.Duration) ([]leftover, error) {
	leftovers, err := findLeftovers(home)
	if err != nil {
		return nil, err
	}
	for _, l := range leftovers {
		if err := l.Signal(os.Kill); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return nil, fmt.Errorf("stop %s (process %d) of an earlier run: %w", l.name, l.PID, err)
		}
	}
	deadline := time.Now().Add(wait)
	for _, l := range leftovers {
		for l.IsAlive() {
			if time.Now().After(deadline) {
				return nil, fmt.Errorf("%s (process %d) of an earlier run does not end: it may be blocked by a disk; inspect it with: ps -o pid,stat,wchan,args %d", l.name, l.PID, l.PID)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	return leftovers, nil
}
