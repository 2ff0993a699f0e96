// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"slices"
	"strings"
)

// Files that repeat the commands of bootcmd at each start of the node. They are on its volume and in its file system, which
// both survive a restart.
const (
	// BootScriptPath has the commands that run at each boot.
	BootScriptPath = "/var/lib/slipway/boot-commands"
	bootUnit       = "slipway-boot-commands.service"
	bootUnitPath   = "/etc/systemd/system/" + bootUnit
	bootWantsPath  = "/etc/systemd/system/multi-user.target.d/slipway-boot-commands.conf"
	perPath        = "/usr/local/bin/cloud-init-per"
)

// bootUnitText orders the commands before the kubelet, as cloud-init does, and limits the delay by a command that hangs.
// containerd runs already, as at the first start: a command that restarts it would otherwise wait for its own end.
const bootUnitText = `[Unit]
Description=Boot commands of this node's bootstrap data
After=containerd.service
Before=kubelet.service

[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=10min
ExecStart=/bin/sh ` + BootScriptPath + `
`

// perScript is the command that cloud-init offers to boot commands that must not run at each start. It records its runs in
// cloud-init's files. An instance is a container, so "once" and "instance" are the same here.
const perScript = `#!/bin/sh
# Written by slipway: runs a command once, or at each start (always).
usage() { echo "usage: cloud-init-per once|instance|always NAME COMMAND [ARGUMENT...]" >&2; exit 1; }
[ $# -ge 3 ] || usage
often=$1 name=$(printf '%s' "$2" | tr - _)
shift 2
case $name in */*) usage ;; esac
case $often in
once | always) folder=/var/lib/cloud/sem ;;
instance) folder=/var/lib/cloud/instance/sem ;;
*) usage ;;
esac
record=$folder/bootper.$name.$often
if [ "$often" != always ] && [ -e "$record" ]; then exit 0; fi
mkdir -p "$folder" || exit 1
"$@"
code=$?
printf '%s\t%s\n' "$code" "$(date +%s)" > "$record" || exit 1
exit $code
`

// addBootSteps adds steps that precede the commands of bootcmd: they make each start of the node repeat the commands, and set
// cloud-init's environment. Commands get cloud-init-per only if one of them uses it.
func addBootSteps(steps []Step, instanceID string) []Step {
	lines := []string{"#!/bin/sh"}
	identity := Command{Origin: sectionBoot, Argv: []string{"export", "INSTANCE_ID=" + instanceID}}
	lines = append(lines, commandText(identity))
	usesPer, first := false, -1
	for i, step := range steps {
		command, ok := step.(Command)
		if !ok {
			continue
		}
		text := commandText(command)
		usesPer = usesPer || strings.Contains(text, "cloud-init-per")
		if commandSection(step) == sectionBoot {
			lines = append(lines, text)
			if first < 0 {
				first = i
			}
		}
	}
	var added []Step
	if usesPer {
		added = append(added, WriteFile{Path: perPath, Mode: 0o755, Content: []byte(perScript)})
	}
	if first >= 0 {
		added = append(added,
			WriteFile{Path: BootScriptPath, Mode: 0o700, Content: []byte(strings.Join(lines, "\n") + "\n")},
			WriteFile{Path: bootUnitPath, Mode: 0o644, Content: []byte(bootUnitText)},
			WriteFile{Path: bootWantsPath, Mode: 0o644, Content: []byte("[Unit]\nWants=" + bootUnit + "\n")},
			identity,
		)
	}
	return slices.Insert(steps, max(first, 0), added...)
}
