// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// Selecting returns the policies that select a Cluster. The first one applies: it is the oldest, so that a new policy does not
// redirect existing snapshots.
func Selecting(policies []etcdv1.EtcdSnapshotPolicy, cluster metav1.Object) []*etcdv1.EtcdSnapshotPolicy {
	var found []*etcdv1.EtcdSnapshotPolicy
	for i := range policies {
		policy := &policies[i]
		selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.ClusterSelector)
		if err == nil && policy.Namespace == cluster.GetNamespace() && selector.Matches(labels.Set(cluster.GetLabels())) {
			found = append(found, policy)
		}
	}
	slices.SortFunc(found, func(a, b *etcdv1.EtcdSnapshotPolicy) int {
		return cmp.Or(lifecycle.CompareCreated(a, b), cmp.Compare(a.Name, b.Name))
	})
	return found
}

// Interval returns the time between snapshots. The API refuses other forms than these.
func Interval(schedule etcdv1.Schedule) time.Duration {
	for suffix, unit := range map[string]time.Duration{"m": time.Minute, "h": time.Hour, "d": 24 * time.Hour} {
		number, found := strings.CutSuffix(schedule.Every, suffix)
		if count, err := strconv.Atoi(number); found && err == nil && count > 0 && count < 10000 {
			return time.Duration(count) * unit
		}
	}
	return time.Hour
}

// NextSlot returns the first time of a Cluster's schedule after another. The offset follows from the name, which spreads a fleet.
func NextSlot(schedule etcdv1.Schedule, cluster metav1.Object, after time.Time) time.Time {
	interval := Interval(schedule)
	sum := sha256.Sum256([]byte(cluster.GetNamespace() + "/" + cluster.GetName()))
	offset := time.Duration(binary.BigEndian.Uint64(sum[:])%uint64(interval/time.Second)) * time.Second
	return after.Add(-offset).Truncate(interval).Add(interval + offset)
}

// Expired returns the names to remove from a list, newest first, after a snapshot was verified. That one stays even if the clock was set
// back. Snapshots of an earlier Cluster of the same name stay too: an empty successor must not displace them.
func Expired(list []Info, verified Info, retention etcdv1.Retention) []string {
	var expired []string
	count, days, hasPrevious := 1, map[string]bool{verified.Time.UTC().Format(time.DateOnly): true}, false
	for _, info := range list {
		if info.ClusterUID != verified.ClusterUID || info.Name == verified.Name {
			continue
		}
		count++
		stays := count <= int(retention.Newest)
		if day := info.Time.UTC().Format(time.DateOnly); !days[day] && len(days) < int(retention.Daily) {
			days[day], stays = true, true
		}
		if !hasPrevious && minorOf(info.KubernetesVersion) < minorOf(verified.KubernetesVersion) {
			hasPrevious, stays = true, true
		}
		if !stays {
			expired = append(expired, info.Name)
		}
	}
	return expired
}
