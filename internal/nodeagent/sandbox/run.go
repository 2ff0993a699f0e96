// SPDX-License-Identifier: Apache-2.0

package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	runLimit = time.Minute
	// A program that starts has a thread that runs, or waits for a processor or a disk. So the machine's load does not affect the result.
	idleSamples    = 20
	sampleInterval = 25 * time.Millisecond
)

// Result is the end of a program.
type Result struct {
	// Failed is true if it has exited by itself with an error.
	Failed bool
	// Messages are the first of its standard error.
	Messages string
}

// Run runs a program to its end. An error allows no conclusion about the program.
func (b Box) Run(env []string, argv ...string) (Result, error) { return b.run(false, env, argv) }

// Start runs a server until it exits or becomes idle. An idle one has accepted its settings, and waits for its peers.
func (b Box) Start(env []string, argv ...string) (Result, error) { return b.run(true, env, argv) }

func (b Box) run(untilIdle bool, env, argv []string) (Result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), runLimit)
	defer cancel()
	var messages firstBytes
	command := exec.CommandContext(ctx, filepath.Join("/", node.LookPath(b.Tree, node.SearchPath, argv[0])))
	command.Args, command.Dir, command.Env, command.Stderr = argv, "/", append([]string{"PATH=" + node.SearchPath}, env...), &messages
	command.SysProcAttr = &syscall.SysProcAttr{Chroot: b.Root, Cloneflags: syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		return Result{}, err
	}
	process := undo.Tree{Root: fmt.Sprint("/proc/", command.Process.Pid)}
	// If memory runs out, this process ends, and not the one that serves.
	_ = os.WriteFile(process.At("/oom_score_adj"), []byte("1000"), 0)
	if untilIdle {
		go func() {
			awaitIdle(ctx, process)
			cancel()
		}()
		if b.Meanwhile != nil {
			b.Meanwhile()
		}
	}
	err := command.Wait()
	if command.ProcessState.ExitCode() < 0 && !errors.Is(ctx.Err(), context.Canceled) {
		return Result{}, fmt.Errorf("%s: %w", argv[0], cmp.Or(ctx.Err(), err))
	}
	return Result{Failed: command.ProcessState.ExitCode() > 0, Messages: string(messages)}, nil
}

func awaitIdle(ctx context.Context, process undo.Tree) {
	for idle := 0; idle < idleSamples && ctx.Err() == nil; time.Sleep(sampleInterval) {
		if !slices.ContainsFunc(process.Glob("/task/*/stat"), func(path string) bool { return !strings.Contains(process.Text(path), ") S ") }) {
			idle++
		}
	}
}

type firstBytes []byte

func (f *firstBytes) Write(data []byte) (int, error) {
	*f = append(*f, data[:min(len(data), 4<<20-len(*f))]...)
	return len(data), nil
}
