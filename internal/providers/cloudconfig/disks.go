// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"bytes"
	"regexp"
)

// emptyDisksScript defines a function that prints a flag of kubeadm for each folder that contains only lost+found. kubeadm refuses such a
// disk for etcd. Only the node can distinguish it from one with old data, and only after the user's commands, which may mount it. A join does not
// name etcd's folder, so all disks count. The bootstrap has the system's locale, in which a range can mean other letters.
const emptyDisksScript = `slipway_empty_disks() {
  for slipway_disk in /var/lib/etcd $(LC_ALL=C sed -n 's,^[^ ]* \([A-Za-z0-9/._-]*\) ext[234] .*,\1,p' /proc/self/mounts); do
    [ "$(ls -A "$slipway_disk/" 2>/dev/null)" != lost+found ] ||
      echo "` + ignoreFlag + `DirAvailable-$slipway_disk,DirAvailable-$slipway_disk/" | tr / -
  done
}
`

// renderedKubeadm matches the command of a bootstrap provider for kubeadm, and not a mention of kubeadm in the user's commands.
var renderedKubeadm = regexp.MustCompile(`(\bkubeadm (?:init|join))((?: ` + ignoreFlag + `\S+)* --config /run/kubeadm/)`)

// acceptEmptyDisks completes kubeadm init and join in a command. It returns the definitions that the command then needs.
func acceptEmptyDisks(command string) (definitions, completed string) {
	if !renderedKubeadm.MatchString(command) {
		return "", command
	}
	return emptyDisksScript, renderedKubeadm.ReplaceAllString(command, "$1 $$(slipway_empty_disks)$2")
}

var kubeadmLine = regexp.MustCompile(`(?m)^kubeadm (?:init|join) (?:.* )?--config /etc/kubeadm\.yml`)

// acceptEmptyDisksInScript is acceptEmptyDisks for the script in Ignition data.
func acceptEmptyDisksInScript(script []byte) []byte {
	return kubeadmLine.ReplaceAllFunc(script, func(found []byte) []byte {
		if bytes.Contains(found, []byte(" phase ")) && !bytes.Contains(found, []byte("&&")) {
			return found // a single phase in the user's commands
		}
		return []byte(emptyDisksScript + string(found) + " $(slipway_empty_disks)")
	})
}
