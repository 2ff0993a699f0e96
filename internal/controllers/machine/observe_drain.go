// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Drain is the input for draining a Node.
type Drain struct {
	// Pods are all Pods on the Node.
	Pods []corev1.Pod
	// Rules are the MachineDrainRules in the Machine's namespace.
	Rules []clusterv1.MachineDrainRule
	// Namespaces maps the workload cluster's namespaces to their labels. It is read only if a rule selects
	// namespaces.
	Namespaces map[string]map[string]string
	// Budgets are the workload cluster's PodDisruptionBudgets. They are read only if there are Pods to evict.
	Budgets []policyv1.PodDisruptionBudget
	// DNS are the Pods of DNS on all Nodes. They are read only if one that serves is on this Node.
	DNS []corev1.Pod
	// Around is read only if the Node returns, and a budget allows fewer evictions than the drain needs.
	Around drains.Around `json:",omitzero"`
}

// Volumes are the volumes of a Node.
type Volumes struct {
	// Attached has the names of the PersistentVolumes with a VolumeAttachment to the Node.
	Attached []string
	// Ignored are the volumes of Pods that stay on the Node.
	Ignored []IgnoredVolume
}

// IgnoredVolume is the PersistentVolume of a Pod that stays on the Node.
type IgnoredVolume struct {
	Name string
	// AttachedName is the name in the Node's status.volumesAttached; empty if unknown.
	AttachedName string
}

// observeDrain reads the input for draining the Node, or after that for detaching its volumes.
func observeDrain(ctx context.Context, reader engine.Reader, s *Snapshot) {
	node := s.Node.Value
	derived := newState(*s)
	_, hooksDone := waitForPreDrainHooks(derived)
	paused, _ := lifecycle.Paused(s.Cluster, s.Machine)
	hasNodeToDrain := s.Node.OK() && node != nil && derived.needsNodeCleanup
	awaitsHooks := derived.deleting && !hooksDone
	if paused || derived.awaitsRestore || !hasNodeToDrain || awaitsHooks {
		return
	}
	draining, detaching := !derived.drain.over, !derived.detach.over && !nodeUnreachable(node)
	if draining && derived.deleting && !node.Spec.Unschedulable || !draining && !detaching {
		return
	}
	workload, err := reader.Workloads().Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		s.Drain = plan.Unknown[*Drain](err, reader.Now())
		return
	}
	if err := readDrain(ctx, reader, workload, s, draining); err != nil {
		s.Drain = plan.Unknown[*Drain](err, reader.Now())
		return
	}
	if _, drained := drainNode(newState(*s)); !detaching || !drained {
		return
	}
	volumes, err := readVolumes(ctx, workload, *s)
	if err != nil {
		s.Volumes = plan.Unknown[*Volumes](err, reader.Now())
		return
	}
	s.Volumes = plan.KnownValue(volumes, reader.Now())
}

// observeDaemonPods ignores errors, because Kubernetes deletes these Pods too.
func observeDaemonPods(ctx context.Context, reader engine.Reader, s *Snapshot) {
	node, derived := s.Node.Value, newState(*s)
	hasNodeToDelete := s.Node.OK() && node != nil && node.DeletionTimestamp == nil && derived.needsNodeCleanup
	if !hasNodeToDelete || derived.hostMayExist {
		return
	}
	pods := &corev1.PodList{}
	workload, err := reader.Workloads().Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil || workload.List(ctx, pods, client.MatchingFields{"spec.nodeName": node.Name}) != nil {
		return
	}
	for i := range pods.Items {
		if pod := &pods.Items[i]; isDaemonSetPod(pod) {
			s.DaemonPods = append(s.DaemonPods, metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID})
		}
	}
}

