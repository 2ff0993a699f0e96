// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Deletion is an object that a GitOps tool prunes after it has applied the others.
type Deletion struct {
	// Object needs only its kind and its metadata.
	Object *unstructured.Unstructured
	// Refusal is the answer of an API server that refuses for another reason than the protection from deletion, which the forecast checks.
	Refusal string
}

// Namespace returns the namespace in which a deletion has its effects.
func (d Deletion) Namespace() string {
	if isKind(d.Object, namespaceGroupKind) {
		return d.Object.GetName()
	}
	return d.Object.GetNamespace()
}

// The reasons of pruned objects among the pending ones.
const deletionRefusedReason, inUseReason = "DeletionRefused", "InUse"

var (
	namespaceGroupKind = schema.GroupKind{Kind: "Namespace"}
	clusterGroupKind   = schema.GroupKind{Group: clusterGroup, Kind: clusterv1.ClusterKind}
	snapshotPolicyKind = etcdv1.GroupVersion.WithKind(etcdv1.EtcdSnapshotPolicyKind)
)

func isKind(object *unstructured.Unstructured, kind schema.GroupKind) bool {
	return object.GroupVersionKind().GroupKind() == kind
}

func objectName(object *unstructured.Unstructured) string {
	return displayName(object.GetKind(), client.ObjectKeyFromObject(object))
}

// prunedKinds returns the kinds that a copy needs for the deletions, for Clusters that may leave a policy, and for changed policies.
// Policies for snapshots use Secrets.
func (o ForecastOptions) prunedKinds() (kinds []schema.GroupKind) {
	if slices.ContainsFunc(o.DryRuns, func(run DryRunResult) bool {
		relabeled := run.Before != nil && isKind(run.After, clusterGroupKind) && !maps.Equal(run.Before.GetLabels(), run.After.GetLabels())
		return relabeled || isKind(run.After, snapshotPolicyKind.GroupKind()) || run.Before != nil && isKind(run.After, secretKind.GroupKind())
	}) {
		kinds = append(kinds, snapshotPolicyKind.GroupKind())
	}
	for _, deletion := range o.Deletions {
		kinds = append(kinds, deletion.Object.GroupVersionKind().GroupKind(), snapshotPolicyKind.GroupKind())
	}
	return kinds
}

// pruning has the deletions of a forecast.
type pruning struct {
	// objects are as they were before their deletion, and names has their display names. Both lack the refused ones.
	objects []*unstructured.Unstructured
	names   sets.Set[string]
	// clusters are the Clusters among them.
	clusters sets.Set[types.NamespacedName]
	// machines are all Machines before the deletions, by the UIDs of the objects that they are deleted with.
	machines map[types.UID][]*clusterv1.Machine

	changes          []Change
	losses, warnings []string
	blocked          []PendingObject
}

func (p *pruning) lose(format string, values ...any) {
	p.losses = append(p.losses, fmt.Sprintf(format, values...))
}

func (p *pruning) block(object *unstructured.Unstructured, reason, message string) {
	p.blocked = append(p.blocked, PendingObject{Object: objectName(object), Outcome: string(plan.Blocked), Reason: reason, Message: message})
}

// goesWithCluster reports whether an object is a pruned Cluster, or a part of one.
func (p *pruning) goesWithCluster(object *unstructured.Unstructured) bool {
	name, _, _ := unstructured.NestedString(object.Object, "spec", "clusterName")
	if isKind(object, clusterGroupKind) {
		name = object.GetName()
	}
	has := func(name string) bool {
		return p.clusters.Has(types.NamespacedName{Namespace: object.GetNamespace(), Name: name})
	}
	owners := object.GetOwnerReferences()
	return has(cmp.Or(name, object.GetLabels()[clusterv1.ClusterNameLabel])) || len(owners) > 0 &&
		!slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return owner.Kind != clusterv1.ClusterKind || !has(owner.Name) })
}

// prune deletes objects from the copy, after the applied ones have arrived there. It names the losses that need no simulation.
func (s *Simulator) prune(ctx context.Context, deletions []Deletion, earlier protection.Index) error {
	if len(deletions) == 0 {
		return nil
	}
	p := &s.pruned
	p.names, p.clusters, p.machines = sets.New[string](), sets.New[types.NamespacedName](), s.machinesByOwner()
	index := s.protectionIndex(earlier)
	for _, deletion := range deletions {
		object := cmp.Or(s.Store.Find(deletion.Object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(deletion.Object)), deletion.Object)
		refusal := cmp.Or(s.protectionOf(object), neededByProtected(index, object), deletion.Refusal)
		p.changes = append(p.changes, Change{Object: objectName(object), Deleted: refusal == "", Refused: refusal != ""})
		if refusal != "" {
			p.lose("%s is pruned, but the API refuses its deletion: %s", objectName(object), refusal)
			p.block(object, deletionRefusedReason, refusal)
			continue
		}
		for _, going := range s.withContent(object) {
			if !p.names.Has(objectName(going)) {
				p.objects, p.names = append(p.objects, going), p.names.Insert(objectName(going))
			}
			if isKind(going, clusterGroupKind) {
				p.clusters.Insert(client.ObjectKeyFromObject(going))
			}
		}
	}
	for _, object := range p.objects {
		s.addLossesOf(object)
	}
	for _, object := range p.objects {
		if err := s.Store.Delete(ctx, object); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("delete %s from the copy: %w", objectName(object), err)
		}
	}
	return nil
}

