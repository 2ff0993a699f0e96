// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// newMachineSet builds the MachineSet for the current template, with as many replicas as the rollout allows at first.
func newMachineSet(s state) *unstructured.Unstructured {
	hash := setHash(s)
	selector := s.Deployment.Spec.Selector.DeepCopy()
	selector.MatchLabels = labels.Merge(selector.MatchLabels, map[string]string{clusterv1.MachineDeploymentUniqueLabel: hash})
	template := machineTemplate(s.Snapshot, *selector)
	rollout := s.rollout
	rollout.New = len(rollout.MachineSets)
	rollout.MachineSets = append(slices.Clone(rollout.MachineSets), machines.MachineSetState{})
	replicas := int32(machines.NextRolloutStep(rollout).Replicas[rollout.New])
	annotations := labels.Merge(inheritedAnnotations(s.Deployment), setAnnotations(s, highestRevision(s.Sets)+1))
	annotations[clusterv1.DisableMachineCreateAnnotation] = "false"
	if after, due := machines.RolloutDue(s.Deployment, s.Now); due {
		annotations[machines.RolloutAfterAnnotation] = after.UTC().Format(time.RFC3339)
	}
	set := &clusterv1.MachineSet{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.Deployment.Namespace, Name: setName(s.Deployment.Name, hash),
			Labels:          setLabels(s.Snapshot, *selector),
			Annotations:     annotations,
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.Deployment, true)},
			Finalizers:      []string{clusterv1.MachineSetFinalizer},
		},
		Spec: clusterv1.MachineSetSpec{
			ClusterName: s.Deployment.Spec.ClusterName, Replicas: &replicas, Selector: *selector, Template: *template,
			MachineNaming: s.Deployment.Spec.MachineNaming,
			Deletion:      deletionOrder(s.Snapshot),
		},
	}
	return plan.Intent(setKind, set)
}

// setHash distinguishes the MachineSets of one MachineDeployment. It depends on the template and on spec.rollout.after, so
// that a repeated plan, or one from a stale cache, arrives at the same MachineSet. Whether Machines are outdated does not
// depend on it.
func setHash(s state) string {
	parts := []string{string(lifecycle.FirstUID(s.Deployment)), machines.TemplateKey(s.Deployment.Spec.Template)}
	if after, due := machines.RolloutDue(s.Deployment, s.Now); due {
		parts = append(parts, after.UTC().Format(time.RFC3339))
	}
	active := s.activeSets()
	// A MachineSet with that name exists if a user has changed its template.
	for attempt := 0; ; attempt++ {
		hash := machines.StableSuffix(parts...)
		if attempt > 0 {
			hash = machines.StableSuffix(append(parts, strconv.Itoa(attempt))...)
		}
		name := setName(s.Deployment.Name, hash)
		if !slices.ContainsFunc(active, func(set *machineSet) bool { return set.Name == name }) {
			return hash
		}
	}
}

// setName leaves room for the suffixes of the Machines.
func setName(deployment, hash string) string {
	if longest := machines.MaxNameLength - 2*(len(hash)+1); len(deployment) > longest {
		deployment = strings.TrimRight(deployment[:longest], "-.")
	}
	return deployment + "-" + hash
}

// machineTemplate returns the template of a MachineSet with the given selector. Its labels include the ones that the
// selector matches, because the server rejects a MachineSet that does not select its own Machines.
func machineTemplate(s Snapshot, selector metav1.LabelSelector) *clusterv1.MachineTemplateSpec {
	template := s.Deployment.Spec.Template.DeepCopy()
	template.Labels = setLabels(s, selector)
	// With a class, the template has the labels that Cluster API gives it. Machines get the MachineDeployment's name from the set's own labels.
	const label = clusterv1.MachineDeploymentNameLabel
	_, hasClass := s.Deployment.Labels[clusterv1.ClusterTopologyOwnedLabel]
	selectorMayNeedLabel := selector.MatchLabels[label] != "" || len(selector.MatchExpressions) > 0
	if hasClass && s.Deployment.Spec.Template.Labels[label] == "" && !selectorMayNeedLabel {
		delete(template.Labels, label)
	}
	return template
}

