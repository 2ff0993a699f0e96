// SPDX-License-Identifier: Apache-2.0

package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"time"

	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

const (
	maxOutput = 32 << 20
	// waitsPerJob allows for hooks before and after the wait for an upgrade, and the same for its rollback.
	waitsPerJob = 6
)

func overLimit(format string, values ...any) error {
	return &helm.Error{Reason: helm.ReasonChartOverLimit, Message: "Helm was stopped: " + fmt.Sprintf(format, values...)}
}

// run returns when the child has ended.
func (r *Runner) run(ctx context.Context, job Job) (Answer, error) {
	free, err := r.preparing.Take(ctx, job.Source.Namespace)
	if err != nil {
		return Answer{}, err
	}
	defer free()
	job.Limits = r.limits
	if job.Proxy, err = proxyOf(job.Kubeconfig); err != nil {
		return Answer{}, err
	}
	total := r.limits.Preparation + waitsPerJob*job.Timeout()
	ctx, cancel := context.WithTimeoutCause(ctx, total, overLimit("it took more than %s; raise options.timeout", total))
	defer cancel()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	preparation := time.AfterFunc(r.limits.Preparation, func() { stop(overLimit("the chart was not rendered after %s", r.limits.Preparation)) })
	defer preparation.Stop()

	var crash head
	command, output, err := start(ctx, job, &crash)
	if err != nil {
		return Answer{}, cmp.Or(context.Cause(ctx), fmt.Errorf("start the process for Helm: %w", err))
	}
	limited := &io.LimitedReader{R: output, N: maxOutput}
	answers := json.NewDecoder(limited)
	var answer Answer
	if err = answers.Decode(&answer); err == nil && answer.Prepared {
		preparation.Stop()
		free()
		err = answers.Decode(&answer)
	}
	if limited.N == 0 {
		stop(overLimit("its output is larger than %d MiB", maxOutput>>20))
	}
	_ = command.Wait() // the answer decides
	switch {
	case err != nil:
		return Answer{}, cmp.Or(context.Cause(ctx), r.explainEnd(command.ProcessState, crash))
	case answer.Error != nil:
		return Answer{}, answer.Error
	}
	return answer, nil
}

func start(ctx context.Context, job Job, crash io.Writer) (command *exec.Cmd, output io.Reader, err error) {
	// This path still leads to the running version after an update has replaced the file.
	program := "/proc/self/exe"
	if runtime.GOOS != "linux" {
		if program, err = os.Executable(); err != nil {
			return nil, nil, err
		}
	}
	command = exec.CommandContext(ctx, program, ChildArgument)
	command.Args[0], command.Dir, command.Stderr = "slipway", "/", crash
	// In a build with cgo, an arena for each thread would use up the limited address space.
	command.Env = []string{"GOMAXPROCS=2", "MALLOC_ARENA_MAX=1"}
	for _, name := range []string{"SSL_CERT_FILE", "SSL_CERT_DIR"} { // for kubeconfigs without an authority
		if value := os.Getenv(name); value != "" {
			command.Env = append(command.Env, name+"="+value)
		}
	}
	input, err := command.StdinPipe()
	if err != nil {
		return nil, nil, err
	}
	if output, err = command.StdoutPipe(); err != nil {
		return nil, nil, err
	}
	// To the child, a cancellation looks like the death of its parent.
	command.Cancel, command.WaitDelay = input.Close, 5*time.Second
	if err := command.Start(); err != nil {
		return nil, nil, err
	}
	_ = writeJob(input, job) // fails only if the child ends, which the caller explains
	return command, output, nil
}

var memoryCrash = regexp.MustCompile(OutOfMemory + `|cannot allocate memory|stack overflow`)

// explainEnd does not quote the error output, which can contain values.
func (r *Runner) explainEnd(state *os.ProcessState, crash head) error {
	switch {
	case memoryCrash.Match(crash):
		return overLimit("it needs more than %d MiB of memory", r.limits.Memory>>20)
	case state != nil && !state.Exited() && state.UserTime()+state.SystemTime() >= r.limits.CPU/2: // the kernel's limit counts by samples
		return overLimit("it needs more than %s of processor time", r.limits.CPU)
	}
	return &helm.Error{Reason: helm.ReasonReleaseFailed, Message: fmt.Sprintf("the process for Helm ended without a result (%s)", state)}
}

// head keeps the start of a stream.
type head []byte

func (h *head) Write(text []byte) (int, error) {
	*h = append(*h, text[:min(len(text), 64<<10-len(*h))]...)
	return len(text), nil
}

// proxyOf decides for the child, which has neither the variables nor the list of container networks (ADR 31).
func proxyOf(kubeconfig []byte) (string, error) {
	if len(kubeconfig) == 0 {
		return "", nil
	}
	config, err := workload.RESTConfig(kubeconfig)
	if err != nil || config.Proxy == nil {
		return "", err
	}
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return "", err
	}
	proxy, err := config.Proxy(&http.Request{URL: server})
	if proxy == nil {
		return "", err
	}
	return proxy.String(), nil
}
