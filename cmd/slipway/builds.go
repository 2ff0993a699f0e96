// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/clusterprograms"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// builder runs slipway image build for the controllers. A build changes the umask and takes gigabytes, so it is a process of its own. A Cluster
// gives it only a version: its sources and checksums are in the environment of slipway up.
type builder struct {
	program, engineRecord string
	commandFor            func(nodeimages.Need) string
	// docker is nil without that provider.
	docker *containers.Connector
	// runner has the output of each command.
	runner *jobs.Runner[string, string]
	slots  *jobs.Slots
}

func newBuilder(ctx context.Context, program string, commandFor func(nodeimages.Need) string) *builder {
	return &builder{program: program, commandFor: commandFor, runner: jobs.New[string, string](ctx), slots: jobs.NewSlots(1)}
}

func addBuilds(ctx context.Context, e *engine.Engine, operators map[string]engine.Operator, docker *containers.Connector, options cli.ControllerOptions) error {
	if options.BuildCommand == nil {
		return nil
	}
	if options.Disabled.Has(cli.PartBuilds) {
		return engine.Add(e, clusterprograms.Controller(nil, false)) // a build that failed earlier would block its Cluster for ever
	}
	program, err := os.Executable()
	b := newBuilder(ctx, program, options.BuildCommand)
	operators[nodeimages.System] = b
	if !options.Disabled.Has(cli.PartDocker) {
		b.docker, b.engineRecord = docker, options.EngineRecord
	}
	return errors.Join(err, engine.Add(e, clusterprograms.Controller(b, !options.Disabled.Has(cli.PartHosts))))
}

// Missing implements clusterprograms.Builds. The providers report an engine that does not answer.
func (b *builder) Missing(ctx context.Context, needs []nodeimages.Need) (builds []nodeimages.Build) {
	if slices.ContainsFunc(needs, func(need nodeimages.Need) bool { return need.Architecture == "" }) {
		needs = append(needs, nodeimages.Need{Image: containers.DefaultLoadBalancerImage})
	}
	for _, need := range needs {
		if need.Architecture == "" {
			need.Image = cmp.Or(need.Image, containers.NodeImage(need.Version))
		}
		if command := b.commandFor(need); command != "" && b.lacks(ctx, need) {
			job := b.runner.Get(command)
			builds = append(builds, nodeimages.Build{Need: need, Running: job.Running, Ended: job.Ended, Output: job.State, Supplied: addedSince(need, job.Ended)})
		}
	}
	return builds
}

// addedSince ignores a time in the future, as a copied cache can have, which would repeat a failing build without a pause.
func addedSince(need nodeimages.Need, attempt time.Time) bool {
	cache, err := bundles.CacheDir("")
	if err != nil || need.Architecture == "" {
		return false
	}
	info, err := os.Stat(bundles.PackageDir(cache, need.Architecture))
	return err == nil && info.ModTime().After(attempt) && !info.ModTime().After(time.Now())
}

func (b *builder) lacks(ctx context.Context, need nodeimages.Need) bool {
	if need.Image == "" {
		_, err := bundles.Find("", need.Version, need.Architecture)
		return errors.Is(err, fs.ErrNotExist)
	}
	if b.docker == nil {
		return false
	}
	docker, err := b.docker.Client(ctx)
	if err != nil {
		return false
	}
	image, err := docker.Image(ctx, need.Image)
	return err == nil && !image.Exists
}

// Operate starts a build, unless another Cluster has done so since the plan was made.
func (b *builder) Operate(_ context.Context, operation plan.Operation) error {
	build := operation.(nodeimages.Build)
	command := b.commandFor(build.Need)
	b.runner.Start(command, func(last *jobs.Job[string]) bool { return last.Ended.Equal(build.Ended) }, func(ctx context.Context) func(*string) {
		cause, bring := b.run(ctx, build.Cluster.Namespace, command), "bring the image with docker save and docker load"
		if cache, err := bundles.CacheDir(""); err == nil && build.Image == "" {
			bring = "copy that folder of its cache to " + bundles.Dir(cache, build.Version, build.Architecture)
		}
		return func(output *string) {
			*output = fmt.Sprintf("%s; in an air gap, run %q on a connected machine, and %s", cause, command, bring)
		}
	})
	return nil
}

// run returns the reason why the result may still be missing.
func (b *builder) run(ctx context.Context, namespace, command string) string {
	free, err := b.slots.Take(ctx, namespace)
	if err != nil {
		return err.Error()
	}
	defer free()
	child := exec.CommandContext(ctx, b.program, strings.Fields(command)[1:]...)
	child.Cancel, child.WaitDelay = func() error { return child.Process.Signal(os.Interrupt) }, 10*time.Second
	if host := containers.RecordedHost(b.engineRecord); host != "" {
		child.Env = append([]string{"DOCKER_HOST=" + host}, os.Environ()...)
	}
	output, err := child.StderrPipe()
	if err = cmp.Or(err, child.Start()); err != nil {
		return err.Error()
	}
	failure := ""
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if line, begins := strings.CutPrefix(lines.Text(), cli.ErrorMark); begins || failure != "" {
			failure = fmt.Sprintf("%.600s", strings.TrimSpace(failure+" "+line))
		} else {
			b.runner.Update(command, func(job *jobs.Job[string]) { job.State = fmt.Sprintf("%.200s", line) })
		}
	}
	_, _ = io.Copy(io.Discard, output) // after a line that is too long
	if err := child.Wait(); err != nil {
		return cmp.Or(failure, err.Error())
	}
	return "it was removed after its build"
}
