// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"regexp"
	"slices"
)

// kindsCgroupRoot matches the argument in kubeadm's list or map.
var kindsCgroupRoot = regexp.MustCompile(`(?m)\bcgroup-root["']?(?:\s+value)?: ["']?/kubelet["']?$`)

// kubeletSlice makes systemd create the group with all controllers that it manages. With cgroup v1, the command adds the others.
const kubeletSlice = `[Service]
Slice=kubelet.slice
Delegate=yes
ExecStartPre=-/bin/sh -c 'for tasks in /sys/fs/cgroup/*/tasks; do [ ! -e "$$tasks" ] || mkdir -p "$$(dirname "$$tasks")/kubelet.slice"; done'
`

// WithKubeletSlice returns a copy of the steps that creates the cgroup /kubelet if the kubelet needs it to start. kind's images have
// this group, so templates that were written for them name it.
func WithKubeletSlice(steps []Step) []Step {
	if !slices.ContainsFunc(steps, func(step Step) bool {
		file, ok := step.(WriteFile)
		return ok && nodeConfiguration.Match(file.Content) && kindsCgroupRoot.Match(file.Content)
	}) {
		return steps
	}
	return insertBeforeRun(steps, WriteFile{Path: "/etc/systemd/system/kubelet.service.d/05-slipway-slice.conf", Mode: 0o644, Content: []byte(kubeletSlice)})
}
