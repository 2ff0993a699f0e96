// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

var (
	// GroupVersion is the group and version of every kind in this package.
	GroupVersion = schema.GroupVersion{Group: "config.slipway.dev", Version: "v1alpha1"}

	schemeBuilder = runtime.NewSchemeBuilder(addKnownTypes)

	// AddToScheme registers the kinds of this package, and their lists, with a scheme.
	AddToScheme = schemeBuilder.AddToScheme
)

// ClusterSettingsKind is the kind of this package, as written in `kind:`.
const ClusterSettingsKind = "ClusterSettings"

func addKnownTypes(scheme *runtime.Scheme) error {
	scheme.AddKnownTypes(GroupVersion, &ClusterSettings{}, &ClusterSettingsList{})
	metav1.AddToGroupVersion(scheme, GroupVersion)
	return nil
}
