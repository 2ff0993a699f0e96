// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/moby/moby/client"
)

// Diagnosis explains why a machine does not boot.
type Diagnosis struct {
	// Cause includes the next step; nil if the cause is unknown.
	Cause error
	// LastLine is the last console line of this run, at most 200 characters.
	LastLine string
}

// Diagnose searches the output of a machine's current run for a cause with a known remedy: its console and, once it
// takes commands, its journal. It works on stopped containers too. It is expensive: call it only for machines that do not boot.
// It returns *NotRunningError if there is no container.
func (c *Client) Diagnose(ctx context.Context, machine Key) (Diagnosis, error) {
	var found Machine
	var console string
	err := c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) (err error) {
		if found, err = c.readMachine(ctx, machine); err != nil || !found.Exists {
			return err
		}
		console, err = c.ConsoleTail(ctx, found.Container)
		return err
	})
	if err != nil {
		return Diagnosis{}, err
	}
	if !found.Exists {
		return Diagnosis{}, &NotRunningError{Name: c.MachineName(machine)}
	}
	diagnosis := Diagnosis{Cause: knownCause(console), LastLine: lastLine(console)}
	if diagnosis.Cause != nil || !found.Running() {
		return diagnosis, nil
	}
	journal, err := c.execIfBooted(ctx, machine, []string{
		"journalctl", "--quiet", "--no-pager", fmt.Sprintf("--lines=%d", diagnosisLines), fmt.Sprintf("--since=@%d", found.Started.Unix()),
	})
	if err != nil {
		return diagnosis, ctx.Err() // a node that does not boot may have no journal; its console is enough
	}
	diagnosis.Cause = knownCause(string(journal.Stdout))
	return diagnosis, nil
}

const (
	// diagnosisLines is the number of lines read from console and journal.
	diagnosisLines = 200
	// clockTolerance covers output that the engine dates before the container's start.
	clockTolerance = time.Second
)

// ConsoleTail returns the last console lines since the container's last start.
func (c *Client) ConsoleTail(ctx context.Context, container Container) (string, error) {
	options := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Tail: fmt.Sprint(diagnosisLines)}
	if !container.Started.IsZero() {
		options.Since = container.Started.Add(-clockTolerance).Format(time.RFC3339Nano)
	}
	stream, err := c.api.ContainerLogs(ctx, container.ID, options)
	if err != nil {
		return "", fmt.Errorf("read log of container %s: %w", container.Name, err)
	}
	defer stream.Close()
	// Machines have a terminal, for which the engine returns plain text.
	text, err := io.ReadAll(io.LimitReader(stream, maxOutput))
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return "", fmt.Errorf("read log of container %s: %w", container.Name, err)
	}
	return string(text), nil
}

// ansiEscapes matches terminal colors and cursor movements.
var ansiEscapes = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// lastLine returns the last non-empty line as plain text.
func lastLine(console string) string {
	last := ""
	for line := range strings.Lines(ansiEscapes.ReplaceAllString(console, "")) {
		line = strings.TrimSpace(strings.Map(func(r rune) rune {
			if unicode.IsControl(r) {
				return ' '
			}
			return r
		}, line))
		if line != "" {
			last = line
		}
	}
	const longest = 200
	if runes := []rune(last); len(runes) > longest {
		last = string(runes[:longest]) + " ..."
	}
	return last
}

// knownCause searches a node's console or journal for a cause with a known remedy. It returns nil if there is none.
func knownCause(output string) error {
	text := strings.ToLower(output)
	switch {
	case strings.Contains(text, "inotify") && strings.Contains(text, "too many open files"),
		strings.Contains(text, "failed to allocate manager object: too many open files"),
		strings.Contains(text, "inotify_init: too many open files"):
		return &KernelLimitError{Sysctl: inotifyInstances, Recommended: recommendedInotifyInstances}
	case strings.Contains(text, "inotify") && strings.Contains(text, "no space left on device"):
		return &KernelLimitError{Sysctl: "fs.inotify.max_user_watches", Recommended: 524288}
	case strings.Contains(text, "no space left on device"):
		return withHint(errors.New("no space left on device"))
	}
	return nil
}
