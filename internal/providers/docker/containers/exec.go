// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"
)

// maxOutput limits, in bytes, the output kept of a command or file.
const maxOutput = 4 << 20

// ExecResult is the result of a command in a container.
type ExecResult struct {
	Stdout, Stderr []byte // the first 4 MiB of each
	ExitCode       int
}

// Node runs commands in one machine. Its methods return *NotRunningError if the container does not run.
type Node struct {
	client *Client
	key    Key
}

// Node returns the Node of a machine without contacting the engine.
func (c *Client) Node(key Key) Node { return Node{client: c, key: key} }

// Name returns the name of the machine's container, host and Node.
func (n Node) Name() string { return n.client.MachineName(n.key) }

// Exec waits for the node's boot, runs a command and waits for its end. A non-zero exit code is not an error. When ctx ends, Exec returns but
// the command keeps running in the node. stdin may be nil.
func (n Node) Exec(ctx context.Context, argv []string, stdin io.Reader) (stdout, stderr []byte, exitCode int, err error) {
	result, err := n.client.Exec(ctx, n.key, argv, stdin)
	return result.Stdout, result.Stderr, result.ExitCode, err
}

// Stream is Exec for output of any size.
func (n Node) Stream(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) (stderr []byte, exitCode int, err error) {
	id, err := n.client.bootedContainer(ctx, n.key)
	if err != nil {
		return nil, 0, err
	}
	result, err := n.client.streamContainer(ctx, id, argv, stdin, stdout)
	return result.Stderr, result.ExitCode, err
}

// Exec runs a command in a machine; see Node.Exec.
func (c *Client) Exec(ctx context.Context, machine Key, argv []string, stdin io.Reader) (ExecResult, error) {
	id, err := c.bootedContainer(ctx, machine)
	if err != nil {
		return ExecResult{}, err
	}
	result, err := c.execContainer(ctx, id, argv, stdin)
	if err != nil {
		return result, fmt.Errorf("run %s in machine %s: %w", argv[0], machine, err)
	}
	return result, nil
}

// runningContainer returns the machine's container, or *NotRunningError if it does not run.
func (c *Client) runningContainer(ctx context.Context, machine Key) (Container, error) {
	name := c.MachineName(machine)
	found, _, err := c.findContainer(ctx, name, client.Filters{}.Add("label", LabelMachine+"="+machine.String()))
	if err != nil {
		return found, fmt.Errorf("read container of machine %s: %w", machine, err)
	}
	if !found.Running() {
		return found, &NotRunningError{Name: name, State: found.State}
	}
	return found, nil
}

// execContainer runs a command in a container given by ID.
func (c *Client) execContainer(ctx context.Context, id string, argv []string, stdin io.Reader) (ExecResult, error) {
	var stdout bytes.Buffer
	result, err := c.streamContainer(ctx, id, argv, stdin, &limitedWriter{to: &stdout})
	result.Stdout = stdout.Bytes()
	return result, err
}

func (c *Client) streamContainer(ctx context.Context, id string, argv []string, stdin io.Reader, stdout io.Writer) (ExecResult, error) {
	created, err := c.api.ExecCreate(ctx, id, client.ExecCreateOptions{
		Cmd: argv, AttachStdin: stdin != nil, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return ExecResult{}, err
	}
	attached, err := c.api.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return ExecResult{}, err
	}
	defer attached.Close()
	// Only closing the engine's raw socket interrupts a blocked read.
	stop := context.AfterFunc(ctx, attached.Close)
	defer stop()

	sent := make(chan error, 1)
	go func() {
		if stdin == nil {
			sent <- nil
			return
		}
		_, err := io.Copy(attached.Conn, stdin)
		sent <- errors.Join(err, attached.CloseWrite())
	}()
	var stderr bytes.Buffer
	_, err = stdcopy.StdCopy(stdout, &limitedWriter{to: &stderr}, attached.Reader)
	if ctx.Err() != nil {
		return ExecResult{}, ctx.Err()
	}
	if err != nil {
		return ExecResult{}, fmt.Errorf("read output: %w", err)
	}
	result := ExecResult{Stderr: stderr.Bytes()}
	result.ExitCode, err = c.exitCode(ctx, created.ID)
	if err != nil {
		return result, err
	}
	// A command may succeed without reading all its input, so a send error matters only if the command failed.
	select {
	case failure := <-sent:
		if failure != nil && result.ExitCode != 0 {
			return result, fmt.Errorf("send input: %w", failure)
		}
	default:
	}
	return result, nil
}

// exitCode polls until the engine has noticed the end of the command, slightly after the end of its output.
func (c *Client) exitCode(ctx context.Context, exec string) (int, error) {
	for wait := time.Millisecond; ; wait = min(2*wait, 100*time.Millisecond) {
		status, err := c.api.ExecInspect(ctx, exec, client.ExecInspectOptions{})
		if err != nil {
			return 0, fmt.Errorf("read exit code: %w", err)
		}
		if !status.Running {
			return status.ExitCode, nil
		}
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(wait):
		}
	}
}

// limitedWriter keeps the first maxOutput bytes and discards the rest, so that the command never blocks.
type limitedWriter struct{ to *bytes.Buffer }

func (l *limitedWriter) Write(chunk []byte) (int, error) {
	if room := maxOutput - l.to.Len(); room > 0 {
		l.to.Write(chunk[:min(room, len(chunk))])
	}
	return len(chunk), nil
}

// lastLines joins the last lines of a text into one line.
func lastLines(text string, count int) string {
	lines := strings.Split(strings.TrimSpace(ansiEscapes.ReplaceAllString(text, "")), "\n")
	if len(lines) > count {
		lines = lines[len(lines)-count:]
	}
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return strings.Join(lines, "; ")
}
