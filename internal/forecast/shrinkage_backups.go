// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// replacedSecrets returns the Secrets that are pruned, or that lose or change an entry. The copy cannot show that, because it has placeholders.
func (s *Simulator) replacedSecrets(dryRuns []DryRunResult) sets.Set[client.ObjectKey] {
	replaced := sets.New[client.ObjectKey]()
	for _, object := range s.pruned.objects {
		if isKind(object, secretKind.GroupKind()) {
			replaced.Insert(client.ObjectKeyFromObject(object))
		}
	}
	for _, run := range dryRuns {
		if run.Before == nil || !isKind(run.After, secretKind.GroupKind()) {
			continue
		}
		for entry, value := range mapAt(run.Before.Object, "data") {
			if !reflect.DeepEqual(value, mapAt(run.After.Object, "data")[entry]) {
				replaced.Insert(client.ObjectKeyFromObject(run.After))
			}
		}
	}
	return replaced
}

// replacedKeys names the keys that the machines and the snapshots of a running Cluster still need.
func (s *Simulator) replacedKeys(cluster client.ObjectKey, replaced sets.Set[client.ObjectKey]) (lost []string) {
	for _, purpose := range credentials.Purposes() {
		key := client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.SecretName(cluster.Name, purpose)}
		isPruned := slices.ContainsFunc(s.pruned.objects, func(object *unstructured.Unstructured) bool {
			return isKind(object, secretKind.GroupKind()) && client.ObjectKeyFromObject(object) == key
		})
		if replaced.Has(key) && !isPruned { // the pruning names its own losses
			lost = append(lost, fmt.Sprintf("Secret %s gets other data, although the machines and the snapshots use its present key; keep a copy of it.", key.Name))
		}
	}
	return lost
}

// weakerBackups compares the policies that apply before and after. addEndedProtections names a policy without a successor.
func weakerBackups(cluster client.ObjectKey, had, has *assets, replaced sets.Set[client.ObjectKey]) (lost []string) {
	isReplaced := func(name string) bool {
		return replaced.Has(client.ObjectKey{Namespace: cluster.Namespace, Name: name})
	}
	if old, next := had.snapshots, has.snapshots; old != nil && next != nil {
		lost = weakerSeries("snapshots of etcd", series{old.Schedule, old.Retention, old.Store}, series{next.Schedule, next.Retention, next.Store})
		if keys := onlyIn(old.Recipients, next.Recipients); len(keys) > 0 {
			lost = append(lost, fmt.Sprintf("new snapshots of etcd cannot be read with the key of %s; keep it for the earlier ones.",
				plan.JoinFirst(keys, namesShown, ", ")))
		}
		if name := old.KeySecret.Name; name != "" && (next.KeySecret.Name != name || isReplaced(name)) {
			lost = append(lost, fmt.Sprintf("restores no longer get the present key of the snapshots of etcd from Secret %s; keep a copy of it.", name))
		}
		if old.UnattendedRecovery && !next.UnattendedRecovery {
			lost = append(lost, "the recovery from a lost quorum no longer starts without a person.")
		}
	}
	if old, next := had.backups, has.backups; old != nil && next != nil {
		of := func(b *storagev1.Backups) series {
			return series{etcdv1.Schedule{Every: b.Schedule.Every}, b.Retention, b.Store}
		}
		lost = slices.Concat(lost, weakerSeries("backups of volumes", of(old), of(next)), weakerClaims(had.claims, old, next))
	}
	// The backups outlast their policy.
	if name := volumetasks.KeyName(cluster.Name); isReplaced(name) {
		lost = append(lost, fmt.Sprintf("Secret %s loses the key of the backups of volumes, which cannot be read without it; keep a copy of it.", name))
	}
	return lost
}

// series has the settings that both kinds of backups share.
type series struct {
	schedule  etcdv1.Schedule
	retention etcdv1.Retention
	store     etcdv1.Store
}

func weakerSeries(title string, old, next series) (lost []string) {
	if snapshots.Interval(next.schedule) > snapshots.Interval(old.schedule) {
		lost = append(lost, fmt.Sprintf("the %s are made every %s instead of every %s, so a restore loses more writes.",
			title, next.schedule.Every, old.schedule.Every))
	}
	if next.retention.Newest < old.retention.Newest || next.retention.Daily < old.retention.Daily {
		lost = append(lost, fmt.Sprintf("of the %s, %d newest and %d daily ones stay instead of %d and %d; the others are deleted after the next one.",
			title, next.retention.Newest, next.retention.Daily, old.retention.Newest, old.retention.Daily))
	}
	if from, to := placeOf(old.store), placeOf(next.store); from != to {
		lost = append(lost, fmt.Sprintf("the %s go to %s; the earlier ones stay in %s, where restores no longer look.", title, to, from))
	}
	return lost
}

// placeOf is the same for two spellings of a store, and with other credentials.
func placeOf(store etcdv1.Store) string {
	if store.S3 == nil {
		return path.Clean(store.Folder)
	}
	return strings.TrimSuffix(store.S3.Endpoint, "/") + path.Join("/", store.S3.Bucket, store.S3.Prefix)
}

// weakerClaims applies the rules to the existing claims, because their order and their patterns decide.
func weakerClaims(claims []string, old, next *storagev1.Backups) (lost []string) {
	var skipped, inconsistent []string
	for _, claim := range slices.Compact(slices.Sorted(slices.Values(claims))) {
		switch had, has := volumetasks.RuleFor(old, claim), volumetasks.RuleFor(next, claim); {
		case claim == "" || had.Skip:
		case has.Skip:
			skipped = append(skipped, claim)
		case had.Consistency != storagev1.ConsistencyNone && has.Consistency == storagev1.ConsistencyNone:
			inconsistent = append(inconsistent, claim)
		}
	}
	if len(skipped) > 0 {
		lost = append(lost, fmt.Sprintf("the backups of volumes leave out %s.", plan.JoinFirst(skipped, namesShown, ", ")))
	}
	if len(inconsistent) > 0 {
		lost = append(lost, fmt.Sprintf("the backups of %s get the consistency None, so they may have half-written files.",
			plan.JoinFirst(inconsistent, namesShown, ", ")))
	}
	return lost
}
