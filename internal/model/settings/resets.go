// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// ResetsAnnotation marks the ClusterSettings that the controllers create in place of deleted ones, and has the name of those. It returns their
// values to the defaults in waves, and is then deleted.
const ResetsAnnotation = "slipway.dev/resets"

// markerPrefix and the name of ClusterSettings are the field of a line in a record. It says that their values return to the defaults, and
// has their priority and their limits for waves, because these must outlast the object.
const markerPrefix = "resetOnRemoval."

func isMarker(field string) bool { return strings.HasPrefix(field, markerPrefix) }

// IsFixed reports whether a running cluster keeps a setting permanently.
func IsFixed(field string) bool {
	return field == effective.Provider || field == effective.SafeDefaults
}

// Removed returns the name of the deleted settings whose values an object resets; empty for the object of a user.
func Removed(object *configv1.ClusterSettings) string { return object.Annotations[ResetsAnnotation] }

func markers(own []*configv1.ClusterSettings, cluster *clusterv1.Cluster) Values {
	values := Values{}
	for _, object := range own {
		if !builtin.IsCurrent(cluster) && !ptr.Deref(object.Spec.ResetOnRemoval, false) {
			continue
		}
		limits := object.Spec.Rollout
		text := url.Values{"size": {cmp.Or(limits.MaxChangingClusters, new(intstr.FromInt32(1))).String()}}
		if limits.ChangeFirst != "" {
			text.Set("first", limits.ChangeFirst)
		}
		if priority(object) != 0 {
			text.Set("priority", fmt.Sprint(priority(object)))
		}
		if limits.MinHealthySeconds > 0 {
			text.Set("healthy", fmt.Sprint(limits.MinHealthySeconds))
		}
		values[markerPrefix+object.Name] = Value{text.Encode(), SourceOf(object)}
	}
	return values
}

// keptForProtection is needed because kubectl delete -f removes the settings even if the API refuses to delete their Cluster.
const keptForProtection = "the Cluster is protected from deletion; apply the settings again, with the value that you want"

// kept returns the recorded values that stay unless ClusterSettings give others. A protected Cluster also keeps the outranking ones, which
// have had a higher priority than the remaining objects.
func kept(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, chosen choice) (staying, outranking Values) {
	recorded := Recorded(cluster)
	staying, outranking = Values{}, Values{}
	for field, value := range recorded {
		why := whyKept(all, cluster, recorded, field)
		if why != "" {
			staying[field] = value
		}
		if rank, isGiven := chosen.ranks[field]; why == keptForProtection && isGiven {
			marker, _ := url.ParseQuery(recorded[markerPrefix+value.Object()].Text)
			if had, _ := strconv.Atoi(marker.Get("priority")); had > int(rank) {
				outranking[field] = value
			}
		}
	}
	return staying, outranking
}

// whyKept explains why a recorded value stays when its source no longer gives it; empty if it returns to the default.
func whyKept(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, recorded Values, field string) string {
	name := recorded[field].Object()
	object := named(all, name)
	_, resets := recorded[markerPrefix+name]
	if object != nil && object.Spec.ResetOnRemoval != nil {
		resets = *object.Spec.ResetOnRemoval
	}
	resets = resets || builtin.IsCurrent(cluster)
	switch {
	case name == "" && resets, isMarker(field) && !resets:
		return ""
	case IsFixed(field) && !IsNew(cluster):
		return "a running cluster cannot change it"
	case !resets && object != nil:
		return "for the default, set resetOnRemoval there"
	case !resets:
		return "write the value that you want into ClusterSettings"
	case (object == nil || !Selects(object, cluster)) && !losses.Allowed(losses.OfCluster(cluster)):
		return keptForProtection
	}
	return ""
}

// HasVoidDefaults reports whether a record has a value for safeDefaults that no file gives any more, and that has changed nothing. Each
// Cluster drops it, so that a revert ends the warning about it.
func HasVoidDefaults(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, owners []Owner) bool {
	recorded := Recorded(cluster)[effective.SafeDefaults]
	if recorded.Source == "" {
		return false
	}
	return choose(Selecting(all, cluster)).values[effective.SafeDefaults].Source == "" && (recorded.Text == "false" && builtin.IsCurrent(cluster) ||
		slices.ContainsFunc(owners, func(owner Owner) bool { return owner.Ignored(effective.SafeDefaults) != "" }))
}

// Successors returns the objects that must exist to reset the values of deleted settings on a running Cluster. They have no finalizer, so
// users can apply the deleted ones again at any time.
func Successors(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, wanted Values) (lacking []*configv1.ClusterSettings) {
	recorded := Recorded(cluster)
	for _, field := range recorded.Fields() {
		name := recorded[field].Object()
		if name == "" || wanted[field].Object() != "" || named(all, name) != nil {
			continue
		}
		next := successor(cluster.Namespace, name, recorded[markerPrefix+name].Text)
		if named(all, next.Name) == nil && !slices.ContainsFunc(lacking, func(other *configv1.ClusterSettings) bool { return other.Name == next.Name }) {
			lacking = append(lacking, next)
		}
	}
	return lacking
}

func successor(namespace, name, marker string) *configv1.ClusterSettings {
	const longest = 200
	object := &configv1.ClusterSettings{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: strings.TrimRight(name[:min(len(name), longest)], "-.") + "-removed-" + machines.StableSuffix(name),
			Annotations: map[string]string{ResetsAnnotation: name},
		},
		// The schema demands a selection, which has no effect here.
		Spec: configv1.ClusterSettingsSpec{ClusterSelector: &metav1.LabelSelector{MatchLabels: map[string]string{ResetsAnnotation: "true"}}},
	}
	text, _ := url.ParseQuery(marker) // without one, the Clusters change one by one
	seconds, _ := strconv.ParseInt(text.Get("healthy"), 10, 32)
	limits := configv1.Rollout{ChangeFirst: text.Get("first"), MinHealthySeconds: int32(seconds)}
	if size := text.Get("size"); size != "" {
		limits.MaxChangingClusters = new(intstr.Parse(size))
	}
	if LimitsOf(limits, 1).Err == nil { // a user could not correct them
		object.Spec.Rollout = limits
	}
	return object
}

// IsSuperseded reports whether the settings that an object resets exist again.
func IsSuperseded(all []configv1.ClusterSettings, object *configv1.ClusterSettings) bool {
	return Removed(object) != "" && named(all, Removed(object)) != nil
}

// LimitsOf reads the limits for a number of Clusters.
func LimitsOf(rollout configv1.Rollout, clusters int) waves.Limits {
	limits := waves.ParseLimits(cmp.Or(rollout.MaxChangingClusters, new(intstr.FromInt32(1))).String(), rollout.ChangeFirst, clusters)
	limits.MinHealthy = time.Duration(rollout.MinHealthySeconds) * time.Second
	return limits
}
