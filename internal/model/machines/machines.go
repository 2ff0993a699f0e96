// SPDX-License-Identifier: Apache-2.0

// Package machines answers questions about Machines that several controllers have: which ones belong to an owner, which
// one to delete or replace first, the name of the next one, whether it matches a template, and how a MachineDeployment rolls
// out a change.
//
// It is pure: no function reads or writes objects, uses the current time or random numbers.
package machines

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/templates/names"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// MaxNameLength is the maximum length of a Machine's name.
const MaxNameLength = names.MaxLength

// LabelValue returns a name as a label value. Names that are too long for one are hashed.
func LabelValue(name string) string {
	if len(name) <= MaxNameLength {
		return name
	}
	return "hash_" + StableSuffix(name)
}

// SelectorText returns a label selector as text for status.selector. For an empty selector it is the label that the
// controller sets on all Machines of the owner.
func SelectorText(selector metav1.LabelSelector, ownerLabel, ownerName string) string {
	if len(selector.MatchLabels)+len(selector.MatchExpressions) == 0 {
		return ownerLabel + "=" + LabelValue(ownerName)
	}
	return metav1.FormatLabelSelector(&selector)
}

// Deleting reports whether a Machine is being deleted.
func Deleting(machine *clusterv1.Machine) bool { return machine.DeletionTimestamp != nil }

// IsControlPlane reports whether a Machine belongs to a control plane.
func IsControlPlane(machine *clusterv1.Machine) bool {
	_, ok := machine.Labels[clusterv1.MachineControlPlaneLabel]
	return ok
}

// ControlledBy returns the Machines whose controller has the given UID.
func ControlledBy(all []*clusterv1.Machine, uid types.UID) []*clusterv1.Machine {
	var owned []*clusterv1.Machine
	for _, machine := range all {
		if owner := metav1.GetControllerOf(machine); owner != nil && owner.UID == uid {
			owned = append(owned, machine)
		}
	}
	return owned
}

// Names returns the sorted names of Machines.
func Names(list []*clusterv1.Machine) []string {
	names := make([]string, len(list))
	for i, machine := range list {
		names[i] = machine.Name
	}
	slices.Sort(names)
	return names
}

// Counters are the replica counters of a status.
type Counters struct {
	Replicas, Ready, Available, UpToDate int32
}

// Count counts Machines by their conditions. Deleting Machines are neither ready nor available, even if their conditions
// do not show it yet.
func Count(list []*clusterv1.Machine) Counters {
	counters := Counters{Replicas: int32(len(list))}
	for _, machine := range list {
		if !Deleting(machine) && conditions.HasStatus(machine.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue) {
			counters.Ready++
		}
		if !Deleting(machine) && conditions.HasStatus(machine.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue) {
			counters.Available++
		}
		if conditions.HasStatus(machine.Status.Conditions, clusterv1.UpToDateCondition, metav1.ConditionTrue) {
			counters.UpToDate++
		}
	}
	return counters
}

// Versions counts Machines by their Kubernetes version, from old to new.
func Versions(list []*clusterv1.Machine) []clusterv1.StatusVersion {
	counts := map[string]int32{}
	for _, machine := range list {
		if machine.Spec.Version != "" {
			counts[machine.Spec.Version]++
		}
	}
	var all []clusterv1.StatusVersion
	for version, count := range counts {
		all = append(all, clusterv1.StatusVersion{Version: version, Replicas: count})
	}
	slices.SortFunc(all, func(a, b clusterv1.StatusVersion) int { return versions.Compare(a.Version, b.Version) })
	return all
}

// LowestVersion returns the lowest of several Kubernetes versions. It ignores invalid ones, and is
// empty without a valid one.
func LowestVersion(all []string) string {
	var lowest *version.Version
	text := ""
	for _, candidate := range all {
		parsed, err := versions.Parse(candidate)
		if err == nil && (lowest == nil || parsed.LessThan(lowest)) {
			lowest, text = parsed, candidate
		}
	}
	return text
}

// ConditionMembers returns one condition of each Machine for conditions.Aggregate.
func ConditionMembers(list []*clusterv1.Machine, conditionType string) []conditions.Member {
	members := make([]conditions.Member, len(list))
	for i, machine := range list {
		members[i] = conditions.Member{Name: machine.Name, Condition: conditions.Find(machine.Status.Conditions, conditionType)}
	}
	slices.SortFunc(members, func(a, b conditions.Member) int { return cmp.Compare(a.Name, b.Name) })
	return members
}

// StableSuffix returns five letters and digits that depend only on the parts. Other controllers use random suffixes; with
// these a repeated attempt arrives at the same name and creates nothing twice. There are no vowels, to avoid words.
func StableSuffix(parts ...string) string {
	const letters = "bcdfghjklmnpqrstvwxz2456789"
	sum := hash(strings.Join(parts, "\x00"))
	out := make([]byte, 5)
	for i := range out {
		out[i] = letters[sum%uint64(len(letters))]
		sum /= uint64(len(letters))
	}
	return string(out)
}

func hash(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:8])
}
