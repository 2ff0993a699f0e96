// SPDX-License-Identifier: Apache-2.0

package program

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// ProgramMissing is the reason of a Deployment whose program slipway up neither has nor can get.
const ProgramMissing = "ProgramMissing"

const firstRetry, lastRetry = 2 * time.Second, time.Minute

// task runs work in the background until it has succeeded, while the worker reports and follows its Deployment.
type task struct {
	cancel    context.CancelFunc
	result    chan error
	succeeded bool
	// failure is the error of the last attempt.
	failure error
	delay   time.Duration
	retry   time.Time
}

// poll starts an attempt if one is due, and reports whether one has succeeded.
func (t *task) poll(ctx context.Context, work func(context.Context) error) bool {
	select {
	case t.failure = <-t.result:
		t.cancel()
		t.result, t.succeeded, t.delay = nil, t.failure == nil, min(max(2*t.delay, firstRetry), lastRetry)
		t.retry = time.Now().Add(t.delay)
	default:
	}
	if !t.succeeded && t.result == nil && !time.Now().Before(t.retry) {
		ctx, t.cancel = context.WithCancel(context.WithoutCancel(ctx))
		result := make(chan error, 1)
		t.result = result
		go func() { result <- work(ctx) }()
	}
	return t.succeeded
}

// reset returns when the work has ended.
func (t *task) reset() {
	if t.result != nil {
		t.cancel()
		t.failure = <-t.result
	}
	*t = task{}
}

// fetch gets a missing program again. The image comes from the record in the data directory, and never from the Deployment,
// which others may edit.
func (w *worker) fetch(ctx context.Context, key string) health {
	origins, err := w.Store.Origins(w.provider)
	i := slices.IndexFunc(origins, func(o Origin) bool { return o.key() == key })
	if i < 0 {
		h := health{reason: ProgramMissing, failed: true, message: "its program is not in the data directory, which records no image of it"}
		if err != nil {
			h.output = err.Error()
		}
		return h
	}
	store, provider, file := w.Store, w.provider, origins[i].file()
	if w.download.poll(ctx, func(ctx context.Context) error {
		defer file.Discard()
		if err := store.Download(ctx, provider, file, func(Origin, int64, int64) {}); err != nil {
			return err
		}
		return store.moveIn(provider, file)
	}) {
		w.download.reset() // for the next program
	}
	if err := w.download.failure; err != nil {
		const message = "its program is not in the data directory, and slipway up keeps trying to download it"
		return health{reason: ProgramMissing, failed: true, message: message, output: err.Error()}
	}
	return health{reason: "Downloading", message: "its program is being downloaded"}
}

// initialize prepares the working directory, and runs the init containers in their order.
func (r *Runner) initialize(ctx context.Context, deployment *appsv1.Deployment, root string, paths []string) error {
	if err := os.RemoveAll(root); err != nil {
		return err
	}
	p := pod{client: r.Client, deployment: deployment, root: root}
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	if err := os.CopyFS(root, os.DirFS(paths[0]+dataSuffix)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for i, container := range Containers(deployment)[1:] {
		p.init = container
		if err := errors.Join(p.writeCredentials(ctx, r.Config), p.writeVolumes(ctx)); err != nil {
			return err
		}
		if err := p.runOnce(ctx, paths[i+1]); err != nil {
			return fmt.Errorf("init container %s: %w", container.Name, err)
		}
	}
	return nil
}

func (p pod) runOnce(ctx context.Context, path string) error {
	arguments, environment, err := p.command(ctx)
	if err != nil {
		return err
	}
	// The process ends with the thread that has started it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	command, output := exec.CommandContext(ctx, path, arguments...), &lastBytes{}
	command.Dir, command.Env, command.Stdout, command.Stderr, command.WaitDelay = p.root, environment, output, output, time.Second
	platform.TieToThread(command)
	if err := command.Run(); err != nil {
		return fmt.Errorf("%w\n%s", err, strings.TrimSpace(string(*output)))
	}
	return nil
}

// lastBytes keeps the end of an output.
type lastBytes []byte

func (b *lastBytes) Write(text []byte) (int, error) {
	*b = append(*b, text...)
	*b = (*b)[max(0, len(*b)-2048):]
	return len(text), nil
}