// withContent adds the objects in a Namespace. It leaves the ones with owners to these.
func (s *Simulator) withContent(object *unstructured.Unstructured) []*unstructured.Unstructured {
	all := []*unstructured.Unstructured{object}
	if !isKind(object, namespaceGroupKind) {
		return all
	}
	for _, kind := range s.Store.Kinds() {
		for _, inner := range s.Store.All(kind) {
			if inner.GetNamespace() == object.GetName() && len(inner.GetOwnerReferences()) == 0 {
				all = append(all, inner)
			}
		}
	}
	return all
}

// protectionOf explains why the policies of package protection refuse a deletion; empty if they allow it.
func (s *Simulator) protectionOf(object *unstructured.Unstructured) string {
	holder, cluster := object, object.GetLabels()[clusterv1.ClusterNameLabel]
	switch {
	case isKind(object, namespaceGroupKind):
		for _, inner := range s.Store.All(clusterGroupKind) {
			if inner.GetNamespace() == object.GetName() && protection.Protected(inner) {
				holder = inner
			}
		}
		if holder == object {
			return ""
		}
	case isKind(object, clusterGroupKind):
	case cluster == "":
		return ""
	case object.GetAnnotations()[clusterv1.DeletionProtectionAnnotation] == protection.Inherited: // the same commit may lift that
		holder = s.Store.Find(clusterGroupKind, types.NamespacedName{Namespace: object.GetNamespace(), Name: cluster})
	}
	if holder == nil || !protection.Protected(holder) {
		return ""
	}
	return fmt.Sprintf("%s is protected from deletion. To delete it, first remove its annotation %s.", objectName(holder), protection.Key(holder))
}

// machinesByOwner follows the controllers of each Machine up to its Cluster.
func (s *Simulator) machinesByOwner() map[types.UID][]*clusterv1.Machine {
	all := map[types.UID][]*clusterv1.Machine{}
	for _, machine := range s.machineObjects() {
		owners := sets.New(machine.UID)
		if cluster := s.Store.Find(clusterGroupKind, types.NamespacedName{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}); cluster != nil {
			owners.Insert(cluster.GetUID())
		}
		for queue := machine.OwnerReferences; len(queue) > 0; queue = queue[1:] {
			kind := schema.FromAPIVersionAndKind(queue[0].APIVersion, queue[0].Kind).GroupKind()
			if owner := s.Store.Find(kind, types.NamespacedName{Namespace: machine.Namespace, Name: queue[0].Name}); owner != nil && !owners.Has(owner.GetUID()) {
				owners, queue = owners.Insert(owner.GetUID()), slices.Concat(queue, owner.GetOwnerReferences())
			}
		}
		for uid := range owners {
			all[uid] = append(all[uid], machine)
		}
	}
	return all
}

// addLossesOf names the things that are deleted with an object.
func (s *Simulator) addLossesOf(object *unstructured.Unstructured) {
	p, name := &s.pruned, objectName(object)
	var names []string
	var local []volumes.Volume
	for _, machine := range p.machines[object.GetUID()] {
		names, local = append(names, machine.Name), append(local, volumes.RecordOf(machine).Volumes...)
	}
	machines := fmt.Sprintf("%d Machines (%s)", len(names), plan.JoinFirst(names, namesShown, ", "))
	if len(names) == 1 {
		machines = "its Machine " + names[0]
	}
	switch {
	case isKind(object, namespaceGroupKind):
		p.lose("%s is deleted with everything in it, including its Secrets and the objects that no file has.", name)
	case isKind(object, definitionKind):
		p.lose("%s is deleted with all objects of its kind, whose losses this plan does not show.", name)
	case isKind(object, clusterGroupKind) && len(names) == 0:
		p.lose("%s is deleted with all objects in it.", name)
	case isKind(object, clusterGroupKind):
		p.lose("%s is deleted with %s and all objects in it.", name, machines)
		if len(local) > 0 {
			p.lose("%s loses the data of its local volumes: %s.", name, volumes.Names(local))
		}
	case len(names) > 0 && !p.goesWithCluster(object):
		p.lose("%s is deleted with %s.", name, machines)
		if len(local) > 0 {
			p.lose("%s has local volumes, which are lost unless they move or hold their Machines: %s.", name, volumes.Names(local))
		}
	}
}

// finishDeletions is for a forecast of classes, in which no controller deletes machines. It returns the Clusters that remain.
func (s *Simulator) finishDeletions(clusters []types.NamespacedName) []types.NamespacedName {
	p := &s.pruned
	if len(p.objects) == 0 {
		return clusters
	}
	for _, object := range p.objects {
		if p.goesWithCluster(object) {
			continue
		}
		if message := volumes.Message(volumes.MoveData, volumes.OnlyPinned(p.machines[object.GetUID()])...); message != "" {
			p.warnings = append(p.warnings, "The deletion of "+objectName(object)+" would wait: "+message)
			p.block(object, volumes.AtRiskReason, message)
		}
	}
	for _, kind := range s.Store.Kinds() {
		for _, object := range slices.Clone(s.Store.All(kind)) {
			if p.goesWithCluster(object) {
				s.Store.Remove(object)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(clusters), p.clusters.Has)
}

// addDeletions runs after the controllers, which may have ended the use of a pruned object. Its losses come first.
func (s *Simulator) addDeletions(ctx context.Context, f *Forecast, source Source) error {
	p := &s.pruned
	if len(p.changes) == 0 {
		return nil
	}
	err := s.addUses(ctx, source)
	f.Changes, f.Losses, f.Warnings = append(f.Changes, p.changes...), append(p.losses, f.Losses...), append(f.Warnings, p.warnings...)
	// The controller of a class reports its use too.
	f.Pending = append(p.blocked, slices.DeleteFunc(f.Pending, func(other PendingObject) bool {
		return slices.ContainsFunc(p.blocked, func(own PendingObject) bool { return own.Object == other.Object })
	})...)
	return err
}
