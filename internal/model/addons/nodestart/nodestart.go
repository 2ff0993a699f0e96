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
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/system/foreign"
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

// Part is a missing program, and the name of the Machine's fact about it. That has the program's Pod, and the Fault of the Pod as its reason.
type Part = facts.Name

const (
	CloudController Part = "AwaitsCloudController"
	Network         Part = "AwaitsPodNetwork"
)

// NetworkFirst is a fact of a Machine whose Node gets its provider ID only after its Pod network.
const NetworkFirst facts.Name = "PodNetworkFirst"

// LacksCloudController reports whether no cloud controller has initialized a Node. It is false for a kubelet that has stopped reporting.
func LacksCloudController(node *corev1.Node) bool {
	return readyOf(node).Status != corev1.ConditionUnknown && slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == Taint })
}

// LacksNetwork reports whether the container runtime of a Node has no Pod network.
func LacksNetwork(node *corev1.Node) bool {
	ready := readyOf(node)
	return ready.Status == corev1.ConditionFalse && foreign.NetworkPluginMissing(ready.Message)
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

// Explain returns a message with its facts, and a reason if the wait will not end without a user. The cloud controller is first, because most
// Pod networks need the addresses that it gives to Nodes.
func (s *Start) Explain(now time.Time) (reason, message string, stated []metav1.Condition) {
	var parts []string
	needsNetwork := true // until the taint is gone, the Pods of a network may not be created
	follower := s.followingCloudController()
	if LacksCloudController(s.Node) && follower == "" {
		pod := worst(cloudControllers(s.CloudPods))
		fault, detail, stuck := s.judge(pod, now)
		switch {
		case pod == nil && s.PodsRead:
			detail = ": the cluster has no Pod of one"
		case pod != nil && conditions.PodReady(pod):
			fault, detail = Ineffective, describe(pod, "it runs, but has not initialized the Node")
		}
		stated = append(stated, fact(CloudController, pod, fault))
		parts = append(parts, fmt.Sprintf("Node %s waits for a cloud controller, and keeps the taint %s until then%s", s.Node.Name, Taint, detail))
		needsNetwork = pod != nil && !pod.Spec.HostNetwork
		if stuck {
			reason = NoCloudControllerReason
		}
	}
	if LacksNetwork(s.Node) {
		pod := worst(networkAgents(s.NodePods))
		fault, detail, stuck := s.judge(pod, now)
		parts = append(parts, fmt.Sprintf("Node %s waits for a Pod network%s%s", s.Node.Name, follower, detail))
		stated = append(stated, fact(Network, pod, fault))
		if follower != "" {
			stated = append(stated, NetworkFirst.Condition(facts.Subject{}, ""))
		}
		if stuck && needsNetwork {
			reason = cmp.Or(reason, NoNetworkReason)
		}
	}
	return reason, strings.Join(parts, Separator), stated
}

// fact omits a Pod without a fault, as the message does.
func fact(part Part, pod *corev1.Pod, fault addons.Fault) metav1.Condition {
	if fault == "" {
		return part.Condition(facts.Subject{}, "")
	}
	return part.Condition(facts.Subject{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name}, string(fault))
}

// followingCloudController names a DaemonSet that does not tolerate a Node without a network, as that of AWS; it is empty without one.
func (s *Start) followingCloudController() string {
	if !LacksCloudController(s.Node) || !LacksNetwork(s.Node) || len(cloudControllers(s.CloudPods)) > 0 {
		return ""
	}
	for _, set := range s.DaemonSets {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: set.Name}, Spec: set.Spec.Template.Spec}
		if isCloudController(pod) && tolerates(pod, Taint) && !tolerates(pod, corev1.TaintNodeNotReady) {
			return fmt.Sprintf(", and DaemonSet %s/%s starts the cloud controller only then", set.Namespace, set.Name)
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
func (s *Start) judge(pod *corev1.Pod, now time.Time) (_ addons.Fault, detail string, stuck bool) {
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
		return "", "", stuck
	}
	if fault, cause := addons.CauseOf(pod); cause != "" {
		return cmp.Or(fault, Failing), describe(pod, cause), stuck
	}
	return Starting, describe(pod, "it is starting"), false
}

// The faults of a Pod for which addons.CauseOf has none.
const (
	Starting addons.Fault = "Starting"
	// Ineffective: a cloud controller runs, and has not initialized the Node.
	Ineffective addons.Fault = "Ineffective"
	Failing     addons.Fault = "Failing"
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
		switch _, cause := addons.CauseOf(pod); {
		case pod.Spec.NodeName == "":
			return 3
		case conditions.PodReady(pod):
			return 2
		case cause == "":
			return 1
		}
		return 0
	}
	return new(slices.MinFunc(pods, func(a, b corev1.Pod) int { return cmp.Or(rank(&a)-rank(&b), cmp.Compare(a.Name, b.Name)) }))
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// Wait is a line of a message of Explain. Pod and Fault are empty if it names no Pod.
type Wait struct {
	Part           Part
	Namespace, Pod string
	Fault          addons.Fault
}

// WaitsIn returns the missing parts in the conditions of a Machine, in the order of the message.
func WaitsIn(conditions []metav1.Condition) (list []Wait) {
	for _, part := range []Part{CloudController, Network} {
		switch found, stated := part.First(conditions); {
		case found.Subject.Name != "":
			list = append(list, Wait{part, found.Subject.Namespace, found.Subject.Name, addons.Fault(found.Reason)})
		case stated:
			list = append(list, Wait{Part: part})
		}
	}
	return list
}

// FactsIn returns the facts of Explain among the conditions of a Machine.
func FactsIn(conditions []metav1.Condition) []metav1.Condition {
	return facts.Among(conditions, CloudController, Network, NetworkFirst)
}
