// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// Record is the value of etcdv1.SnapshotsAnnotation. Unlike a status, it survives a move.
type Record struct {
	// Since is the time at which a policy began to apply.
	Since time.Time `json:"since"`
	// Attempts counts the finished attempts, and Failures the failed ones in a row.
	Attempts int `json:"attempts,omitempty"`
	Failures int `json:"failures,omitempty"`
	// Saved is the last attempt that stored a snapshot, and Failed a later one that did not.
	Saved  Attempt `json:"saved,omitzero"`
	Failed Attempt `json:"failed,omitzero"`
	// Earlier is the last snapshot from before a minor upgrade, once Saved is a later one.
	Earlier Attempt `json:"earlier,omitzero"`
}

// Attempt is the result of a Take.
type Attempt struct {
	Demand
	// Name is that of the snapshot; empty if none was stored.
	Name string `json:"name,omitempty"`
	// Time is that of the snapshot or of the failure.
	Time time.Time `json:"time"`
	// Problem is the cause of the failure. With a Name, it concerns a later step, such as the removal of old snapshots.
	Problem string `json:"problem,omitempty"`
	// Unsupported is true if etcd offers no snapshots, as in a cluster in memory.
	Unsupported bool `json:"unsupported,omitempty"`
}

// Demand has the occasions for a snapshot outside the schedule. A change of a field asks for one.
type Demand struct {
	// Request is the value of etcdv1.SnapshotRequestAnnotation.
	Request string `json:"request,omitempty"`
	// Upgrade is the result of PendingUpgrade, and Basis that of Basis.
	Upgrade string `json:"upgrade,omitempty"`
	Basis   string `json:"basis,omitempty"`
}

// RecordOf returns false if no policy applies to a Cluster. An unreadable record is empty: upgrades wait, and a new snapshot replaces it.
func RecordOf(cluster metav1.Object) (record Record, found bool) {
	text, found := cluster.GetAnnotations()[etcdv1.SnapshotsAnnotation]
	if found {
		record, _ = records.Decode[Record](text)
	}
	return record, found
}

// Valid checks the counters.
func (r Record) Valid() bool { return r.Attempts >= 0 && r.Failures >= 0 }

// String returns the value of the annotation.
func (r Record) String() string { return records.Encode(r) }

// With returns the record after an attempt.
func (r Record) With(attempt Attempt) Record {
	r.Attempts++
	if attempt.Name == "" {
		r.Failed, r.Failures = attempt, r.Failures+1
	} else {
		if r.Saved.Upgrade != "" && attempt.Upgrade == "" {
			r.Earlier = r.Saved
		}
		r.Saved, r.Failed, r.Failures = attempt, Attempt{}, 0
	}
	return r
}

// Before returns the last snapshot from before the upgrade to a version. If that upgrade had none, it is the last one of all.
func (r Record) Before(version string) Attempt {
	if target, _, _ := strings.Cut(r.Earlier.Upgrade, "/"); r.Saved.Upgrade == "" && target != "" && minorOf(target) == minorOf(version) {
		return r.Earlier
	}
	return r.Saved
}

// Basis changes when earlier snapshots may be useless: with the store, the recipients and the keys of the cluster.
func Basis(policy etcdv1.EtcdSnapshotPolicySpec, identity Identity) string {
	text, _ := json.Marshal([]any{policy.Store, policy.Recipients, policy.KeySecret, identity}) // texts only
	return fingerprint(text)
}

// PendingUpgrade identifies a minor upgrade for which the control plane has no Machine yet; empty if there is none. With the generation, an
// upgrade that was withdrawn and is requested again gets another snapshot.
func PendingUpgrade(controlPlane *controlplanev1.KubeadmControlPlane, machineVersions []string) string {
	target := controlPlane.Spec.Version
	if len(machineVersions) == 0 || slices.ContainsFunc(machineVersions, func(v string) bool { return minorOf(v) >= minorOf(target) }) {
		return ""
	}
	return fmt.Sprintf("%s/%d", target, controlPlane.Generation)
}

// DelaysUpgrade reports whether a control plane has to wait for a snapshot.
func DelaysUpgrade(cluster metav1.Object, controlPlane *controlplanev1.KubeadmControlPlane, machineVersions []string) bool {
	record, _ := RecordOf(cluster)
	waived := versions.Full(cluster.GetAnnotations()[etcdv1.UpgradeWithoutSnapshotAnnotation]) == controlPlane.Spec.Version
	upgrade := PendingUpgrade(controlPlane, machineVersions)
	return HasPolicy(cluster) && !waived && !record.Failed.Unsupported && upgrade != "" && record.Saved.Upgrade != upgrade
}
