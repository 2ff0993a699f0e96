// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"time"
)

// Node runs commands in a node. A non-zero exit code is not an error.
type Node interface {
	Exec(ctx context.Context, argv []string, stdin io.Reader) (stdout, stderr []byte, exitCode int, err error)
}

const (
	// readTimeout limits ReadState. Without it, a hanging engine or node would block the caller forever.
	readTimeout = 10 * time.Second
	// startTimeout limits Start, which sends about ten kilobytes and starts a unit.
	startTimeout = 2 * time.Minute
	// waitTimeout exceeds the minute that waitScript takes.
	waitTimeout = 90 * time.Second
)

// Exit codes of startScript.
const (
	exitNoSystemd = 61
	exitWrite     = 62
	exitTruncated = 63
	exitLocked    = 64
)

// startScript runs the script from standard input unless the bootstrap has started or completed before. Its argument
// is the script's SHA-256, because a truncated script would run partially. The transfer can take long, so the script
// repeats its check afterwards, under a lock that ends with its shell. It checks the unit before the files: a run
// writes its files before the unit ends.
//
// On a stop, systemd signals only the run's main process, so that background processes of commands survive a
// completed run, as with cloud-init. A stopped run ends them itself.
const startScript = `state=%[1]s
# Input is always read: some engines break the connection otherwise.
leave() { cat > /dev/null; exit "$1"; }
begun() {
  case "$(systemctl is-active %[3]s 2>/dev/null)" in active|activating|deactivating) return 0 ;; esac
  [ -e %[2]s ] || [ -e "$state/started" ]
}
begun && leave 0
case "$(systemctl is-system-running 2>/dev/null)" in ""|offline|unknown) echo "systemd does not answer yet" >&2; leave %[6]d ;; esac
umask 077
mkdir -p "$state" "$(dirname %[4]s)" || leave %[7]d
next="%[4]s.$$"
trap 'rm -f "$next"' EXIT
cat > "$next" || exit %[7]d
if [ "$(sha256sum < "$next" | cut -c 1-64)" != "$1" ]; then
  echo "the script was cut off on its way to the node" >&2
  exit %[8]d
fi
exec 9> %[4]s.lock || exit %[7]d
flock -w 30 9 || { echo "another start does not end" >&2; exit %[9]d; }
begun && exit 0
mv -f "$next" %[4]s || exit %[7]d
output=$(systemd-run --quiet --unit=%[3]s --service-type=exec \
  --description="Bootstrap of this node, started by slipway" \
  --property=After=containerd.service --property=KillMode=process --property=TimeoutStopSec=5s %[5]s \
  --property=StandardOutput=append:"$state/output" --property=StandardError=append:"$state/output" \
  --setenv=HOME=/root \
  /bin/sh %[4]s 2>&1 9>&-)
code=$?
[ $code -eq 0 ] || begun && exit 0
rm -f %[4]s
printf '%%s\n' "$output" >&2
exit $code`

// Start starts a node's bootstrap and returns at once. If the bootstrap was started before or the node is
// bootstrapped, Start does nothing. It returns an error, without having started anything, while systemd does not
// answer or if the script arrives incomplete. A run that exceeds timeout is stopped and fails; 0 means no timeout.
func Start(ctx context.Context, node Node, steps []Step, timeout time.Duration) error {
	limit := ""
	if timeout > 0 {
		limit = fmt.Sprintf("--property=RuntimeMaxSec=%d", int(timeout.Round(time.Second)/time.Second))
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	script := fmt.Sprintf(startScript, StateDirectory, SentinelPath, unitName, scriptPath, limit, exitNoSystemd, exitWrite, exitTruncated, exitLocked)
	sent := Script(steps)
	argv := []string{"/bin/sh", "-c", script, "sh", fmt.Sprintf("%x", sha256.Sum256([]byte(sent)))}
	_, stderr, code, err := node.Exec(ctx, argv, strings.NewReader(sent))
	if err != nil {
		return fmt.Errorf("start bootstrap: %w", err)
	}
	if code != 0 {
		return fmt.Errorf("start bootstrap: %s", errorText(stderr, code))
	}
	return nil
}

// Stop ends a running bootstrap, which then counts as failed. Services that it has started keep running.
func Stop(ctx context.Context, node Node) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	_, stderr, code, err := node.Exec(ctx, []string{"systemctl", "stop", unitName}, nil)
	if err != nil {
		return fmt.Errorf("stop bootstrap: %w", err)
	}
	const notLoaded = 5 // the run has ended meanwhile
	if code != 0 && code != notLoaded {
		return fmt.Errorf("stop bootstrap: %s", errorText(stderr, code))
	}
	return nil
}

// waitScript ends with the run or after about a minute. It sleeps on the run's lock. Runs of earlier versions have none:
// there it polls for the file that they write last, and occasionally checks for a run that ended without it.
const waitScript = `i=0
while [ $i -lt 600 ]; do
  [ -e %[1]s/running ] && exec flock -s -w 60 %[1]s/running true
  [ -e %[1]s/exit ] && exit 0
  if [ $((i %% 20)) -eq 19 ]; then
    case "$(systemctl is-active %[2]s 2>/dev/null)" in inactive|failed) exit 0 ;; esac
  fi
  i=$((i+1)); sleep 0.1
done`

// Wait blocks until a bootstrap has ended, or for about a minute. Call ReadState afterwards for the result. It serves
// event sources that react at once; observers call ReadState.
func Wait(ctx context.Context, node Node) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if _, _, _, err := node.Exec(ctx, []string{"/bin/sh", "-c", fmt.Sprintf(waitScript, StateDirectory, unitName)}, nil); err != nil {
		return fmt.Errorf("wait for bootstrap: %w", err)
	}
	return nil
}

func errorText(stderr []byte, code int) string {
	text := strings.TrimSpace(Redact(string(stderr)))
	if text == "" {
		return fmt.Sprintf("exit code %d", code)
	}
	return oneLine(text)
}
