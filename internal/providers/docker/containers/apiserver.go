// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
)

// stopAPIServerScript removes the API server's static pod and stops the process. On SIGTERM the API server finishes
// open requests and asks HTTP/2 clients to reconnect (GOAWAY), which takes a moment. It would then wait half a minute
// for watches, which clients reopen anyway, so the script kills it after three seconds. It looks once more after
// the end, because a kubelet that has not yet noticed the removal may start the server again.
const stopAPIServerScript = `cd /etc/kubernetes || exit 1
[ ! -e manifests/kube-apiserver.yaml ] || mv -f manifests/kube-apiserver.yaml kube-apiserver.yaml.ended || exit 1
running() { pgrep -f '^kube-apiserver ' >/dev/null; }
i=0
while running || { [ $i -gt 0 ] && sleep 0.5 && running; }; do
  case $i in
  5) pkill -TERM -f '^kube-apiserver ' ;;
  3[5-9]|[45]?) pkill -KILL -f '^kube-apiserver ' ;;
  60) echo "it does not end" >&2; exit 1 ;;
  esac
  i=$((i+1)); sleep 0.1
done`

// StopAPIServer permanently stops the API server of a control-plane machine. It shuts down gracefully: open requests
// finish and clients reconnect elsewhere. This takes up to six seconds; a stopped API server is left alone.
//
// It returns *NotRunningError if the container does not run.
func (c *Client) StopAPIServer(ctx context.Context, machine Key) error {
	result, err := c.execWithTimeout(ctx, c.timeouts.wait, machine, []string{"/bin/sh", "-c", stopAPIServerScript})
	if err != nil {
		return fmt.Errorf("stop the API server of machine %s: %w", machine, err)
	}
	if result.ExitCode != 0 {
		return fmt.Errorf("stop the API server of machine %s: %s", machine, lastLines(string(result.Stderr), 1))
	}
	return nil
}
