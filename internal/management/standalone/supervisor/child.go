// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// The name of a child process is also the name of its binary and its log.
const (
	EtcdName              = "etcd"
	APIServerName         = "kube-apiserver"
	ControllerManagerName = "kube-controller-manager"
)

const (
	minBackoff = 200 * time.Millisecond
	maxBackoff = 30 * time.Second
	// backoffResetAfter is the run time after which the next restart uses minBackoff again.
	backoffResetAfter = time.Minute
)

// Child is a supervised process. It is restarted if it ends unexpectedly, and ends together with this
// process.
type Child struct {
	Name        string
	path        string
	arguments   []string
	environment []string
	home        datadir.Dir
	// dir is the working directory of a program that is no part of the management cluster.
	dir string
	// gracePeriod is the time between SIGTERM and SIGKILL.
	gracePeriod time.Duration
	Output      *childLog
	// Events receives the standard output, if set.
	Events *auditlog.Writer
	log    logr.Logger
	// onChange is called after each start and each exit.
	onChange func(datadir.ProcessRecord)

	stopping chan struct{}
	done     chan struct{}
	Exits    chan string // the oldest exit that nobody has read

	mu        sync.Mutex
	process   *os.Process
	id        process.Identity
	since     time.Time
	restarts  int
	stopped   bool
	lastExit  string
	lastLines []string
	// killReason describes the next exit, if restart causes it.
	killReason string
}

func NewChild(name string, home datadir.Dir, binaries string, arguments []string, log logr.Logger, onChange func(datadir.ProcessRecord)) (*Child, error) {
	output, err := openChildLog(home.LogPath(name), logfile.MaxBytes)
	if err != nil {
		return nil, err
	}
	return &Child{
		Name: name, path: binaries + "/" + name, arguments: arguments, home: home,
		environment: childEnvironment(os.Environ()),
		gracePeriod: 10 * time.Second, Output: output, log: log.WithValues("process", name), onChange: onChange,
		stopping: make(chan struct{}), done: make(chan struct{}), Exits: make(chan string, 1),
	}, nil
}

// childEnvironment selects the variables that a child process needs. All others are dropped: etcd reads
// each ETCD_* variable as a flag, and the processes must not use a proxy between each other.
func childEnvironment(all []string) []string {
	var kept []string
	for _, entry := range all {
		name, _, _ := strings.Cut(entry, "=")
		switch name {
		case "PATH", "HOME", "USER", "TMPDIR", "TZ", "LANG", "SSL_CERT_FILE", "SSL_CERT_DIR", "GOMAXPROCS", "GOGC", "GOMEMLIMIT":
			kept = append(kept, entry)
		}
	}
	return kept
}

// Run supervises the process until stop is called. It locks its thread permanently, because the kernel
// sends the parent-death signal when the thread that started the child ends.
func (c *Child) Run() {
	runtime.LockOSThread()
	defer close(c.done)
	defer c.Output.close()
	if c.Events != nil {
		defer c.Events.Close()
	}
	backoff := minBackoff
	for {
		started := time.Now()
		exit := c.runOnce()
		select {
		case <-c.stopping:
			return
		default:
		}
		select {
		case c.Exits <- exit:
		default:
		}
		if time.Since(started) > backoffResetAfter {
			backoff = minBackoff
		}
		c.log.Error(errors.New(exit), "process ended unexpectedly and is restarted", "after", time.Since(started).Round(time.Millisecond).String(),
			"restartDelay", backoff.String(), "lastLines", relevantLines(c.Output.tail(), 5))
		timer := time.NewTimer(backoff)
		select {
		case <-c.stopping:
			timer.Stop()
			return
		case <-timer.C:
		}
		backoff = min(2*backoff, maxBackoff)
	}
}

// runOnce starts the process, waits for its exit and describes the exit.
func (c *Child) runOnce() string {
	command := exec.Command(c.path, c.arguments...)
	command.Args[0] = c.Name // a binary with several components selects one by this name
	command.Dir = cmp.Or(c.dir, string(c.home))
	command.Env = c.environment
	command.Stdout, command.Stderr = c.Output, c.Output
	if c.Events != nil {
		c.Events.StartProcess()
		command.Stdout = c.Events
	}
	// Ctrl-C reaches only this process, which stops the children in the right order. They also end if this process is killed.
	platform.TieToThread(command)
	command.WaitDelay = time.Second
	if exit, ok := c.start(command); !ok {
		return exit
	}
	err := command.Wait()
	c.mu.Lock()
	c.process = nil
	exit := describeExit(command.ProcessState, err)
	if cause := c.home.ExplainOutput(c.Output.recentCause()); cause != nil && c.dir == "" {
		exit = cause.Error()
	}
	exit, c.killReason = cmp.Or(c.killReason, exit), ""
	c.lastExit, c.lastLines = exit, relevantLines(c.Output.tail(), 4)
	c.mu.Unlock()
	c.onChange(c.Record())
	return exit
}

