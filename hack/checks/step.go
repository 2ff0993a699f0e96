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
	// tree is where the steps run: the user's checkout, or a clone of it.
	tree *tree
	// checkout is the user's folder, which has the progress and the table of passes.
	checkout string
	// slotFile is outside the checkout, because each run of the gate has a fresh clone.
	slotFile string
	out      io.Writer
}

// outcome is the end of a step.
type outcome struct {
	step
	// problem is empty if the step has passed.
	problem     string
	interrupted bool
	wall, cpu   time.Duration
	log         string
	// results and costs name their packages by folder.
	results []result
	costs   map[string]cost
}

func (o outcome) failed() bool { return o.problem != "" }

func (o outcome) cost() (sum cost) {
	for _, c := range o.costs {
		sum = sum.plus(c)
	}
	return sum
}

func resultsOf(outcomes []outcome) (results []result) {
	for _, o := range outcomes {
		results = append(results, o.results...)
	}
	return results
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
	command.Dir, command.Env = r.tree.root, append(os.Environ(), resultsVariable+"="+results, meterVariable+"="+folder)
	command.Stdout, command.Stderr, command.SysProcAttr = output, output, &syscall.SysProcAttr{Setsid: true}
	// After SIGTERM, go test would not wait for its tests to clean up.
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGINT) }
	command.WaitDelay = cleanupTime

	start, busy := time.Now(), busyTime()
	err = command.Run()
	o.wall, o.cpu, o.log = time.Since(start), busyTime().normal-busy.normal, log.String()
	o.costs = r.tree.readMeter(folder)
	o.cpu += o.cost().low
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

// cleanUp runs a step also after an interruption.
func (r runner) cleanUp(ctx context.Context, s step) outcome {
	cleaning, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTime)
	defer cancel()
	return r.runStep(cleaning, s)
}
