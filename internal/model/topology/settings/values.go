// SPDX-License-Identifier: Apache-2.0

// Package settings merges ClusterSettings and the defaults of built-in classes into the record of a Cluster (docs/adr/0100-typed-settings.md).
package settings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Kind is that of ClusterSettings.
var Kind = configv1.GroupVersion.WithKind(configv1.ClusterSettingsKind)

// The fields with rules of their own, and some of their values.
const (
	Addons       = "addons"
	Provider     = "network.provider"
	Policies     = "network.policies"
	Addresses    = "loadBalancer.addresses"
	Registries   = "registries.secretName"
	SafeDefaults = "safeDefaults"
	Workerless   = "runPodsWithoutWorkers"
	Strategy     = "updateStrategy"
	Behavior     = "behavior"
	moves        = "volumes.moveWithRollouts"
	outage       = "volumes.allowOutage"

	DefaultNetwork = "Default"
	OwnNetwork     = "None"
	LikeClusterAPI = "ClusterAPI"
)

// Value is a setting, in the format of its annotation, and the object that has given it. The schema allows no space in Text.
type Value struct{ Text, Source string }

// Values are by field.
type Values map[string]Value

// Recorded reads the record of an object.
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
	return text.String()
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
	for _, field := range v.Fields() {
		if v[field] != before[field] {
			changes = append(changes, field+"="+v[field].Text)
		}
	}
	return []plan.Action{inplace.Swap(kind, object, keys.AppliedAnnotation, v.Encode(), "it gets "+cmp.Or(strings.Join(changes, " "), "its defaults"))}
}

// Of returns the fields that an object sets.
func Of(object *configv1.ClusterSettings) Values {
	spec, values := object.Spec, Values{}
	set := func(field, text string) { values[field] = Value{text, Kind.Kind + "/" + object.Name} }
	for field, text := range map[string]string{
		Provider: spec.Network.Provider, Addresses: strings.Join(spec.LoadBalancer.Addresses, ","), "loadBalancer.subnet": spec.LoadBalancer.Subnet,
		Strategy: spec.UpdateStrategy, Behavior: spec.Behavior,
	} {
		if text != "" {
			set(field, text)
		}
	}
	for field, on := range map[string]*bool{
		hosts.ClosePortsSetting: spec.Network.CloseInternalPorts,
		Policies:                spec.Network.Policies, SafeDefaults: spec.SafeDefaults, Workerless: spec.RunPodsWithoutWorkers,
		moves: spec.Volumes.MoveWithRollouts, outage: spec.Volumes.AllowOutage,
	} {
		if on != nil {
			set(field, strconv.FormatBool(*on))
		}
	}
	if spec.Addons != nil {
		ordered := slices.DeleteFunc(slices.Clone(addons.Optional), func(name string) bool { return !slices.Contains(*spec.Addons, name) })
		set(Addons, cmp.Or(strings.Join(ordered, ","), "none"))
	}
	if name := spec.Registries.SecretName; name != nil {
		set(Registries, *name)
	}
	return values
}

// Effective returns the values with which the controllers treat an object of a kind.
func Effective(kind string, object metav1.Object) Values {
	values := Recorded(object)
	for _, key := range keys.Annotations {
		if text, found := object.GetAnnotations()[key.Name]; found && key.Field != "" && key.OnWith == "" && key.IsOn(kind) {
			values[key.Field] = Value{text, "annotation " + key.Name}
		}
	}
	if kind == clusterv1.ClusterKind && object.GetAnnotations()[addons.OwnNetworkAnnotation] != "" && keys.Switch(object, addons.OwnNetworkAnnotation, true) {
		values[Provider] = Value{OwnNetwork, "annotation " + addons.OwnNetworkAnnotation}
	}
	return values
}

// VolumePolicy returns the policy of a Cluster, which may be nil, with its settings for volumes.
func VolumePolicy(policy *storagev1.VolumePolicy, cluster metav1.Object) *storagev1.VolumePolicy {
	move, hasMove := keys.Applied(cluster, moves)
	stop, hasStop := keys.Applied(cluster, outage)
	if !hasMove && !hasStop {
		return policy
	}
	merged := ptr.Deref(policy, storagev1.VolumePolicy{})
	merged.Spec.MoveWithRollouts = move == "true" || !hasMove && merged.Spec.MoveWithRollouts
	merged.Spec.AllowOutage = stop == "true" || !hasStop && merged.Spec.AllowOutage
	return &merged
}
