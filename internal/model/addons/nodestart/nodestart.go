// SPDX-License-Identifier: Apache-2.0

// Package nodestart explains why a registered Node of another provider runs no Pods: it lacks a cloud controller, a Pod network, or both.
// Users install these, so their Pods are found by their usual traits.
package nodestart

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const (
	// WaitingReason means that a Node has registered without a provider ID, which the cloud controller sets.
	WaitingReason = "WaitingForCloudController"
	// NoCloudControllerReason means that a Node has waited two minutes for a cloud controller, whose Pod is missing or fails.
	NoCloudControllerReason = "CloudControllerMissing"
	// NoNetworkReason means that a Node has waited two minutes for a Pod network, whose Pod is missing or fails.
	NoNetworkReason = "PodNetworkMissing"

	// Taint is set by a kubelet with cloud-provider=external, and removed by the cloud controller.
	Taint = "node.cloudprovider.kubernetes.io/uninitialized"

	// Separator ends a line of a message. Commands also print the lines as one.
	Separator = ";\n"

	// gracePeriod covers the installation of a chart, and the first restarts of a Pod.
	gracePeriod = 2 * time.Minute
)

// Part is a missing program. Its text follows the name of a Node in a message.
type Part string

const (
	CloudController Part = "waits for a cloud controller"
	Network         Part = "waits for a Pod network"
)

// LacksCloudController reports whether no cloud controller has initialized a Node. It is false for a kubelet that has stopped reporting.
func LacksCloudController(node *corev1.Node) bool {
	return readyOf(node).Status != corev1.ConditionUnknown && slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == Taint })
}

// LacksNetwork reads the kubelet's reason, because containerd and CRI-O have different words.
func LacksNetwork(node *corev1.Node) bool {
	ready := readyOf(node)
	return ready.Status == corev1.ConditionFalse &&
		(strings.Contains(ready.Message, "NetworkPluginNotReady") || strings.Contains(ready.Message, "cni plugin not initialized"))
}

func readyOf(node *corev1.Node) corev1.NodeCondition {
	for _, condition := range node.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition
		}
	}
	return corev1.NodeCondition{}
}

// Start is a Node that lacks a Part.
type Start struct {
	Node *corev1.Node
	// Since is the beginning of its wait.
	Since time.Time
	// PodsRead is false in the first seconds, and after a failed read. CloudPods are from the whole cluster, NodePods from the Node.
	PodsRead            bool
	CloudPods, NodePods []corev1.Pod
	// DaemonSets are read if the Node lacks both parts.
	DaemonSets []appsv1.DaemonSet
}

// Of returns nil for a Node that lacks no Part. notBefore protects against a late clock on the node.
func Of(node *corev1.Node, notBefore time.Time) *Start {
	switch {
	case node == nil:
		return nil
	case LacksCloudController(node):
		return &Start{Node: node, Since: latest(notBefore, lifecycle.Created(node).Time)}
	case LacksNetwork(node):
		return &Start{Node: node, Since: latest(notBefore, lifecycle.Created(node).Time, readyOf(node).LastTransitionTime.Time)}
	}
	return nil
}

// IsSlow is false while each normal start looks the same.
func (s *Start) IsSlow(now time.Time) bool { return now.Sub(s.Since) >= addons.QuietPeriod }

// Explain returns a message, and a reason if the wait will not end without a user. The cloud controller is first, because most Pod networks
// need the addresses that it gives to Nodes.
func (s *Start) Explain(now time.Time) (reason, message string) {
	var parts []string
	needsNetwork := true // until the taint is gone, the Pods of a network may not be created
	follower := s.followingCloudController()
	if LacksCloudController(s.Node) && follower == "" {
		pod := worst(cloudControllers(s.CloudPods))
		detail, stuck := s.judge(pod, now)
		switch {
		case pod == nil && s.PodsRead:
			detail = ": the cluster has no Pod of one"
		case pod != nil && conditions.PodReady(pod):
			detail = describe(pod, Ineffective)
		}
		parts = append(parts, fmt.Sprintf("Node %s %s, and keeps the taint %s until then%s", s.Node.Name, CloudController, Taint, detail))
		needsNetwork = pod != nil && !pod.Spec.HostNetwork
		if stuck {
			reason = NoCloudControllerReason
		}
	}
	if LacksNetwork(s.Node) {
		detail, stuck := s.judge(worst(networkAgents(s.NodePods)), now)
		parts = append(parts, fmt.Sprintf("Node %s %s%s%s", s.Node.Name, Network, follower, detail))
		if stuck && needsNetwork {
			reason = cmp.Or(reason, NoNetworkReason)
		}
	}
	return reason, strings.Join(parts, Separator)
}

// NetworkFirst is in the message of a Node that gets its provider ID only after its Pod network.
const NetworkFirst = "starts the cloud controller only then"

