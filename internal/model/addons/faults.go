// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Fault is the type of a cause, as the reason of a fact: one of these, or one of foreign.AgentReport. It is empty for other causes.
type Fault string

const (
	// Unready: the Pod runs, and its readiness probe fails.
	Unready Fault = "Unready"
	// NoImage and NoOwnImage: the node cannot get an image. Slipway's own are in no registry.
	NoImage, NoOwnImage Fault = "NoImage", "NoOwnImage"
	// Unschedulable: the Pod fits on no Node.
	Unschedulable Fault = "Unschedulable"
	// Exits: a container exits with code 1, as CoreDNS does for a wrong configuration. Crashes: it ends in another way.
	Exits, Crashes Fault = "Exits", "Crashes"
	// NoConfigMap: the ConfigMap with the name of the Pod's workload is missing.
	NoConfigMap Fault = "NoConfigMap"
)

// LacksImage is true for any image.
func (f Fault) LacksImage() bool { return f == NoImage || f == NoOwnImage }

func (f Fault) ofDNS() bool {
	return f == foreign.DNSFails || f == foreign.DNSDenied || f == foreign.DNSUnresolved
}

// reported distinguishes the result of an agent's checks from a fault of the agent.
func (f Fault) reported() bool {
	return f.ofDNS() || f == foreign.NoPeerAnswers ||
		slices.Contains([]Fault{foreign.ChainDrops, foreign.RouteDiscards, foreign.ForwardingOff, foreign.PodsCutOff, foreign.ServicesFail}, f)
}

// Beginnings of causes that other messages have too.
const (
	ProbeFails   = "it runs, but its readiness probe fails"
	ImageMissing = "the node cannot get the image"
)

// CauseOf gives an attempt and the back-off after it the same text, because each new text costs a write.
func CauseOf(pod *corev1.Pod) (_ Fault, cause string) {
	if pod.DeletionTimestamp != nil {
		return "", ""
	}
	if scheduled := podCondition(pod, corev1.PodScheduled); scheduled.Status == corev1.ConditionFalse {
		return Unschedulable, "it fits on no node: " + Excerpt(scheduled.Message)
	}
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		waiting := ptr.Deref(container.State.Waiting, corev1.ContainerStateWaiting{})
		switch ended := cmp.Or(container.State.Terminated, container.LastTerminationState.Terminated); {
		case container.Ready, waiting.Reason == "ContainerCreating", waiting.Reason == "PodInitializing":
		case container.State.Running != nil:
			if pod.Status.Phase == corev1.PodRunning {
				return Unready, ProbeFails
			}
		case strings.Contains(waiting.Reason, "Image"):
			fault := NoImage
			if strings.HasPrefix(container.Image, "slipway.dev/") {
				fault = NoOwnImage
			}
			return fault, ImageMissing + " " + Excerpt(container.Image)
		case ended != nil && (waiting.Reason == "" || waiting.Reason == "CrashLoopBackOff"):
			fault, output := Crashes, strings.TrimSpace(ended.Message)
			if ended.ExitCode == 1 {
				fault = Exits
			}
			lastLine := output[strings.LastIndex(output, "\n")+1:]
			return fault, fmt.Sprintf("container %s exits with code %d (%s)", container.Name, ended.ExitCode, Excerpt(cmp.Or(lastLine, ended.Reason)))
		case waiting.Reason != "":
			return KubeletFault(pod.Name, waiting.Message), Excerpt(waiting.Reason + ": " + waiting.Message)
		}
	}
	return "", ""
}

// KubeletFault returns the Fault in a kubelet's message about a Pod.
func KubeletFault(pod, message string) Fault {
	if name := foreign.MissingConfigMap(message); name != "" && name == WorkloadOf(pod).Name {
		return NoConfigMap
	}
	return ""
}

// WithAnswer returns the Trouble of an agent of the Pod network that has explained its failed probe.
func (t Trouble) WithAnswer(answer string) Trouble {
	if fault, obstacle := foreign.AgentReport(answer); fault != "" {
		t.Fault, t.Obstacle, t.Cause = Fault(fault), obstacle, answer
	} else {
		t.Fault, t.Cause = Unready, ProbeFails+": "+answer
	}
	return t
}
