// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// demand is the reason why a restore looks at an object.
type demand int

const (
	// asNeeded objects are never overwritten, because other clusters may use them.
	asNeeded demand = iota
	asMember
	// byName makes an error of each obstacle.
	byName
)

// add decides about one object, and about the lost ones that it needs.
func (r *Restoration) add(ctx context.Context, o *object, why demand) error {
	if r.seen[o] && why != byName {
		return nil
	}
	r.seen[o] = true
	r.Changes = slices.DeleteFunc(r.Changes, func(earlier Change) bool { return earlier.saved == o })
	change := Change{Object: refTo(o).String(), saved: o, wanted: r.withoutRequests(o), current: r.m.target.byKey[keyOf(o)]}
	var err error
	if cluster := r.clusterOfKey(o); cluster != nil {
		err = r.decideKey(ctx, &change, *cluster, why)
	} else {
		err = r.decide(&change, why)
	}
	switch {
	case err != nil:
		return err
	case why == byName && change.Action == Omit:
		return fmt.Errorf("%s cannot return: %s", change.Object, change.Note)
	case why == byName && change.Action == Keep:
		return fmt.Errorf("%s exists: %s", change.Object, change.Note)
	case change.Action != "":
		r.Changes = append(r.Changes, change)
	}
	if change.Action != Create && change.Action != Overwrite && !r.isOwnCopy(o) {
		return nil
	}
	needed := r.m.source.referred[o]
	if r.m.source.unitOf[o] == nil { // such as the revisions of a class
		needed = slices.Concat(needed, slices.DeleteFunc(slices.Clone(r.m.source.dependents[o]), func(d *object) bool { return !isData(d) }))
	}
	for _, other := range needed {
		// A member has its own turn, with its own demand.
		if u := r.m.source.unitOf[other]; u == nil || isData(other) && why == byName {
			if err := r.add(ctx, other, asNeeded); err != nil {
				return err
			}
		}
	}
	return nil
}

// decide leaves the Action empty for an object that needs no line in the plan.
func (r *Restoration) decide(change *Change, why demand) error {
	o, current, u := change.saved, change.current, r.m.source.unitOf[change.saved]
	if why == byName && u != nil && is(u.root, clusterKind) && !r.whole[u] {
		if err := r.checkClusterOf(o, u.root); err != nil {
			return err
		}
	}
	obstacle := r.obstacle(o, why)
	switch {
	case current == nil && obstacle == "":
		change.Action, change.Note = Create, r.effectOnOthers(o)
	case current == nil && (why == byName || u == nil || r.whole[u] || is(o, volumetasks.TaskKind)):
		change.Action, change.Note = Omit, obstacle
	case current == nil:
	case current.GetDeletionTimestamp() != nil:
		return r.decideDeleted(change, why)
	case is(o, hostKind) && r.whole[u] && text(o.Object, "spec", "claim", "id") != text(current.Object, "spec", "claim", "id"):
		change.Action, change.Note = Keep, "it has lost this cluster's machine since"
		r.Warnings = append(r.Warnings, change.Object+" has lost the machine of the backup")
	case r.isOwnCopy(o) || isKept(o) || sameContent(o, current):
	case why != byName && (obstacle != "" || isSettledByControllers(r.m.source, o)):
	case obstacle != "":
		change.Action, change.Note = Keep, obstacle
	case isSettledByControllers(r.m.source, o):
		change.Action, change.Note = Keep, "the controllers keep it up to date"
	case why == asNeeded:
		change.Action, change.Note = Keep, "it differs from the backup, and other clusters may use it"
	case !r.options.Overwrite:
		change.Action, change.Note = Keep, differs
	default:
		change.Action, change.Note = Overwrite, r.effectOnOthers(o)
	}
	return nil
}

const differs = "it differs from the backup; --overwrite replaces it"

func (r *Restoration) checkClusterOf(o, root *object) error {
	switch current := r.m.target.byKey[keyOf(root)]; {
	case current != nil:
		return checkSameCluster(root, current)
	case isData(o) || is(o, hostKind):
		return nil
	}
	return fmt.Errorf("%s belongs to %s, which does not exist; restore that with --cluster %s", refTo(o), refTo(root), root.GetName())
}

