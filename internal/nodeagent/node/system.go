// SPDX-License-Identifier: Apache-2.0

package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// SearchPath is the PATH of units and of the programs that the agent runs. That of sudo may lack folders.
const SearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// PlainLocale is in the environment of the programs that the agent and its units run. With the system's locale, flock would want a
// decimal comma, and messages would be translated. Only the bootstrap and the commands of users keep that locale.
const PlainLocale = "LC_ALL=C"

// ErrKilled reports a program that a signal from outside has ended, as at a shutdown. Its work can be repeated.
var ErrKilled = errors.New("it was killed")

// System has processes and the clock, so that tests can replace them.
type System interface {
	// Exec returns the standard output of a program. An error ends with the last lines of its messages.
	Exec(ctx context.Context, env []string, argv ...string) (string, error)
	Signal(pid int, signal syscall.Signal)
	Now() time.Time
	Sleep(time.Duration)
}

// Linux is the System of this machine.
type Linux struct{}

// Exec implements System.
func (Linux) Exec(ctx context.Context, env []string, argv ...string) (string, error) {
	command := exec.CommandContext(ctx, LookPath(undo.Tree{}, SearchPath, argv[0]), argv[1:]...)
	command.Env = slices.Concat(os.Environ(), []string{"PATH=" + SearchPath, PlainLocale, "CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=true"}, env)
	command.WaitDelay, command.SysProcAttr = time.Second, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	// The signal comes at the end of the thread, which must not pass to a sandbox meanwhile.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	output, err := command.Output()
	var exit *exec.ExitError
	switch name := filepath.Base(argv[0]); {
	case !errors.As(err, &exit):
	case ctx.Err() != nil:
		err = fmt.Errorf("%s did not end in time", name)
	case !exit.Exited():
		err = fmt.Errorf("%s: %w", name, ErrKilled)
	default:
		err = fmt.Errorf("%s: %w\n%s", name, err, LastLines(string(exit.Stderr), 3))
	}
	return string(output), err
}

// Signal implements System. The callers look whether the process has ended.
func (Linux) Signal(pid int, signal syscall.Signal) { _ = syscall.Kill(pid, signal) }

// Now implements System.
func (Linux) Now() time.Time { return time.Now() }

// Sleep implements System.
func (Linux) Sleep(duration time.Duration) { time.Sleep(duration) }

// LookPath returns the path of a program in one of the folders, or else its name.
func LookPath(tree undo.Tree, folders, name string) string {
	for _, folder := range filepath.SplitList(folders) {
		if path := folder + "/" + name; !strings.Contains(name, "/") && tree.Exists(tree.Resolve(path)) {
			return path
		}
	}
	return name
}

// LastLines returns the end of a text.
func LastLines(text string, count int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}