// followingCloudController names a DaemonSet that does not tolerate a Node without a network, as that of AWS; it is empty without one.
func (s *Start) followingCloudController() string {
	if !LacksCloudController(s.Node) || !LacksNetwork(s.Node) || len(cloudControllers(s.CloudPods)) > 0 {
		return ""
	}
	for _, set := range s.DaemonSets {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: set.Name}, Spec: set.Spec.Template.Spec}
		if isCloudController(pod) && tolerates(pod, Taint) && !tolerates(pod, corev1.TaintNodeNotReady) {
			return fmt.Sprintf(", and DaemonSet %s/%s %s", set.Namespace, set.Name, NetworkFirst)
		}
	}
	return ""
}

func tolerates(pod *corev1.Pod, key string) bool {
	return slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool {
		return (t.Key == key || t.Key == "") && (t.Effect == corev1.TaintEffectNoSchedule || t.Effect == "")
	})
}

// judge describes a Pod, which may be nil, unless it is ready. One that only takes its time, as for a download, is never stuck.
func (s *Start) judge(pod *corev1.Pod, now time.Time) (detail string, stuck bool) {
	since := s.Since
	if pod != nil {
		since = latest(since, lifecycle.Created(pod).Time)
		for _, container := range pod.Status.ContainerStatuses {
			if running := container.State.Running; running != nil && container.RestartCount == 0 {
				since = latest(since, running.StartedAt.Time)
			}
		}
	}
	stuck = s.PodsRead && now.Sub(since) >= gracePeriod
	if pod == nil || conditions.PodReady(pod) {
		return "", stuck
	}
	cause := addons.CauseOf(pod)
	return describe(pod, cmp.Or(cause, Starting)), stuck && cause != ""
}

// Causes of a Pod without a fault of its own.
const (
	Starting    = "it is starting"
	Ineffective = "it runs, but has not initialized the Node"
)

func describe(pod *corev1.Pod, cause string) string {
	return fmt.Sprintf(": Pod %s/%s: %s", pod.Namespace, pod.Name, cause)
}

var cloudControllerName = regexp.MustCompile(`cloud-?(controller|provider)|\b(ccm|cpi)\b`)

// cloudControllers never relies on the toleration alone, which Pod networks and storage drivers often have too.
func cloudControllers(pods []corev1.Pod) []corev1.Pod {
	named := where(pods, isCloudController)
	if len(named) > 0 {
		return named
	}
	return where(pods, func(pod *corev1.Pod) bool { return tolerates(pod, Taint) && strings.Contains(pod.Name, "cloud") })
}

func isCloudController(pod *corev1.Pod) bool {
	return cloudControllerName.MatchString(pod.Name) ||
		slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return cloudControllerName.MatchString(c.Name + " " + c.Image) })
}

// networkAgents returns the Pods that can run before a Pod network, without Kubernetes' own.
func networkAgents(pods []corev1.Pod) []corev1.Pod {
	return where(pods, func(pod *corev1.Pod) bool {
		_, static := pod.Annotations[corev1.MirrorPodAnnotationKey]
		return pod.Spec.HostNetwork && !static && !strings.HasPrefix(pod.Name, addons.KubeProxy) && !isCloudController(pod)
	})
}

func where(pods []corev1.Pod, matches func(*corev1.Pod) bool) (found []corev1.Pod) {
	for i := range pods {
		pod := &pods[i]
		ended := pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
		if pod.DeletionTimestamp == nil && !ended && matches(pod) {
			found = append(found, *pod)
		}
	}
	return found
}

// worst prefers a Pod that fails on a Node, then one that starts, then one that runs. A second replica may well fit on no Node yet.
func worst(pods []corev1.Pod) *corev1.Pod {
	if len(pods) == 0 {
		return nil
	}
	rank := func(pod *corev1.Pod) int {
		switch {
		case pod.Spec.NodeName == "":
			return 3
		case conditions.PodReady(pod):
			return 2
		case addons.CauseOf(pod) == "":
			return 1
		}
		return 0
	}
	return new(slices.MinFunc(pods, func(a, b corev1.Pod) int { return cmp.Or(rank(&a)-rank(&b), cmp.Compare(a.Name, b.Name)) }))
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// Wait is a line of a message of Explain. Pod is empty if it names none.
type Wait struct {
	Part                        Part
	Node, Namespace, Pod, Cause string
}

var waitLine = regexp.MustCompile(
	`(?m)^Node (\S+) (` + string(CloudController) + `|` + string(Network) + `)[^:\n]*(?:: Pod ([-a-z0-9]+)/([-.a-z0-9]+): (.*))?`)

// WaitsIn returns the missing parts that a message names, in its order.
func WaitsIn(message string) (list []Wait) {
	for _, found := range waitLine.FindAllStringSubmatch(message, -1) {
		list = append(list, Wait{Part: Part(found[2]), Node: found[1], Namespace: found[3], Pod: found[4], Cause: strings.TrimSuffix(found[5], ";")})
	}
	return list
}