// decideDeleted can save a control plane, which keeps its Machines for a while, and an infrastructure cluster.
func (r *Restoration) decideDeleted(change *Change, why demand) error {
	u, isCluster := r.m.source.unitOf[change.saved], func(o *object) bool { return is(o, clusterKind) }
	switch ofCluster := slices.ContainsFunc(r.m.target.referrers[change.current], isCluster) && u != nil && !isData(change.saved); {
	case ofCluster && r.options.Overwrite:
		change.Action, change.Note = Recreate, "it is being deleted; a copy of its present state takes over its dependents"
		change.wanted = change.current.DeepCopy()
		change.wanted.SetFinalizers(slices.DeleteFunc(change.current.GetFinalizers(), func(name string) bool {
			return name == metav1.FinalizerDeleteDependents || name == metav1.FinalizerOrphanDependents
		}))
	case ofCluster:
		change.Action, change.Note = Keep, "it is being deleted; --overwrite stops that"
	case why != asMember || r.whole[u]:
		return fmt.Errorf("%s is being deleted; repeat the command when it is gone", change.Object)
	}
	return nil
}

// obstacle explains why an object must not return; empty if it may.
func (r *Restoration) obstacle(o *object, why demand) string {
	g, u := r.m.source, r.m.source.unitOf[o]
	sameHost := func(other *object) bool { return keyOf(other) != keyOf(o) && isSameHost(o, other) }
	switch {
	case is(o, volumetasks.TaskKind) || g.hasAncestor(o, func(owner *object) bool { return is(owner, volumetasks.TaskKind) }):
		return "a task would run again; request a new one if you need it"
	case is(o, secretKind) && text(o.Object, "type") == restore.KeySecretType:
		return "it has the key for one restore of etcd, and the next one passes its own"
	case g.hasAncestor(o, func(owner *object) bool { return owner.GetDeletionTimestamp() != nil }), o.GetDeletionTimestamp() != nil:
		return "it was being deleted at the time of the backup"
	case is(o, hostKind) && slices.ContainsFunc(r.m.target.hosts, sameHost):
		return "another Host has its address now"
	case why != byName && selectsClusters(o) && r.m.target.byKey[keyOf(o)] == nil && len(r.selected(o)) > 0:
		return fmt.Sprintf("it would apply to %s; restore it with --object %s/%s", strings.Join(r.selected(o), ", "), strings.ToLower(o.GetKind()), o.GetName())
	case r.whole[u] && (isOfMachine(o) || g.hasAncestor(o, isOfMachine)) && r.hasSurvivors(u):
		return "the cluster still has Machines, which may have replaced it"
	case r.whole[u] || u == nil:
		return ""
	case is(o, hostKind) && why != byName:
		return "it has left the cluster"
	case isOfMachine(o) || g.hasAncestor(o, isOfMachine) && !r.isConfigOfMachine(o):
		return "machines return only with a Cluster that is gone, because others may have replaced them"
	case (isOfTopology(o) || metav1.GetControllerOf(o) != nil || o.GetKind() == "ClusterResourceSetBinding") && len(r.referrersInTarget(o)) == 0:
		return "the controllers create it again, or have replaced it"
	case isTemplate(o) && why == asMember && len(r.referrersInTarget(o)) == 0 && !slices.ContainsFunc(g.referrers[o], r.returns):
		return "nothing uses it any more"
	}
	return ""
}

// hasSurvivors reports whether Machines have outlived their Cluster, as after a deletion that orphans its dependents.
func (r *Restoration) hasSurvivors(u *unit) bool {
	return slices.ContainsFunc(ofKind(r.m.target.objects, machineKind), func(machine *object) bool {
		saved := r.m.source.byKey[keyOf(machine)]
		ofCluster := machine.GetNamespace() == u.root.GetNamespace() && text(machine.Object, "spec", "clusterName") == u.root.GetName()
		return ofCluster && (saved == nil || !r.isOwnCopy(saved))
	})
}

// returns reports whether the restore of its cluster writes a member.
func (r *Restoration) returns(o *object) bool {
	current := r.m.target.byKey[keyOf(o)]
	return !isData(o) && r.obstacle(o, asMember) == "" && (current == nil || r.options.Overwrite && !sameContent(o, current))
}

func isOfTopology(o *object) bool {
	_, labelled := o.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
	return labelled && !is(o, clusterKind)
}

func isOfMachine(o *object) bool {
	return is(o, machineKind) || is(o, clusterv1.GroupVersion.WithKind("MachineSet"))
}

// isConfigOfMachine reports whether an object is the bootstrap configuration of a Machine that still exists.
func (r *Restoration) isConfigOfMachine(o *object) bool {
	return slices.ContainsFunc(r.m.source.owners(o), func(owner *object) bool {
		machine := r.m.target.byKey[keyOf(owner)]
		ref, _ := field(owner.Object, "spec", "bootstrap", "configRef").(map[string]any)
		return machine != nil && lifecycle.FirstUID(machine) == lifecycle.FirstUID(owner) && ref["kind"] == o.GetKind() && ref["name"] == o.GetName()
	})
}

