// SPDX-License-Identifier: Apache-2.0

package standalone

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

	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// The name of a child process is also the name of its binary and its log.
const (
	etcdName              = "etcd"
	apiServerName         = "kube-apiserver"
	controllerManagerName = "kube-controller-manager"
)

const (
	minBackoff = 200 * time.Millisecond
	maxBackoff = 30 * time.Second
	// backoffResetAfter is the run time after which the next restart uses minBackoff again.
	backoffResetAfter = time.Minute
)

// child is a supervised process. It is restarted if it ends unexpectedly, and ends together with this
// process.
type child struct {
	name        string
	path        string
	arguments   []string
	environment []string
	home        dataDir
	// dir is the working directory of a program that is no part of the management cluster.
	dir string
	// gracePeriod is the time between SIGTERM and SIGKILL.
	gracePeriod time.Duration
	output      *childLog
	// events receives the standard output, if set.
	events *auditLog
	log    logr.Logger
	// onChange is called after each start and each exit.
	onChange func(processRecord)

	stopping chan struct{}
	done     chan struct{}
	exits    chan string // the oldest exit that nobody has read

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

func newChild(name string, home dataDir, binaries string, arguments []string, log logr.Logger, onChange func(processRecord)) (*child, error) {
	output, err := openChildLog(home.logPath(name), maxLogBytes)
	if err != nil {
		return nil, err
	}
	return &child{
		name: name, path: binaries + "/" + name, arguments: arguments, home: home,
		environment: childEnvironment(os.Environ()),
		gracePeriod: 10 * time.Second, output: output, log: log.WithValues("process", name), onChange: onChange,
		stopping: make(chan struct{}), done: make(chan struct{}), exits: make(chan string, 1),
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

// run supervises the process until stop is called. It locks its thread permanently, because the kernel
// sends the parent-death signal when the thread that started the child ends.
func (c *child) run() {
	runtime.LockOSThread()
	defer close(c.done)
	defer c.output.close()
	if c.events != nil {
		defer c.events.close()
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
		case c.exits <- exit:
		default:
		}
		if time.Since(started) > backoffResetAfter {
			backoff = minBackoff
		}
		c.log.Error(errors.New(exit), "process ended unexpectedly and is restarted", "after", time.Since(started).Round(time.Millisecond).String(),
			"restartDelay", backoff.String(), "lastLines", relevantLines(c.output.tail(), 5))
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
func (c *child) runOnce() string {
	command := exec.Command(c.path, c.arguments...)
	command.Args[0] = c.name // a binary with several components selects one by this name
	command.Dir = cmp.Or(c.dir, string(c.home))
	command.Env = c.environment
	command.Stdout, command.Stderr = c.output, c.output
	if c.events != nil {
		c.events.startProcess()
		command.Stdout = c.events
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
	if cause := c.home.explainOutput(c.output.recentCause()); cause != nil && c.dir == "" {
		exit = cause.Error()
	}
	exit, c.killReason = cmp.Or(c.killReason, exit), ""
	c.lastExit, c.lastLines = exit, relevantLines(c.output.tail(), 4)
	c.mu.Unlock()
	c.onChange(c.record())
	return exit
}

func (c *child) start(command *exec.Cmd) (string, bool) {
	c.mu.Lock()
	if c.stopped {
		c.mu.Unlock()
		return "not started", false
	}
	c.output.clearLines()
	if err := command.Start(); err != nil {
		c.lastExit = fmt.Sprintf("start %s: %v", c.path, err)
		exit := c.lastExit
		c.mu.Unlock()
		c.onChange(c.record())
		return exit, false
	}
	if !c.since.IsZero() {
		c.restarts++
	}
	c.process, c.since = command.Process, time.Now()
	// The PID cannot be reused before Wait returns.
	c.id, _ = process.Identify(command.Process.Pid)
	c.mu.Unlock()
	c.onChange(c.record())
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

// restart kills the process, so that run starts it again.
func (c *child) restart(reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.process != nil && c.process.Kill() == nil {
		c.killReason = reason
	}
}

// stop sends SIGTERM, and SIGKILL after the grace period or when the context ends. It returns when the
// process has ended. It can be called twice.
func (c *child) stop(ctx context.Context) error {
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
		return fmt.Errorf("%s does not end, even after SIGKILL: it may be blocked by a disk", c.name)
	}
}

// processRecord is the entry of a child process in state.json.
type processRecord struct {
	Name string `json:"name"`
	process.Identity
	Since    time.Time `json:"since"`
	Restarts int       `json:"restarts"`
	LastExit string    `json:"lastEnd,omitempty"`
}

func (c *child) record() processRecord {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := processRecord{Name: c.name, Since: c.since.UTC().Truncate(time.Second), Restarts: c.restarts, LastExit: c.lastExit}
	if c.process != nil {
		r.Identity = c.id
	}
	return r
}

// awaitReady polls check until it succeeds. It fails if the process exits, after the time limit, or
// when the context ends.
func (c *child) awaitReady(ctx context.Context, limit time.Duration, check func(context.Context) error) error {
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
		case exit := <-c.exits:
			return c.startError(exit)
		default:
		}
		if sleepErr := sleep(ctx, 25*time.Millisecond); sleepErr != nil {
			if !errors.Is(sleepErr, errTimeout) {
				return fmt.Errorf("wait for %s: %w", c.name, sleepErr)
			}
			return c.startError(fmt.Sprintf("not ready within %s: %v", limit, last))
		}
	}
}

// startError adds the output of the process to the reason.
func (c *child) startError(reason string) error {
	// The last output may arrive after the exit is visible. Wait reads all of it before runOnce reports
	// the exit.
	if cause := c.home.explainOutput(c.output.recentCause()); cause != nil {
		return fmt.Errorf("%w; log of %s: %s", cause, c.name, c.home.logPath(c.name))
	}
	lines := relevantLines(c.output.tail(), 4)
	text := strings.Join(lines, "\n")
	hint := fmt.Sprintf("see %s", c.home.logPath(c.name))
	if strings.Contains(text, "address already in use") {
		hint = fmt.Sprintf("another process took a port: choose others with --%s and --%s, or start again with: %s", FlagAPIServerPort, FlagEtcdPort, c.home.command("up"))
	}
	if text == "" {
		return fmt.Errorf("%s: %s; it printed nothing; %s", c.name, reason, hint)
	}
	return fmt.Errorf("%s: %s; %s; last lines:\n%s", c.name, reason, hint, text)
}