func setLabels(s Snapshot, selector metav1.LabelSelector) map[string]string {
	return labels.Merge(labels.Merge(s.Deployment.Spec.Template.Labels, map[string]string{
		clusterv1.ClusterNameLabel: s.Cluster.Name, clusterv1.MachineDeploymentNameLabel: machines.LabelValue(s.Deployment.Name),
	}), selector.MatchLabels)
}

// deletionOrder includes the default, because the server stores it in a MachineSet too; see plan.SyncFields.
func deletionOrder(s Snapshot) clusterv1.MachineSetDeletionSpec {
	return clusterv1.MachineSetDeletionSpec{Order: cmp.Or(s.Deployment.Spec.Deletion.Order, clusterv1.RandomMachineSetDeletionOrder)}
}

// updateInPlace updates the fields of a MachineSet that need no new Machines.
func updateInPlace(s state, set *machineSet) (plan.Patch, bool) {
	template, labels := machineTemplate(s.Snapshot, set.Spec.Selector), setLabels(s.Snapshot, set.Spec.Selector)
	if set.Spec.Template.Labels[clusterv1.MachineDeploymentNameLabel] != "" {
		template.Labels = labels // MachineSets of earlier versions keep that label
	}
	wanted := plan.Intent(setKind, &clusterv1.MachineSet{
		ObjectMeta: metav1.ObjectMeta{Labels: labels, Annotations: syncedAnnotations(s.Deployment, set.MachineSet)},
		Spec: clusterv1.MachineSetSpec{
			Template: *template, MachineNaming: s.Deployment.Spec.MachineNaming,
			Deletion: deletionOrder(s.Snapshot),
		},
	})
	fields := append([]string{"/metadata/labels", "/metadata/annotations", "/spec/deletion", "/spec/machineNaming", "/spec/template/metadata"},
		machines.InPlaceFields("/spec/template/spec")...)
	return plan.SyncFields(setKind, set.MachineSet, wanted, name, "the MachineDeployment requires it", fields...)
}

// setAnnotations returns the annotations that all MachineSets get. Without a revision that annotation is left out.
func setAnnotations(s state, revision int) map[string]string {
	annotations := map[string]string{
		clusterv1.DesiredReplicasAnnotation: strconv.Itoa(s.replicas), clusterv1.MaxReplicasAnnotation: strconv.Itoa(s.rollout.MaxMachines()),
	}
	if machines.ReplicasUnowned(s.Deployment) {
		annotations[machines.UnownedReplicasAnnotation] = "true"
	}
	if revision > 0 {
		annotations[clusterv1.RevisionAnnotation] = strconv.Itoa(revision)
	}
	return annotations
}

// newSetRevision is higher than the revisions of all other MachineSets, also after a rollback to an older one.
func newSetRevision(s state) int {
	if s.sharesRevision() {
		return max(highestRevision(s.Sets), 1)
	}
	others := slices.DeleteFunc(slices.Clone(s.Sets), func(set *clusterv1.MachineSet) bool { return set == s.newSet.MachineSet })
	if revision := revisionOf(s.newSet.MachineSet); revision > highestRevision(others) {
		return revision
	}
	return highestRevision(s.Sets) + 1
}

func highestRevision(sets []*clusterv1.MachineSet) int {
	highest := 0
	for _, set := range sets {
		highest = max(highest, revisionOf(set))
	}
	return highest
}

// revisionOf returns 0 for a MachineSet without a valid revision. The limit leaves room for the next revision.
func revisionOf(set *clusterv1.MachineSet) int {
	revision, err := strconv.Atoi(set.Annotations[clusterv1.RevisionAnnotation])
	if err != nil {
		return 0
	}
	return min(max(revision, 0), math.MaxInt32)
}

// sharesRevision is true while old Machines stay for long. The Nodes of earlier revisions are tainted, and the autoscaler removes no
// Node of a group that has some.
func (s state) sharesRevision() bool {
	differs := func(set *clusterv1.MachineSet) bool { return revisionOf(set) != revisionOf(s.Sets[0]) }
	return s.sideBySide || waitsForWindow(s) || s.Gate.Closed && !slices.ContainsFunc(s.Sets, differs)
}
