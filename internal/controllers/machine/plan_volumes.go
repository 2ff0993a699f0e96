// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// maxVolumesNamed limits the volumes in a message.
const maxVolumesNamed = 3

// waitForVolumeDetach waits until only volumes of Pods that stay are attached. It does not wait for an
// unreachable Node: nobody detaches a volume that its kubelet may still write to.
func waitForVolumeDetach(s state) (decided plan.Decision, done bool) {
	node := s.Node.Value
	switch {
	case !s.needsNodeCleanup || s.detach.over || s.Node.OK() && (node == nil || nodeUnreachable(node)):
		return decided, true
	case !s.Node.OK():
		return waitForRead(s, s.detach, "the Node of the Machine cannot be read: "+s.Node.Err), false
	case !s.Drain.OK():
		return waitForRead(s, s.detach, s.Drain.Err), false
	case !s.Volumes.OK():
		return waitForRead(s, s.detach, s.Volumes.Err), false
	case s.Volumes.Value == nil:
		return waitForRead(s, s.detach, fmt.Sprintf("the volumes of Node %s have not been read yet", node.Name)), false
	}
	attached := attachedVolumes(node, s.Volumes.Value)
	if len(attached) == 0 {
		return decided, true
	}
	return recheckStep(s, s.detach, plan.Wait(s.detach.reason, fmt.Sprintf(phraseVolumes+" from %s by their driver: %s; %s",
		node.Name, plan.JoinFirst(attached, maxVolumesNamed, ", "), timeoutHint(s, s.detach)))), false
}

// attachedVolumes returns the volumes to wait for: the PersistentVolumes of VolumeAttachments, or else the
// volumes in the Node's status.
func attachedVolumes(node *corev1.Node, volumes *Volumes) []string {
	var attached []string
	for _, volume := range volumes.Attached {
		if !slices.ContainsFunc(volumes.Ignored, func(k IgnoredVolume) bool { return k.Name == volume }) {
			attached = append(attached, "PersistentVolume "+volume)
		}
	}
	if len(attached) > 0 {
		slices.Sort(attached)
		return slices.Compact(attached)
	}
	for _, volume := range node.Status.VolumesAttached {
		name := string(volume.Name)
		if !slices.ContainsFunc(volumes.Ignored, func(k IgnoredVolume) bool { return k.AttachedName != "" && k.AttachedName == name }) {
			attached = append(attached, name)
		}
	}
	slices.Sort(attached)
	return attached
}
