// SPDX-License-Identifier: Apache-2.0

// Package addons has the rules for Slipway's Pod network, kube-proxy, CoreDNS and the optional add-ons in a workload cluster: which are
// selected, when they are ready, why they are not, and which nodes have their images.
package addons

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// The names of the DaemonSets and the Deployment in kube-system.
const (
	Network   = "slipway-network"
	KubeProxy = "kube-proxy"
	CoreDNS   = "coredns"
)

// Names has each add-on after the add-ons that it needs.
var Names = []string{Network, KubeProxy, CoreDNS}

// Workload is the place of a DaemonSet or Deployment.
type Workload struct {
	// Of is the add-on that writes it; empty for kubeadm's.
	Of, Namespace, Name string
	DaemonSet           bool
}

// MetricsServer is the Deployment behind MetricsAPI, and its Service.
const MetricsServer = "slipway-metrics-server"

// Workloads begins with Names.
var Workloads = []Workload{
	{Policies, "kube-system", Network, true},
	{"", "kube-system", KubeProxy, true},
	{"", "kube-system", CoreDNS, false},
	{Storage, "slipway-storage", "slipway-local-path", false},
	{LoadBalancer, "slipway-load-balancer", "slipway-metallb-controller", false},
	{LoadBalancer, "slipway-load-balancer", "slipway-metallb-speaker", true},
	{LoadBalancer, "slipway-load-balancer", NodeBalancer, false},
	{Metrics, "kube-system", MetricsServer, false},
}

// WorkloadOf returns the owner of a Pod, or only the namespace kube-system.
func WorkloadOf(pod string) Workload {
	for _, workload := range Workloads {
		if strings.HasPrefix(pod, workload.Name) {
			return workload
		}
	}
	return Workload{Namespace: "kube-system"}
}

// RunsPods is false for a machine without a provider ID, and for one in memory.
func RunsPods(providerID string) bool {
	return providerID != "" && !strings.HasPrefix(providerID, "in-memory://")
}

// View is the state of a cluster's add-ons. Its size does not depend on that of the cluster.
type View struct {
	// Read is false until the first result on a connection.
	Read bool
	// Err is the error of repeated reads. Forbidden means that more attempts will not help.
	Err       string
	Forbidden bool
	// Addons are in the order of Workloads, without the missing ones.
	Addons []Addon
	// DNSServed is true if DNSService has a ready endpoint. Otherwise DNSAbsence is its fault, if it has one.
	DNSServed  bool
	DNSAbsence Absence
	// NetworkDeleted is true if the Pod network has a ServiceAccount and no DaemonSet.
	NetworkDeleted bool
}

// Addon is a DaemonSet or Deployment.
type Addon struct {
	// Image is that of the container with the add-on's name.
	Name, Image    string
	Desired, Ready int32
	// Outdated is true until all Pods have the latest template.
	Outdated bool
	// Labelled is true if it has Label.
	Labelled bool
	// Absence is set if it wants no Pod.
	Absence Absence
	// Trouble is the best explanation of an add-on that is not complete.
	Trouble Trouble
}

// Trouble is a Pod that is not ready, or has no name because it could not be created.
type Trouble struct {
	Pod, Node string
	// Cause is empty for a Pod that only takes its time, as for a slow download.
	Cause string
	// Fault is the type of the cause. Obstacle is as in foreign.AgentReport.
	Fault    Fault
	Obstacle string
	Since    time.Time
	// NodeSilent is true if the kubelet does not report.
	NodeSilent bool
}

// Complete reports whether all Pods are ready and current.
func (a Addon) Complete() bool { return !a.Outdated && a.Ready >= a.Desired }

// OfDaemonSet does not expect a rollout that is left to the user.
func OfDaemonSet(set *appsv1.DaemonSet) Addon {
	status, rolls := set.Status, set.Spec.UpdateStrategy.Type != appsv1.OnDeleteDaemonSetStrategyType
	addon := Addon{
		Name: set.Name, Image: imageOf(set.Spec.Template, set.Name), Desired: status.DesiredNumberScheduled, Ready: status.NumberReady,
		Outdated: status.ObservedGeneration < set.Generation || rolls && status.UpdatedNumberScheduled < status.DesiredNumberScheduled,
		Labelled: set.Labels[Label] != "",
	}
	if addon.Desired == 0 && !addon.Outdated && set.Generation > 1 { // the first template only waits for a Node
		addon.Absence = OnNoNode
	}
	return addon
}

