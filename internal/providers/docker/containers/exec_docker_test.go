// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestExecInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("commands")
	mustCreateMachine(t, c, spec)
	content := bytes.Repeat([]byte("0123456789abcdef\x00\xff"), 60_000) // 1 MiB, binary
	if result, err := c.Exec(t.Context(), spec.Key, []string{"sh", "-c", "cat > /var/x"}, bytes.NewReader(content)); err != nil || result.ExitCode != 0 {
		t.Fatalf("%s, %v", result.Stderr, err)
	}
	if result, err := c.Exec(t.Context(), spec.Key, []string{"cat", "/var/x"}, nil); err != nil || !bytes.Equal(result.Stdout, content) {
		t.Errorf("read back %d bytes, %v", len(result.Stdout), err)
	}
	result, err := c.Exec(t.Context(), spec.Key, []string{"sh", "-c", "cat; echo bad >&2; exit 5"}, strings.NewReader("in"))
	if err != nil || string(result.Stdout) != "in" || string(result.Stderr) != "bad\n" || result.ExitCode != 5 {
		t.Errorf("result is %+v, %v", result, err)
	}
	// Unread input, and output beyond the limit.
	if c.engine.Name == enginePodman {
		t.Log("Podman breaks the connection when input is not read")
	} else if result, err := c.Exec(t.Context(), spec.Key, []string{"true"}, bytes.NewReader(content)); err == nil && result.ExitCode == 0 {
		t.Log("unread input is fine")
	} else if result.ExitCode != 127 && result.ExitCode != 126 {
		t.Errorf("unread input: %+v, %v", result, err)
	}
	result, err = c.Exec(t.Context(), spec.Key, []string{"sh", "-c", "i=0; while [ $i -lt 6 ]; do cat /var/x; i=$((i+1)); done"}, nil)
	if err != nil || len(result.Stdout) != maxOutput {
		t.Errorf("%d bytes of output, %v", len(result.Stdout), err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := c.Exec(ctx, spec.Key, []string{"sleep", "600"}, nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a command that exceeds its deadline: %v", err)
	}
}
