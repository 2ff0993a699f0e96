// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// anyCluster is the key of settings that have neither a clusterName nor matchLabels.
const anyCluster = "any/"

// KeysOfSettings and KeysForCluster let an index find the ClusterSettings that may concern a Cluster without reading all of its namespace:
// the two share a key. No key is the name of an object. The settings may have their Go type or none.
func KeysOfSettings(object metav1.Object) []string {
	var name string
	var labels map[string]string
	switch object := object.(type) {
	case *configv1.ClusterSettings:
		name = object.Spec.ClusterName
		if object.Spec.ClusterSelector != nil {
			labels = object.Spec.ClusterSelector.MatchLabels
		}
	case *unstructured.Unstructured:
		name, _, _ = unstructured.NestedString(object.Object, "spec", "clusterName")
		labels, _, _ = unstructured.NestedStringMap(object.Object, "spec", "clusterSelector", "matchLabels")
	}
	selection := anyCluster
	switch {
	case object.GetAnnotations()[settings.ResetsAnnotation] != "": // its selector has no meaning
	case name != "":
		selection = ClusterKind.Kind + "/" + name
	case len(labels) > 0:
		first := slices.Min(slices.Collect(maps.Keys(labels)))
		selection = first + "=" + labels[first]
	}
	return []string{selection, settings.Kind.Kind + "/" + object.GetName()}
}

// KeysForCluster includes the sources of its values, which may no longer select it.
func KeysForCluster(cluster metav1.Object) []string {
	keys := []string{anyCluster, ClusterKind.Kind + "/" + cluster.GetName()}
	for key, value := range cluster.GetLabels() {
		keys = append(keys, key+"="+value)
	}
	for _, setting := range effective.Of(cluster).Texts() {
		if strings.HasPrefix(setting.Source, settings.Kind.Kind+"/") && !slices.Contains(keys, setting.Source) {
			keys = append(keys, setting.Source)
		}
	}
	return keys
}