// isSettledByControllers reports whether an existing object has state in its spec, or follows from other objects.
func isSettledByControllers(g *graph, o *object) bool {
	generated := isData(o) && metav1.GetControllerOf(o) != nil
	return isOfTopology(o) || generated || is(o, hostKind) || g.hasAncestor(o, isOfMachine)
}

func (g *graph) hasAncestor(o *object, matches func(*object) bool) bool {
	if isTemplate(o) { // its users own it
		return false
	}
	found := []*object{o}
	for i := 0; i < len(found); i++ {
		for _, owner := range g.owners(found[i]) {
			if !slices.Contains(found, owner) {
				found = append(found, owner)
			}
		}
	}
	return slices.ContainsFunc(found[1:], matches)
}

// referrersInTarget returns the objects of the target that refer to an object of the backup, whether or not it exists there.
func (r *Restoration) referrersInTarget(o *object) []*object {
	found := slices.Clone(r.m.target.referrers[r.m.target.byKey[keyOf(o)]])
	for user, references := range r.m.target.unresolved {
		if slices.ContainsFunc(references, func(ref reference) bool { return r.m.source.resolve(ref) == o }) {
			found = append(found, user)
		}
	}
	return found
}

// selected names the running Clusters to which an object would apply.
func (r *Restoration) selected(o *object) (names []string) {
	for _, resident := range r.m.residents(o.GetNamespace()) {
		if !isRestoring(resident.root) && takesEffect(o, resident, resident.shared) {
			names = append(names, "Cluster "+resident.root.GetName())
		}
	}
	return names
}

// effectOnOthers names the running Clusters that a shared object changes.
func (r *Restoration) effectOnOthers(o *object) string {
	var names []string
	if selectsClusters(o) {
		names = r.selected(o)
	} else if current := r.m.target.byKey[keyOf(o)]; current != nil {
		for _, u := range r.m.target.units {
			if is(u.root, clusterKind) && slices.Contains(u.shared, current) {
				names = append(names, "Cluster "+u.root.GetName())
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "it applies to " + strings.Join(names, ", ")
}

// isOwnCopy reports whether an interrupted restore of a whole cluster has created an object.
func (r *Restoration) isOwnCopy(o *object) bool {
	current := r.m.target.byKey[keyOf(o)]
	if current == nil || current.GetUID() == o.GetUID() || lifecycle.FirstUID(current) != lifecycle.FirstUID(o) {
		return false
	}
	for u, whole := range r.whole {
		if root := r.m.target.byKey[keyOf(u.root)]; whole && root != nil && !current.GetCreationTimestamp().Time.Before(root.GetCreationTimestamp().Time) {
			return true
		}
	}
	return false
}

// sameContent compares an object of the backup with that of the target.
func sameContent(a, b *object) bool {
	essence := func(o *object) map[string]any {
		fields := meaning(o.DeepCopy())
		if is(o, clusterKind) {
			unstructured.RemoveNestedField(fields, "spec", "paused")
		}
		return fields
	}
	return equality.Semantic.DeepEqual(essence(a), essence(b))
}

// withoutRequests returns a copy without the marks of a move, and without the requests that have probably been served since.
func (r *Restoration) withoutRequests(o *object) *object {
	clean, annotations := o.DeepCopy(), o.GetAnnotations()
	progress, _ := authorities.ProgressOf(o)
	for name := range annotations {
		// The Secrets of a rotation are in its stage, and a host in maintenance would be repaired.
		lasts := name == clusterv1.RotateAuthoritiesAnnotation && progress.Step > 0 || name == hostsv1.MaintenanceAnnotation
		repairs := name == clusterv1.RemediateMachineAnnotation || name == healing.RecordAnnotation
		ofMove := name == clusterv1.MoveAnnotation || name == clusterv1.PausedAnnotation && !is(o, clusterKind) && !wasPaused(o)
		if keys.Annotation(name).Role == keys.Request && !lasts || repairs || ofMove {
			delete(annotations, name)
		}
	}
	clean.SetAnnotations(annotations)
	ofContainers := o.GetKind() == "DockerCluster" || o.GetKind() == "DevCluster"
	if ofContainers && r.options.SavedBy != "" && !hasAnnotation(o, clusterv1.ManagementIDAnnotation) {
		annotate(clean, clusterv1.ManagementIDAnnotation, r.options.SavedBy)
	}
	if is(o, clusterKind) {
		annotate(clean, lifecycle.RestoringAnnotation, r.taken())
	}
	return clean
}