func readDrain(ctx context.Context, reader engine.Reader, workload client.Reader, s *Snapshot, draining bool) error {
	observed := &Drain{}
	pods := &corev1.PodList{}
	if err := workload.List(ctx, pods, client.MatchingFields{"spec.nodeName": s.Node.Value.Name}); err != nil {
		return fmt.Errorf("list the Pods on Node %s: %w", s.Node.Value.Name, err)
	}
	for i := range pods.Items {
		pods.Items[i].ManagedFields = nil
	}
	observed.Pods = pods.Items
	if slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool { return addons.ServesDNS(&pod) }) {
		dns := &corev1.PodList{}
		if err := workload.List(ctx, dns, client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels(addons.DNSPods)); err != nil {
			return fmt.Errorf("list the Pods of DNS: %w", err)
		}
		observed.DNS = dns.Items
	}
	rules := &clusterv1.MachineDrainRuleList{}
	if err := reader.List(ctx, rules, client.InNamespace(s.Machine.Namespace)); err != nil {
		return fmt.Errorf("list MachineDrainRules: %w", err)
	}
	observed.Rules = rules.Items
	if len(observed.Pods) > 0 && needsNamespaceLabels(observed.Rules) {
		namespaces := &metav1.PartialObjectMetadataList{}
		namespaces.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("NamespaceList"))
		if err := workload.List(ctx, namespaces); err != nil {
			return fmt.Errorf("list the namespaces of Cluster %s: %w", s.Cluster.Name, err)
		}
		observed.Namespaces = make(map[string]map[string]string, len(namespaces.Items))
		for _, namespace := range namespaces.Items {
			observed.Namespaces[namespace.Name] = namespace.Labels
		}
	}
	s.Drain = plan.KnownValue(observed, reader.Now())
	if !draining {
		return nil
	}
	return readBudgets(ctx, reader, workload, s)
}

// readBudgets leaves an invalid rule to the plan.
func readBudgets(ctx context.Context, reader, workload client.Reader, s *Snapshot) (err error) {
	derived := newState(*s)
	pods, invalid := classifyPods(derived)
	looksAhead := !derived.deleting && len(pods.nextBatches) > 0
	if invalid == nil && (len(pods.evict) > 0 || looksAhead) {
		budgets := &policyv1.PodDisruptionBudgetList{}
		if err := workload.List(ctx, budgets); err != nil {
			return fmt.Errorf("list the PodDisruptionBudgets of Cluster %s: %w", s.Cluster.Name, err)
		}
		s.Drain.Value.Budgets = budgets.Items
	}
	if invalid == nil && !derived.deleting && (derived.blocked || len(newOutlook(derived, pods).obstacles) > 0) {
		s.Drain.Value.Around, err = readAround(ctx, reader, workload, s)
	}
	return err
}

// readVolumes reads the volumes of Pods that stay only if any volume is attached.
func readVolumes(ctx context.Context, workload client.Reader, s Snapshot) (*Volumes, error) {
	observed := &Volumes{}
	list := &storagev1.VolumeAttachmentList{}
	if err := workload.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list the VolumeAttachments of Cluster %s: %w", s.Cluster.Name, err)
	}
	for _, attachment := range list.Items {
		if name := attachment.Spec.Source.PersistentVolumeName; attachment.Spec.NodeName == s.Node.Value.Name && name != nil {
			observed.Attached = append(observed.Attached, *name)
		}
	}
	pods, err := classifyPods(newState(s))
	if err != nil || len(attachedVolumes(s.Node.Value, observed)) == 0 {
		return observed, err
	}
	for _, pod := range pods.skipped {
		if podTerminal(pod) {
			continue
		}
		for _, claim := range volumes.ClaimNames(pod) {
			volume, err := volumeOfClaim(ctx, workload, client.ObjectKey{Namespace: pod.Namespace, Name: claim})
			if err != nil {
				return nil, err
			}
			if volume != nil {
				observed.Ignored = append(observed.Ignored, *volume)
			}
		}
	}
	return observed, nil
}

// volumeOfClaim returns nil if the claim has no volume.
func volumeOfClaim(ctx context.Context, workload client.Reader, claim client.ObjectKey) (*IgnoredVolume, error) {
	read := &corev1.PersistentVolumeClaim{}
	if err := workload.Get(ctx, claim, read); err != nil {
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		return nil, fmt.Errorf("read PersistentVolumeClaim %s: %w", claim, err)
	}
	if read.Spec.VolumeName == "" {
		return nil, nil
	}
	kept := &IgnoredVolume{Name: read.Spec.VolumeName}
	volume := &corev1.PersistentVolume{}
	err := workload.Get(ctx, client.ObjectKey{Name: kept.Name}, volume)
	switch {
	case err == nil && volume.Spec.CSI != nil:
		kept.AttachedName = "kubernetes.io/csi/" + volume.Spec.CSI.Driver + "^" + volume.Spec.CSI.VolumeHandle
	case err != nil && !apierrors.IsNotFound(err):
		return nil, fmt.Errorf("read PersistentVolume %s: %w", kept.Name, err)
	}
	return kept, nil
}
