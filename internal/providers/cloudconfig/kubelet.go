// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"cmp"
	"regexp"
	"time"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// kubeletScript is the part of stateScript that prints the end of the kubelet's journal, without its lines of information and
// warnings. It waits until kubeadm's configuration is 20 seconds old: the kubelet of some images exits until that exists, a few
// exits afterwards do no harm, and most bootstraps have succeeded by then.
const kubeletScript = `config=/var/lib/kubelet/config.yaml
if [ -e $config ] && [ -e "$state/started" ] && ! grep -qsx 0 "$state/exit" &&
  configured=$(stat -c %Y $config) now=$(date +%s) && [ $((now - configured)) -ge 20 ] &&
  [ "$(systemctl show --property=NRestarts --value kubelet.service)" -gt 0 ]; then
  echo "configured=$configured"
  echo "now=$now"
  journalctl --quiet --no-pager --unit=kubelet.service --output=short-unix --lines=2000 |
    grep -av '^[^ ]* [^ ]* [^ ]*: [IW][0-9]\{4\} ' | tail -n 500 | cut -c 1-2000 | sed 's/^/kubelet=/'
fi 2>/dev/null`

// longestKubeletError keeps the error within the note of an event.
const longestKubeletError = 500

// journalLine has the seconds of the time, the program and the message. Further lines of a message do not match.
var journalLine = regexp.MustCompile(`^(\d+)\.\d+ \S+ ([^\s\[]+)\[\d+\]: (.*)$`)

// kubeletError returns the last error of a kubelet that has exited repeatedly since it was configured; else "".
func kubeletError(journal []string, configured, now time.Time) string {
	var exits []time.Time
	var cause, lastError string
	for _, line := range journal {
		parts := journalLine.FindStringSubmatch(line)
		// The times have whole seconds: in that of the configuration, the kubelet may still have missed it.
		if parts == nil || !parseUnixTime(parts[1]).After(configured) {
			continue
		}
		program, message := parts[2], parts[3]
		if status, found := foreign.ServiceExit(message); found && program == "systemd" {
			exits = append(exits, parseUnixTime(parts[1]))
			cause, lastError = cmp.Or(lastError, status), ""
		} else if logged, found := foreign.KubeletError(message); found {
			lastError = logged
		}
	}
	if !keepsExiting(exits, now) {
		return ""
	}
	cause = Redact(foreign.WithoutKubeletFlagValue(cause))
	if runes := []rune(cause); len(runes) > longestKubeletError {
		return string(runes[:longestKubeletError]) + " ..."
	}
	return cause
}

// keepsExiting reports whether exits repeat until now. A kubelet has recovered if it runs much longer than the time between
// its last exits, which is a second on some hosts and a minute on others.
func keepsExiting(exits []time.Time, now time.Time) bool {
	if len(exits) < 2 {
		return false
	}
	before, last := exits[len(exits)-2], exits[len(exits)-1]
	return now.Sub(last) <= 2*last.Sub(before)+10*time.Second
}
