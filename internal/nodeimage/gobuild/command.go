// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// Command is a program that runs as part of a build.
type Command struct {
	Dir     string
	Env     []string // in addition to the environment of this process
	Stdin   io.Reader
	Program string
	Args    []string
	// readLine receives each line of standard error. Lines for which it returns true are not part of
	// errors. Optional.
	readLine func(line string) bool
}

// Run runs the program and returns its standard output. An error includes the last lines of standard
// error or, if that is empty, of standard output. The program is killed when this process ends, but
// not its child processes.
func (c Command) Run(ctx context.Context) (string, error) {
	var stdout bytes.Buffer
	// There are two writers because exec writes each stream from its own goroutine.
	var outputTail, errorTail TailWriter
	process := exec.CommandContext(ctx, c.Program, c.Args...)
	process.Dir = c.Dir
	process.Env = append(os.Environ(), c.Env...)
	process.Stdin = c.Stdin
	process.Stdout = io.MultiWriter(&stdout, &outputTail)
	process.Stderr = &errorTail
	lines := lineFilter{read: c.readLine, rest: &errorTail}
	if c.readLine != nil {
		process.Stderr = &lines
	}
	platform.TieToThread(process)
	process.Cancel = func() error { return platform.KillGroup(process.Process) }
	process.WaitDelay = 5 * time.Second

	// The kernel sends the parent-death signal when the thread that started the process ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err := process.Run()
	lines.flush()
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err != nil {
		text := errorTail.String()
		if text == "" {
			text = outputTail.String()
		}
		if text != "" {
			return "", fmt.Errorf("%w:\n%s", err, text)
		}
		return "", err
	}
	return stdout.String(), nil
}

// TailWriter keeps the last bytes written to it.
type TailWriter struct{ data []byte }

const tailSize = 3000 // bytes

func (w *TailWriter) Write(p []byte) (int, error) {
	w.data = append(w.data, p...)
	if len(w.data) > 2*tailSize {
		w.data = append([]byte(nil), w.data[len(w.data)-tailSize:]...)
	}
	return len(p), nil
}

func (w *TailWriter) String() string {
	data := w.data
	if len(data) > tailSize {
		data = data[len(data)-tailSize:]
	}
	return strings.TrimSpace(string(data))
}

// findProgram returns the path of a program, or an error with the remedy if it is missing.
func findProgram(name, purpose, remedy string) (string, error) {
	path, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrNotFound) && os.Getenv("PATH") != "" {
		// These directories are often missing from the PATH of ordinary users.
		for _, dir := range []string{"/usr/sbin/", "/sbin/", "/usr/local/go/bin/"} {
			if _, statErr := os.Stat(dir + name); statErr == nil {
				return dir + name, nil
			}
		}
	}
	if err != nil {
		return "", fmt.Errorf("%s needs %s, which is not installed; %s", purpose, name, remedy)
	}
	return path, nil
}
