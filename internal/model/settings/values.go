// SPDX-License-Identifier: Apache-2.0

// Package settings merges ClusterSettings and the defaults of built-in classes into the record of a Cluster (docs/adr/0100-typed-settings.md).
package settings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Kind is that of ClusterSettings.
var Kind = configv1.GroupVersion.WithKind(configv1.ClusterSettingsKind)

// Value is a setting, in the format of its annotation, and the object that has given it. The schema allows no space in Text.
type Value struct{ Text, Source string }

// Object returns the name of the ClusterSettings that have given a value; empty for another source.
func (v Value) Object() string {
	if name, found := strings.CutPrefix(v.Source, Kind.Kind+"/"); found {
		return name
	}
	return ""
}

// Values are by field.
type Values map[string]Value

// emptyRecord distinguishes a record without values from one that kubectl replace has dropped. Readers skip the line.
const emptyRecord = "defaults\n"

// HasRecord is false for an object that has never had settings, or has lost its record.
func HasRecord(object metav1.Object) bool {
	return object.GetAnnotations()[keys.AppliedAnnotation] != ""
}

// Recorded reads the record of an object, in order to change it. Package effective has the values that apply.
func Recorded(object metav1.Object) Values {
	values := Values{}
	for line := range strings.SplitSeq(object.GetAnnotations()[keys.AppliedAnnotation], "\n") {
		field, rest, _ := strings.Cut(line, "=")
		if text, source, found := strings.Cut(rest, " "); found {
			values[field] = Value{text, source}
		}
	}
	return values
}

// Fields are sorted.
func (v Values) Fields() []string { return slices.Sorted(maps.Keys(v)) }

// Encode returns the record.
func (v Values) Encode() string {
	var text strings.Builder
	for _, field := range v.Fields() {
		fmt.Fprintf(&text, "%s=%s %s\n", field, v[field].Text, v[field].Source)
	}
	return cmp.Or(text.String(), emptyRecord)
}

// With returns a copy in which other values take precedence.
func (v Values) With(other Values) Values {
	merged := Values{}
	maps.Copy(merged, v)
	maps.Copy(merged, other)
	return merged
}

// Only returns some of the values.
func (v Values) Only(fields ...string) Values {
	some := v.With(nil)
	maps.DeleteFunc(some, func(field string, _ Value) bool { return !slices.Contains(fields, field) })
	return some
}

// On returns a copy of a Cluster with these values as its record.
func (v Values) On(cluster *clusterv1.Cluster) *clusterv1.Cluster {
	changed := *cluster
	changed.Annotations = labels.Merge(cluster.Annotations, labels.Set{keys.AppliedAnnotation: v.Encode()})
	return &changed
}

// Write returns no action if an object has these values. It fails after a stale read, because several controllers write the record.
func (v Values) Write(kind schema.GroupVersionKind, object metav1.Object) []plan.Action {
	before := Recorded(object)
	if maps.Equal(v, before) {
		return nil
	}
	var changes []string
	for _, field := range before.With(v).Fields() {
		switch value, stays := v[field]; {
		case isMarker(field), value == before[field]:
		case stays:
			changes = append(changes, field+"="+value.Text)
		default:
			changes = append(changes, "the default of "+field)
		}
	}
	reason := "it gets " + cmp.Or(strings.Join(changes, ", "), "the rules for a removal of its settings")
	return []plan.Action{inplace.Swap(kind, object, keys.AppliedAnnotation, v.Encode(), reason)}
}

// VolumePolicy returns the policy of a Cluster, which may be nil, with its settings for volumes.
func VolumePolicy(policy *storagev1.VolumePolicy, cluster metav1.Object) *storagev1.VolumePolicy {
	s := effective.Of(cluster)
	if !s.MoveWithRollouts.IsSet() && !s.AllowOutage.IsSet() {
		return policy
	}
	merged := ptr.Deref(policy, storagev1.VolumePolicy{})
	if s.MoveWithRollouts.IsSet() {
		merged.Spec.MoveWithRollouts = s.MoveWithRollouts.Value
	}
	if s.AllowOutage.IsSet() {
		merged.Spec.AllowOutage = s.AllowOutage.Value
	}
	return &merged
}