// OfDeployment is like OfDaemonSet.
func OfDeployment(deployment *appsv1.Deployment) Addon {
	status := deployment.Status
	addon := Addon{
		Name: deployment.Name, Image: imageOf(deployment.Spec.Template, deployment.Name),
		Desired: ptr.Deref(deployment.Spec.Replicas, 1), Ready: status.ReadyReplicas,
		Outdated: status.ObservedGeneration < deployment.Generation || !deployment.Spec.Paused && status.UpdatedReplicas < status.Replicas,
		Labelled: deployment.Labels[Label] != "",
	}
	if addon.Desired == 0 {
		addon.Absence = ScaledToZero
	}
	for _, condition := range status.Conditions {
		if condition.Type == appsv1.DeploymentReplicaFailure && condition.Status == corev1.ConditionTrue {
			addon.Trouble = Trouble{Cause: Excerpt(condition.Message), Since: condition.LastTransitionTime.Time}
		}
	}
	return addon
}

func imageOf(template corev1.PodTemplateSpec, name string) string {
	for _, container := range template.Spec.Containers {
		if container.Name == name {
			return container.Image
		}
	}
	return ""
}

// Worst returns the Pod that has not been ready for the longest time, if possible one with a cause on a Node that reports. findNode
// returns nil for a deleted Node, whose Pods remain for a minute.
func Worst(pods []corev1.Pod, findNode func(string) *corev1.Node) (worst Trouble) {
	for i := range pods {
		pod := &pods[i]
		ready := podCondition(pod, corev1.PodReady)
		serving := ready.Status == corev1.ConditionTrue && pod.DeletionTimestamp == nil
		ended := pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
		if serving || ended {
			continue
		}
		found := Trouble{Pod: pod.Name, Node: pod.Spec.NodeName}
		found.Fault, found.Cause = CauseOf(pod)
		found.Since = latest(ready.LastTransitionTime.Time, podCondition(pod, corev1.PodScheduled).LastTransitionTime.Time)
		for _, container := range pod.Status.ContainerStatuses {
			if running := container.State.Running; running != nil && container.RestartCount == 0 {
				found.Since = latest(found.Since, running.StartedAt.Time) // after the download
			}
		}
		if found.Node != "" {
			node := findNode(found.Node)
			if node == nil {
				continue
			}
			for _, condition := range node.Status.Conditions {
				if condition.Type == corev1.NodeReady {
					found.NodeSilent, found.Since = condition.Status == corev1.ConditionUnknown, latest(found.Since, condition.LastTransitionTime.Time)
				}
			}
		}
		found.NodeSilent = found.NodeSilent || ready.Reason == "NodeUnreachable" // the control planes notice that before Kubernetes does
		if worst.Pod == "" || cmp.Or(found.rank()-worst.rank(), found.Since.Compare(worst.Since), cmp.Compare(found.Pod, worst.Pod)) < 0 {
			worst = found
		}
	}
	return worst
}

func (t Trouble) rank() int {
	switch {
	case t.NodeSilent:
		return 2
	case t.Cause == "":
		return 1
	}
	return 0
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

func podCondition(pod *corev1.Pod, conditionType corev1.PodConditionType) corev1.PodCondition {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == conditionType {
			return condition
		}
	}
	return corev1.PodCondition{}
}

var containerID = regexp.MustCompile(` ?"?[0-9a-f]{64}"`)

// Excerpt makes a text of the workload cluster one short line, without the IDs that differ in each attempt.
func Excerpt(text string) string {
	return fmt.Sprintf("%.400s", strings.Join(strings.Fields(containerID.ReplaceAllString(strings.ToValidUTF8(text, "?"), "")), " "))
}
