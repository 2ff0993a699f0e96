// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// UnknownTimeZoneReason means that the schedule of a VolumePolicy names no known zone, so that its backups follow UTC.
const UnknownTimeZoneReason = "UnknownTimeZone"

// ZoneProblem is empty unless backups, which may be nil, have that reason.
func ZoneProblem(backups *storagev1.Backups) string {
	if backups == nil || windows.Zone(backups.Schedule.TimeZone) != nil {
		return ""
	}
	return fmt.Sprintf("The timeZone %q of the VolumePolicy is unknown, so the backups follow UTC; write a name such as Europe/Berlin", backups.Schedule.TimeZone)
}

// Interval returns the time between two backups.
func Interval(schedule storagev1.Schedule) time.Duration {
	return snapshots.Interval(etcdv1.Schedule{Every: schedule.Every})
}

// KeyEntry is the entry of the Secret KeyName with the password of a cluster's repositories.
const KeyEntry = "password"

// KeyName returns the name of a Secret. It has no owner, because the backups outlast their Cluster.
func KeyName(cluster string) string { return cluster + "-volume-key" }

// MissingKey explains that the Secret KeyName does not exist.
func MissingKey(cluster string) string {
	return fmt.Sprintf("Secret %s with the key of the backups is missing; create it with the entry %q from your copy, or from a backup of the management cluster",
		KeyName(cluster), KeyEntry)
}

// PolicyOf returns the oldest policy that selects a Cluster, so that a new one redirects no backups; nil if there is none.
func PolicyOf(policies []storagev1.VolumePolicy, cluster metav1.Object) (oldest *storagev1.VolumePolicy) {
	for i := range policies {
		policy := &policies[i]
		selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.ClusterSelector)
		selects := err == nil && policy.Namespace == cluster.GetNamespace() && selector.Matches(labels.Set(cluster.GetLabels()))
		if selects && (oldest == nil || cmp.Or(lifecycle.CompareCreated(policy, oldest), cmp.Compare(policy.Name, oldest.Name)) < 0) {
			oldest = policy
		}
	}
	return oldest
}

// NoBackups explains that a Cluster has no store.
func NoBackups(cluster string) string {
	return "no VolumePolicy with backups applies to Cluster " + cluster + "; slipway volume backup --help shows one"
}

// Matches reports whether a rule is for a claim.
func Matches(rule storagev1.ClaimRule, claim string) bool {
	matches, _ := path.Match(rule.Match, claim) // the API allows only valid patterns
	return matches
}

// RuleFor returns the first rule for a claim, with its defaults.
func RuleFor(backups *storagev1.Backups, claim string) (rule storagev1.ClaimRule) {
	if at := slices.IndexFunc(backups.Claims, func(rule storagev1.ClaimRule) bool { return Matches(rule, claim) }); at >= 0 {
		rule = backups.Claims[at]
	}
	rule.Consistency = cmp.Or(rule.Consistency, storagev1.ConsistencyNone)
	return rule
}

// HasAgent reports whether the controllers can run programs on a Machine that runs Pods.
func HasAgent(machine *clusterv1.Machine) bool {
	return slices.Contains([]string{hostsv1.HostMachineKind, "DockerMachine", "DevMachine"}, machine.Spec.InfrastructureRef.Kind) &&
		addons.RunsPods(machine.Spec.ProviderID)
}
