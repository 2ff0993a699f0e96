// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// usualStart is the time in which a Pod that is not ready needs no explanation, as while the hold of its Node ends.
const usualStart = 5 * time.Second

// whyUnready returns the cause for which a Pod does not start; empty if none is known yet. The Pod's conditions only name its containers.
func (s *state) whyUnready(pod *corev1.Pod) string {
	if cause := s.cutOff(pod.Spec.NodeName); cause != "" && s.switches() {
		return "its Node " + cause
	}
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if cause := s.whyWaiting(container); cause != "" {
			return cause
		}
	}
	for _, need := range needsOf(pod) { // the kubelet reports a failed mount only in events
		if slices.Contains(s.live.Absent, need) {
			return fmt.Sprintf("its %s %s does not exist", need.Kind, need.Name)
		}
	}
	for _, c := range slices.Backward(pod.Status.Conditions) {
		if c.Status == corev1.ConditionFalse && c.Message != "" && s.age() > usualStart {
			return fmt.Sprintf("%.300s", c.Message)
		}
	}
	return ""
}

// whyWaiting keeps its text while the kubelet alternates between an attempt and a pause.
func (s *state) whyWaiting(container corev1.ContainerStatus) string {
	waiting, last := container.State.Waiting, container.LastTerminationState.Terminated
	switch {
	case waiting == nil || waiting.Reason == "ContainerCreating" || waiting.Reason == "PodInitializing":
		return ""
	case slices.Contains([]string{"ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull"}, waiting.Reason):
		load := volumetasks.LoadCommand(s.Task, container.Image)
		return fmt.Sprintf("the Node cannot get the image %.200s; if it was loaded by hand, run `%s`", container.Image, load)
	case waiting.Reason == "CrashLoopBackOff" && last != nil:
		return fmt.Sprintf("container %s keeps ending with the code %d; see its log", container.Name, last.ExitCode)
	}
	return strings.TrimSuffix(fmt.Sprintf("container %s: %s: %.300s", container.Name, waiting.Reason, waiting.Message), ": ")
}
