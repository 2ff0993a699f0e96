// SPDX-License-Identifier: Apache-2.0

// Package helmchild is the child process of package runner, and the only importer of Helm's library (ADR 84).
package helmchild

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"helm.sh/helm/v4/pkg/action"
	chartv2 "helm.sh/helm/v4/pkg/chart/v2"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/slipway-project/slipway/internal/charts/runner"
	"github.com/slipway-project/slipway/internal/charts/sources"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

// RunIfChild does not return in a process that package runner has started.
func RunIfChild() {
	if len(os.Args) != 2 || os.Args[1] != runner.ChildArgument {
		return
	}
	job, err := runner.ReadJob(os.Stdin)
	if err != nil {
		os.Exit(1)
	}
	// A terminal and systemd signal the parent too, which then closes the input.
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGPIPE)
	slog.SetDefault(slog.New(slog.DiscardHandler))
	answers := json.NewEncoder(os.Stdout)
	o := &operation{Job: job}
	o.prepared = sync.OnceFunc(func() {
		debug.FreeOSMemory()
		_ = answers.Encode(runner.Answer{Prepared: true}) // fails only without a parent
	})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		o.exit(1)
	}()
	answer, err := o.run()
	if err != nil {
		answer.Error = &helm.Error{Reason: helm.WithReason(helm.ReasonReleaseFailed, err).Reason, Message: o.hidden.inMessage(err.Error())}
	}
	_ = answers.Encode(answer)
	o.exit(0)
}

// operation is the state of a child.
type operation struct {
	runner.Job
	prepared func()
	lock     atomic.Pointer[lock]
	hidden   hidden

	chart  *chartv2.Chart
	values map[string]any

	config  *action.Configuration
	clients kubernetes.Interface
	objects *objects
	// history has the newest revision first.
	history []*releasev1.Release
	// created is the revision that this process has made for the request.
	created int
}

func (o *operation) exit(code int) {
	if held := o.lock.Load(); held != nil {
		held.unlock()
	}
	os.Exit(code)
}

func (o *operation) run() (answer runner.Answer, err error) {
	if err := limitProcess(o.Limits); err != nil {
		return answer, fmt.Errorf("limit the process for Helm: %w", err)
	}
	go o.watchMemory()
	switch o.Operation {
	case runner.Select:
		answer.Entry, err = sources.SelectFromIndex(o.Payload, o.Source.Name, o.Source.Version)
	case runner.Render:
		answer.Rendered, err = o.render()
	default:
		err = o.change()
	}
	return answer, err
}

// watchMemory works on all systems, and is more exact than a limit of the address space.
func (o *operation) watchMemory() {
	debug.SetMemoryLimit(o.Limits.Memory * 3 / 4)
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	for range time.Tick(50 * time.Millisecond) {
		metrics.Read(samples)
		if samples[0].Value.Uint64()-samples[1].Value.Uint64() > uint64(o.Limits.Memory) {
			fmt.Fprintln(os.Stderr, runner.OutOfMemory)
			os.Exit(1) // the chart would continue to grow during an unlock
		}
	}
}