func (c *Child) start(command *exec.Cmd) (string, bool) {
	c.mu.Lock()
	if c.stopped {
		c.mu.Unlock()
		return "not started", false
	}
	c.Output.clearLines()
	if err := command.Start(); err != nil {
		c.lastExit = fmt.Sprintf("start %s: %v", c.path, err)
		exit := c.lastExit
		c.mu.Unlock()
		c.onChange(c.Record())
		return exit, false
	}
	if !c.since.IsZero() {
		c.restarts++
	}
	c.process, c.since = command.Process, time.Now()
	// The PID cannot be reused before Wait returns.
	c.id, _ = process.Identify(command.Process.Pid)
	c.mu.Unlock()
	c.onChange(c.Record())
	return "", true
}

func describeExit(state *os.ProcessState, err error) string {
	if state == nil {
		return err.Error()
	}
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		if status.Signal() == syscall.SIGKILL {
			return "killed (signal 9), by a user or by the kernel because of low memory"
		}
		return "ended by signal " + status.Signal().String()
	}
	return fmt.Sprintf("exit status %d", state.ExitCode())
}

// Restart kills the process, so that run starts it again.
func (c *Child) Restart(reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.process != nil && c.process.Kill() == nil {
		c.killReason = reason
	}
}

// Stop sends SIGTERM, and SIGKILL after the grace period or when the context ends. It returns when the
// process has ended. It can be called twice.
func (c *Child) Stop(ctx context.Context) error {
	c.mu.Lock()
	if !c.stopped {
		c.stopped = true
		close(c.stopping)
		if c.process != nil {
			_ = c.process.Signal(syscall.SIGTERM)
			_ = c.process.Signal(platform.Continue) // a suspended process handles no other signal
		}
	}
	c.mu.Unlock()
	timer := time.NewTimer(c.gracePeriod)
	defer timer.Stop()
	select {
	case <-c.done:
		return nil
	case <-ctx.Done():
	case <-timer.C:
	}
	c.mu.Lock()
	if c.process != nil {
		c.log.Error(nil, "process did not end in time and is killed", "after", c.gracePeriod.String())
		_ = c.process.Kill()
	}
	c.mu.Unlock()
	select {
	case <-c.done:
		return nil
	case <-time.After(5 * time.Second):
		return fmt.Errorf("%s does not end, even after SIGKILL: it may be blocked by a disk", c.Name)
	}
}

func (c *Child) Record() datadir.ProcessRecord {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := datadir.ProcessRecord{Name: c.Name, Since: c.since.UTC().Truncate(time.Second), Restarts: c.restarts, LastExit: c.lastExit}
	if c.process != nil {
		r.Identity = c.id
	}
	return r
}

// AwaitReady polls check until it succeeds. It fails if the process exits, after the time limit, or
// when the context ends.
func (c *Child) AwaitReady(ctx context.Context, limit time.Duration, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTimeout)
	defer cancel()
	var last error
	for {
		attempt, cancelAttempt := context.WithTimeout(ctx, 5*time.Second)
		err := check(attempt)
		cancelAttempt()
		if err == nil {
			return nil
		}
		if ctx.Err() == nil {
			last = err
		}
		select {
		case exit := <-c.Exits:
			return c.startError(exit)
		default:
		}
		if sleepErr := process.Sleep(ctx, 25*time.Millisecond); sleepErr != nil {
			if !errors.Is(sleepErr, errTimeout) {
				return fmt.Errorf("wait for %s: %w", c.Name, sleepErr)
			}
			return c.startError(fmt.Sprintf("not ready within %s: %v", limit, last))
		}
	}
}

// startError adds the output of the process to the reason.
func (c *Child) startError(reason string) error {
	// The last output may arrive after the exit is visible. Wait reads all of it before runOnce reports
	// the exit.
	if cause := c.home.ExplainOutput(c.Output.recentCause()); cause != nil {
		return fmt.Errorf("%w; log of %s: %s", cause, c.Name, c.home.LogPath(c.Name))
	}
	lines := relevantLines(c.Output.tail(), 4)
	text := strings.Join(lines, "\n")
	hint := fmt.Sprintf("see %s", c.home.LogPath(c.Name))
	if strings.Contains(text, "address already in use") {
		hint = fmt.Sprintf("another process took a port: choose others with --%s and --%s, or start again with: %s",
			ports.FlagAPIServerPort, ports.FlagEtcdPort, c.home.Command("up"))
	}
	if text == "" {
		return fmt.Errorf("%s: %s; it printed nothing; %s", c.Name, reason, hint)
	}
	return fmt.Errorf("%s: %s; %s; last lines:\n%s", c.Name, reason, hint, text)
}

var errTimeout = errors.New("not ready in time")
