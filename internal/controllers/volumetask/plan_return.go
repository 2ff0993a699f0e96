// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

func (s *state) orFreeze() string {
	if s.isBackup() {
		return ", or choose the consistency Freeze"
	}
	return ""
}

func successorOf(pod *corev1.Pod) *corev1.Pod {
	next := &corev1.Pod{Spec: pod.Spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: pod.Namespace, Name: pod.Name, Labels: pod.Labels, Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences,
	}}
	next.APIVersion = "v1"
	next.Kind = podKind.Kind
	next.Spec.NodeName = ""
	next.Spec.EphemeralContainers = nil
	return next
}

// returning returns the working Pods that the task would stop.
func (s *state) returning() []*corev1.Pod {
	return where(s.users, func(pod *corev1.Pod) bool {
		return serves(pod) && !isBatch(pod) && s.stopsPods() && s.isReady(pod.Spec.NodeName)
	})
}

// checkReturn refuses to stop a working Pod that would have no successor.
func (s *state) checkReturn() *plan.Decision {
	for _, pod := range s.returning() {
		if obstacle := s.obstacle(pod); obstacle != "" {
			return s.block("Pod %s could not start again, because %s; correct that%s", pod.Name, obstacle, s.orFreeze())
		}
	}
	return nil
}

func (s *state) obstacle(pod *corev1.Pod) string {
	for _, need := range needsOf(pod) {
		if slices.Contains(s.live.Absent, need) {
			return fmt.Sprintf("its %s %s does not exist", need.Kind, need.Name)
		}
	}
	for _, name := range volumes.ClaimNames(pod) {
		if claim := named(s.live.Claims, name); claim == nil || claim.DeletionTimestamp != nil {
			return "its claim " + name + " is deleted"
		}
	}
	for _, quota := range s.live.Quotas {
		for _, name := range slices.Sorted(maps.Keys(quota.Status.Hard)) {
			used, coversAll := quota.Status.Used[name], len(quota.Spec.Scopes) == 0 && quota.Spec.ScopeSelector == nil
			if limitsPods(name) && coversAll && used.Cmp(quota.Status.Hard[name]) > 0 {
				return fmt.Sprintf("its namespace exceeds the %s of ResourceQuota %s", name, quota.Name)
			}
		}
	}
	if metav1.GetControllerOfNoCopy(pod) != nil && slices.ContainsFunc(pod.ManagedFields, createsOnNode) {
		return "its template has a nodeName, so it would not wait for the volume"
	}
	if s.isBackup() {
		return s.closedSource(pod)
	}
	return ""
}

// createsOnNode is true for the fields of a client that has created a Pod with its Node.
func createsOnNode(entry metav1.ManagedFieldsEntry) bool {
	return entry.FieldsV1 != nil && bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:nodeName"`)) &&
		bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:ownerReferences"`))
}

func limitsPods(name corev1.ResourceName) bool {
	return slices.Contains([]corev1.ResourceName{
		corev1.ResourcePods, "count/pods", corev1.ResourceCPU, corev1.ResourceMemory,
		corev1.ResourceRequestsCPU, corev1.ResourceRequestsMemory, corev1.ResourceLimitsCPU, corev1.ResourceLimitsMemory,
	}, name)
}

// closedSource explains why the scheduler would not put a Pod on its present Node again; empty if it would.
func (s *state) closedSource(pod *corev1.Pod) string {
	node := named(s.live.Nodes, pod.Spec.NodeName)
	if node == nil {
		return ""
	}
	// A move lifts the cordon while its Pods are stopped.
	open := *node
	open.Spec.Taints = slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(taint corev1.Taint) bool { return taint.Key == corev1.TaintNodeUnschedulable })
	switch matches, _ := nodeaffinity.GetRequiredNodeAffinity(pod).Match(node); {
	case node.Spec.Unschedulable && (s.isBackup() || s.isOutOfService()):
		return "Node " + node.Name + " is cordoned"
	case untolerated(&open, pod) != "":
		return fmt.Sprintf("Node %s has the taint %s", node.Name, untolerated(&open, pod))
	case !matches || !s.meetsAffinities(node, pod):
		return "Node " + node.Name + " no longer matches its selector or its affinities"
	}
	return ""
}

// oneWayWarning is for a move off a Node that a user has closed to the Pods on purpose.
func (s *state) oneWayWarning() string {
	for _, pod := range s.returning() {
		if cause := s.closedSource(pod); cause != "" {
			return fmt.Sprintf("if the task fails, Pod %s cannot return while %s", pod.Name, cause)
		}
	}
	return ""
}

// Need is an object without which a Pod does not start.
type Need struct{ Kind, Name string }

func needsOf(pod *corev1.Pod) (needs []Need) {
	add := func(kind, name string, optional *bool) {
		if need := (Need{kind, name}); name != "" && !ptr.Deref(optional, false) && !slices.Contains(needs, need) {
			needs = append(needs, need)
		}
	}
	add(accountKind.Kind, pod.Spec.ServiceAccountName, nil)
	for _, volume := range pod.Spec.Volumes {
		config, secret := ptr.Deref(volume.ConfigMap, corev1.ConfigMapVolumeSource{}), ptr.Deref(volume.Secret, corev1.SecretVolumeSource{})
		add(configKind.Kind, config.Name, config.Optional)
		add(secretKind.Kind, secret.SecretName, secret.Optional)
		for _, source := range ptr.Deref(volume.Projected, corev1.ProjectedVolumeSource{}).Sources {
			config, secret := ptr.Deref(source.ConfigMap, corev1.ConfigMapProjection{}), ptr.Deref(source.Secret, corev1.SecretProjection{})
			add(configKind.Kind, config.Name, config.Optional)
			add(secretKind.Kind, secret.Name, secret.Optional)
		}
	}
	for _, container := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		for _, source := range container.EnvFrom {
			config, secret := ptr.Deref(source.ConfigMapRef, corev1.ConfigMapEnvSource{}), ptr.Deref(source.SecretRef, corev1.SecretEnvSource{})
			add(configKind.Kind, config.Name, config.Optional)
			add(secretKind.Kind, secret.Name, secret.Optional)
		}
		for _, variable := range container.Env {
			source := ptr.Deref(variable.ValueFrom, corev1.EnvVarSource{})
			config, secret := ptr.Deref(source.ConfigMapKeyRef, corev1.ConfigMapKeySelector{}), ptr.Deref(source.SecretKeyRef, corev1.SecretKeySelector{})
			add(configKind.Kind, config.Name, config.Optional)
			add(secretKind.Kind, secret.Name, secret.Optional)
		}
	}
	return needs
}
