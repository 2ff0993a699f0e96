// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// A change in the record of the waves is a list of parts, one for each value. The failure of a Cluster holds the waves while any of its
// parts is still to be rolled out, whatever happens to the other fields.
const partSeparator = "."

// part identifies a value, or the return of a field to its default.
func part(field string, value settings.Value) string {
	text := field
	if value.Object() != "" {
		text += "=" + value.Text
	}
	return fmt.Sprintf("%.3x", sha256.Sum256([]byte(text)))
}

func partsOf(changes ...string) sets.Set[string] {
	return sets.New(strings.Split(strings.Join(changes, partSeparator), partSeparator)...).Delete("")
}

func changeOf(parts sets.Set[string]) string { return strings.Join(sets.List(parts), partSeparator) }

// member is a Cluster with the share of its settings that the reconciled object rolls out.
type member struct {
	Cluster
	write []plan.Action
	// lacks are the parts of the write that change a value in effect. gets are the object's own parts that are in effect after it.
	lacks, gets sets.Set[string]
	// removes are the fields whose values the write takes from an object that no longer gives them.
	removes []string
	remarks []settings.Remark
}

func newMember(s Snapshot, cluster Cluster, own settings.Values) member {
	recorded := settings.Recorded(cluster)
	next := settings.Share(s.Settings, recorded, cluster.Wanted)
	m := member{Cluster: cluster, write: next.Write(clusterKind, cluster), lacks: sets.New[string](), gets: sets.New[string]()}
	for _, field := range settings.Changes(cluster.Cluster, next) {
		m.lacks.Insert(part(field, next[field]))
		if name := recorded[field].Object(); name != "" && !stillGives(s.All, cluster.Cluster, name, field) {
			m.removes = append(m.removes, field)
		}
	}
	final := settings.InEffect(cluster.Cluster, cluster.Wanted)
	for field, value := range own {
		if settings.Selects(s.Settings, cluster.Cluster) && final[field].IsSet() && final[field].Value == value.Text {
			m.gets.Insert(part(field, value))
		}
	}
	m.remarks = slices.DeleteFunc(settings.Remarks(s.All, cluster.Cluster, cluster.Owners), func(r settings.Remark) bool {
		return r.Object != cmp.Or(settings.Removed(s.Settings), s.Settings.Name)
	})
	return m
}

func stillGives(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, name, field string) bool {
	return slices.ContainsFunc(settings.Selecting(all, cluster), func(object *configv1.ClusterSettings) bool {
		return object.Name == name && settings.Of(object)[field].Source != ""
	})
}

// state has the members, and the changes that the record of the waves may name.
type state struct {
	members []member
	// own are the parts of the object's values, and pending the parts that some Cluster lacks.
	own, pending sets.Set[string]
	// whole identifies all values together. Earlier versions recorded only that.
	whole             string
	recorded, excused map[string][]string
}

func newState(s Snapshot) state {
	values := settings.Of(s.Settings)
	st := state{
		own: sets.New[string](), pending: sets.New[string](), whole: fmt.Sprintf("%.4x", sha256.Sum256([]byte(values.Encode()))),
		recorded: waves.Entries(s.Settings, waves.RecordAnnotation), excused: waves.Entries(s.Settings, waves.ContinueAnnotation),
	}
	for field, value := range values {
		st.own.Insert(part(field, value))
	}
	for _, cluster := range s.Clusters {
		m := newMember(s, cluster, values)
		st.members, st.pending = append(st.members, m), st.pending.Union(m.lacks)
	}
	return st
}

// current returns the parts of a change that other Clusters still lack. While none lacks anything, a mistyped selector may hide them.
func (st state) current(change string) sets.Set[string] {
	parts := partsOf(change)
	if change == st.whole {
		parts = st.own
	}
	if len(st.pending) == 0 {
		return parts.Intersection(st.own)
	}
	return parts.Intersection(st.pending)
}

// changes returns the recorded and excused changes that still count.
func (st state) changes() []string {
	all := slices.Concat(slices.Concat(slices.Collect(maps.Values(st.recorded))...), slices.Concat(slices.Collect(maps.Values(st.excused))...))
	return slices.DeleteFunc(all, func(change string) bool { return len(st.current(change)) == 0 })
}

// hasDropped reports whether a member will be without a value of a recorded change, as after an exception for it.
func (st state) hasDropped(m member, change string) bool {
	return change != st.whole && len(st.current(change).Intersection(st.own).Difference(m.gets)) > 0
}

// inherits reports whether a member has got a pending value from another object, as before a rename. The waves of that one are unknown.
func (st state) inherits(s Snapshot, m member) bool {
	for field, value := range settings.Recorded(m) {
		if id := part(field, value); value.Object() != "" && value.Object() != s.Settings.Name && m.gets.Has(id) && st.pending.Has(id) {
			return true
		}
	}
	return false
}

// changeFor returns the change that a member has or waits for; empty if it has none of the pending parts.
func (st state) changeFor(m member) string {
	open := slices.DeleteFunc(slices.Clone(st.recorded[m.Name]), func(change string) bool { return len(st.current(change)) == 0 || st.hasDropped(m, change) })
	has := st.pending.Intersection(m.gets).Union(st.pending.Difference(st.own))
	switch {
	case len(m.lacks) > 0:
		parts := m.lacks
		for _, change := range open {
			parts = parts.Union(st.current(change))
		}
		return changeOf(parts)
	case len(open) > 0:
		return open[0]
	case len(st.pending) == 0:
		return st.whole
	}
	for _, change := range st.excused[m.Name] {
		if st.current(change).IsSuperset(has) {
			return change
		}
	}
	return changeOf(has)
}

var byExtension = settings.Value{Text: string(inplace.IfPossible), Source: effective.Behavior}

// ownValues returns the record of an owner without the strategy that a runtime extension has caused.
func ownValues(owner metav1.Object) settings.Values {
	values := settings.Recorded(owner)
	maps.DeleteFunc(values, func(_ string, value settings.Value) bool { return value == byExtension })
	return values
}

// shareOf gives the control plane all values of its Cluster, as the copy from which a lost record returns.
func shareOf(cluster *clusterv1.Cluster, owner settings.Owner) settings.Values {
	switch {
	case !settings.HasRecord(cluster):
		return ownValues(owner)
	case owner.IsControlPlane():
		return settings.Recorded(cluster)
	}
	return settings.Recorded(cluster).Only(effective.Strategy)
}

// lostRecord returns the copy of a record that kubectl replace has dropped; empty if none is lost.
func lostRecord(cluster *clusterv1.Cluster, owners []settings.Owner) settings.Values {
	if settings.HasRecord(cluster) || len(owners) == 0 || !owners[0].IsControlPlane() {
		return nil
	}
	return ownValues(owners[0])
}
