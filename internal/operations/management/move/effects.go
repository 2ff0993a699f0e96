// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
)

// refuseChange refuses an effect that the user may intend.
func (m *mover) refuseChange(format string, values ...any) error {
	if m.AcceptChanges {
		return nil
	}
	return refusal(fmt.Sprintf(format, values...) + "; " + needs.Override)
}

// residents returns the clusters that the target manages in a namespace.
func (m *mover) residents(namespace string) []*unit {
	return slices.DeleteFunc(slices.Clone(m.target.units), func(u *unit) bool {
		return !is(u.root, clusterKind) || u.root.GetNamespace() != namespace || m.isHeldCopy(u.root)
	})
}

// checkResidents refuses a shared object that is new to the target, and would select one of its clusters.
func (m *mover) checkResidents(o *object) error {
	if !selectsClusters(o) {
		return nil
	}
	for _, resident := range m.residents(o.GetNamespace()) {
		// An interrupted move may have released a cluster before its shared objects.
		if held := m.target.byKey[keyOf(o)]; held != nil && !resident.root.GetCreationTimestamp().Time.Before(held.GetCreationTimestamp().Time) {
			continue
		}
		if takesEffect(o, resident, resident.shared) {
			return m.refuseChange("%s would also apply to %s of the target; narrow its selector", refTo(o), refTo(resident.root))
		}
	}
	return nil
}

// checkEffects refuses a unit that the objects of the target would change.
func (m *mover) checkEffects(ctx context.Context, u *unit) error {
	if !is(u.root, clusterKind) {
		return m.checkHosts(ctx, u)
	}
	// Of two equal objects the target keeps its own, with its age and its pause.
	after := slices.Clone(m.target.selecting)
	for _, o := range u.shared {
		if existing := m.target.byKey[keyOf(o)]; existing == nil {
			after = append(after, o)
		} else if isPausedOnItsOwn(o) && wasPaused(o) != wasPaused(existing) {
			return m.refuseChange("%s is paused on one side only; pause or resume it on both", refTo(o))
		} else if setting := otherChartSetting(o, existing); setting != "" {
			return m.refuseChange("%s has another annotation %s in the target; make the two equal", refTo(o), setting)
		}
	}
	for _, o := range after {
		if !selectsClusters(o) || !takesEffect(o, u, after) {
			continue
		}
		if before := m.source.byKey[keyOf(o)]; before == nil || !takesEffect(before, u, u.shared) {
			return m.refuseChange("in the target, %s would begin to apply to it; narrow that selector there", refTo(o))
		}
	}
	return m.checkHosts(ctx, u)
}

// isPausedOnItsOwn reports whether a shared object is of a kind whose pause stops its effect on Clusters.
func isPausedOnItsOwn(o *object) bool {
	return is(o, resourceSetKind) || is(o, classKind) || is(o, charts.ChartKind) || is(o, windows.PolicyKind)
}

// takesEffect reports whether an object that selects Clusters acts on one, beside other objects.
func takesEffect(o *object, u *unit, others []*object) bool {
	switch terms := objectsAt(o.Object, "spec", "machines"); {
	case !appliesTo(o, u.root) || o.GetDeletionTimestamp() != nil:
		return false
	case is(o, snapshotPolicyKind):
		return cmp.Or(policyOf(u.root, append(slices.Clip(others), o)), &etcdv1.EtcdSnapshotPolicy{}).Name == o.GetName()
	case is(o, volumetasks.PolicyKind):
		return volumePolicyOf(u.root, append(slices.Clip(others), o)).Name == o.GetName()
	case is(o, drainRuleKind) && len(terms) > 0:
		return slices.ContainsFunc(terms, func(term map[string]any) bool {
			return matches(term["clusterSelector"], u.root) &&
				slices.ContainsFunc(ofKind(u.members, machineKind), func(machine *object) bool { return matches(term["selector"], machine) })
		})
	}
	return true
}

// policyOf returns the policy among some objects that saves the snapshots of a Cluster; nil if there is none.
func policyOf(cluster *object, objects []*object) *etcdv1.EtcdSnapshotPolicy {
	var policies []etcdv1.EtcdSnapshotPolicy
	for _, o := range ofKind(objects, snapshotPolicyKind) {
		policies = append(policies, *typed[etcdv1.EtcdSnapshotPolicy](o))
	}
	if found := snapshots.Selecting(policies, cluster); len(found) > 0 {
		return found[0]
	}
	return nil
}

// volumePolicyOf returns an empty policy if none of the objects is that of a Cluster.
func volumePolicyOf(cluster *object, objects []*object) *storagev1.VolumePolicy {
	var policies []storagev1.VolumePolicy
	for _, o := range ofKind(objects, volumetasks.PolicyKind) {
		policies = append(policies, *typed[storagev1.VolumePolicy](o))
	}
	return cmp.Or(volumetasks.PolicyOf(policies, cluster), &storagev1.VolumePolicy{})
}
