// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// cleanupTime is the time for a stopped step to remove its servers and containers.
const cleanupTime = 150 * time.Second

type runner struct {
	tree *tree
	out  io.Writer
}

// outcome is the end of a step.
type outcome struct {
	step
	// problem is empty if the step has passed.
	problem     string
	interrupted bool
	wall, cpu   time.Duration
	log         string
	// results name their packages by folder.
	results []result
}

// lowestPriority also sets the priority of the session, because Linux may share the processors between sessions first.
const lowestPriority = "renice -n 19 -p $$ >/dev/null; { echo 19 >/proc/self/autogroup; } 2>/dev/null || true; "

// runStep runs a step in a session of its own, and stops that when the context ends.
func (r runner) runStep(ctx context.Context, s step) (o outcome) {
	o.step = s
	if ctx.Err() != nil {
		o.problem, o.interrupted = "not started: "+context.Cause(ctx).Error(), true
		return o
	}
	folder, err := os.MkdirTemp("", "slipway-checks-")
	if err != nil {
		o.problem = err.Error()
		return o
	}
	defer os.RemoveAll(folder)
	var log bytes.Buffer
	script, output, results := s.Run, io.MultiWriter(&log, r.out), filepath.Join(folder, "results")
	if s.Beside {
		script, output = lowestPriority+script, &log
	}
	fmt.Fprintf(r.out, "\n== %s: %s\n", s.Name, strings.TrimSpace(s.Run))
	command := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	command.Dir, command.Env = r.tree.root, append(os.Environ(), resultsVariable+"="+results)
	command.Stdout, command.Stderr, command.SysProcAttr = output, output, &syscall.SysProcAttr{Setsid: true}
	// After SIGTERM, go test would not wait for its tests to clean up.
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGINT) }
	command.WaitDelay = cleanupTime

	start, busy := time.Now(), busyTime()
	err = command.Run()
	o.wall, o.cpu, o.log = time.Since(start), busyTime()-busy, log.String()
	if state := command.ProcessState; s.Beside && state != nil {
		o.cpu = state.UserTime() + state.SystemTime()
	}
	switch {
	case err != nil && ctx.Err() != nil:
		o.problem, o.interrupted = "stopped: "+context.Cause(ctx).Error(), true
		if command.Process != nil {
			_ = syscall.Kill(-command.Process.Pid, syscall.SIGKILL) // usually all have ended
		}
	case err != nil:
		o.problem = err.Error()
	}
	r.addResults(&o, results)
	return o
}

func (r runner) addResults(o *outcome, file string) {
	var err error
	if o.results, err = readResults(file); err != nil && o.problem == "" {
		o.problem = "read the results of the tests: " + err.Error()
	}
	for i := range o.results {
		o.results[i].Package = r.tree.folder(o.results[i].Package)
	}
	for _, name := range o.Tests {
		// A test in a container has only its log.
		logged := strings.Contains(o.log, "--- PASS: "+name[strings.Index(name, " ")+1:]+" (")
		if o.problem == "" && !logged && !slices.ContainsFunc(o.results, func(r result) bool { return r.name() == name && !r.Skipped }) {
			o.problem = name + " has not run"
		}
	}
}

// busyTime returns the processor time of the whole machine, which includes containers, without that at low priority.
func busyTime() time.Duration {
	text, _ := os.ReadFile("/proc/stat")
	var user, nice, system int64
	_, _ = fmt.Sscanf(string(text), "cpu %d %d %d", &user, &nice, &system)
	return time.Duration(user+system) * 10 * time.Millisecond
}
