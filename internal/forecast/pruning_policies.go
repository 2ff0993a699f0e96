// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// protectedBy has the names of the policies that give a Cluster each protection; empty for none.
type protectedBy struct {
	backups, moves, snapshots, windows string
	// annotation is true if the Cluster is protected from deletion.
	annotation bool
}

func (s *Simulator) protections() map[types.NamespacedName]protectedBy {
	ofSnapshots := s.snapshotPolicies()
	all, ofVolumes, ofWindows := map[types.NamespacedName]protectedBy{}, s.volumePolicies(), s.policies()
	for _, cluster := range s.clusterObjects() {
		by := protectedBy{annotation: protection.Protected(cluster)}
		own := volumetasks.PolicyOf(ofVolumes, cluster)
		if own != nil && own.Spec.Backups != nil {
			by.backups = own.Name
		}
		if completed := settings.VolumePolicy(own, cluster); completed != nil && completed.Spec.MoveWithRollouts {
			by.moves = "the settings"
			if own != nil {
				by.moves = own.Name
			}
		}
		if found := snapshots.Selecting(ofSnapshots, cluster); len(found) > 0 {
			by.snapshots = found[0].Name
		}
		var names []string
		for _, policy := range windows.Selecting(ofWindows, cluster) {
			names = append(names, policy.Name)
		}
		by.windows = strings.Join(names, " and ")
		all[client.ObjectKeyFromObject(cluster)] = by
	}
	return all
}

// addEndedProtections compares the policies of each Cluster before and after the files. A deletion, a mistyped selector and a lost label
// all end some; a renamed policy ends none.
func (s *Simulator) addEndedProtections(f *Forecast, before map[types.NamespacedName]protectedBy) {
	p, after := &s.pruned, s.protections()
	var ended, changed byCluster
	for _, cluster := range s.clusterObjects() {
		key := client.ObjectKeyFromObject(cluster)
		if p.clusters.Has(key) {
			continue
		}
		had, has := before[key], after[key]
		if had.annotation && !has.annotation {
			ended.add(cluster, "the protection from deletion ends. To keep it, write the annotation "+clusterv1.DeletionProtectionAnnotation+` as "true" into the file.`)
		}
		for _, one := range []struct{ kind, had, has, protection, effect string }{
			{volumetasks.PolicyKind.Kind, had.backups, has.backups, "backups of volumes", "no more are made"},
			{volumetasks.PolicyKind.Kind, had.moves, has.moves, "moves of volumes", "local volumes hold their Machines in rollouts"},
			{snapshotPolicyKind.Kind, had.snapshots, has.snapshots, "snapshots of etcd", "no more are saved, not even before an upgrade"},
			{windows.PolicyKind.Kind, had.windows, has.windows, "maintenance windows", "machines change at any time, and held work starts at once"},
		} {
			if one.had != "" && one.has == "" {
				ended.add(cluster, fmt.Sprintf("the %s end with %s %s; %s.", one.protection, one.kind, one.had, one.effect))
			} else if one.had != "" && one.had != one.has && p.hasKind(one.kind) {
				changed.add(cluster, fmt.Sprintf("after the deletion of a %s, the %s depend only on %s.", one.kind, one.protection, one.has))
			}
		}
	}
	f.Losses, f.Warnings = append(f.Losses, ended.lines()...), append(f.Warnings, changed.lines()...)
}

func (p *pruning) hasKind(kind string) bool {
	return slices.ContainsFunc(p.objects, func(object *unstructured.Unstructured) bool { return object.GetKind() == kind })
}
