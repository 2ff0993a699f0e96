// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"strings"
)

// BootState is the progress of a node's boot.
type BootState struct {
	// Ready is true once systemd accepts commands and containerd serves, so that the bootstrap can start.
	Ready bool
	// System is the output of "systemctl is-system-running" ("starting", "running", "degraded", ...); empty while
	// the node takes no commands or systemd does not answer.
	System string
	// Containerd is the state of the containerd unit ("active", "activating", "failed", ...).
	Containerd string
}

// String describes the missing part.
func (b BootState) String() string {
	switch {
	case b.Ready:
		return "booted"
	case b.System == "":
		return "systemd has not started the node's services yet"
	}
	return fmt.Sprintf("systemd is %s, containerd is %s", b.System, b.Containerd)
}

const bootScript = `state=$(systemctl is-system-running 2>/dev/null)
case "$state" in ""|offline|unknown) exit 0;; esac
echo "$state"
systemctl is-active containerd 2>/dev/null
exit 0`

// BootState reads the progress of a node's boot. It returns *NotRunningError if the container does not run.
func (c *Client) BootState(ctx context.Context, machine Key) (BootState, error) {
	result, err := c.execIfBooted(ctx, machine, []string{"/bin/sh", "-c", bootScript})
	if err != nil {
		return BootState{}, fmt.Errorf("read boot state: %w", err)
	}
	return parseBootState(string(result.Stdout)), nil
}

func parseBootState(output string) BootState {
	words := strings.Fields(output)
	var boot BootState
	if len(words) > 0 {
		boot.System = words[0]
	}
	if len(words) > 1 {
		boot.Containerd = words[1]
	}
	// "degraded" means that some unit failed, which is normal in a container: a few units have no device to manage.
	boot.Ready = boot.Containerd == "active" && (boot.System == "running" || boot.System == "degraded" || boot.System == "starting")
	return boot
}

// WaitForBoot blocks until the node has booted, or for about a minute. Call BootState afterwards for the result. It
// serves event sources that react at once; observers call BootState.
func (c *Client) WaitForBoot(ctx context.Context, machine Key) error {
	// The socket exists a moment before containerd serves. Polling systemd instead would take much of a processor
	// from the boot.
	const script = `i=0
while [ $i -lt 600 ]; do
  [ ! -S /run/containerd/containerd.sock ] || ! systemctl is-active --quiet containerd 2>/dev/null || exit 0
  i=$((i+1)); sleep 0.1
done`
	_, err := c.execWithTimeout(ctx, c.timeouts.wait, machine, []string{"/bin/sh", "-c", script})
	return err
}
