// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
)

// specPaths has the place of the settings for kubeadm in each kind.
var specPaths = map[string]string{
	"KubeadmControlPlane": "spec.kubeadmConfigSpec", "KubeadmControlPlaneTemplate": "spec.template.spec.kubeadmConfigSpec",
	"KubeadmConfig": "spec", "KubeadmConfigTemplate": "spec.template.spec",
}

// DoubtfulFlags describes the flags of an object with which a program most likely does not start, without their values. The object may be of any kind.
// With an empty version of Kubernetes, only the form of the flags is checked.
func DoubtfulFlags(object *unstructured.Unstructured, version string) (doubts []string) {
	path, group := specPaths[object.GetKind()], object.GroupVersionKind().Group
	controlPlane := group == controlplanev1.GroupVersion.Group
	found, _, _ := unstructured.NestedFieldNoCopy(object.Object, strings.Split(path, ".")...)
	fields, _ := found.(map[string]any)
	var spec bootstrapv1.KubeadmConfigSpec
	if fields == nil || !controlPlane && group != bootstrapv1.GroupVersion.Group || runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &spec) != nil {
		return nil
	}
	settings := rules.Settings{Spec: spec, Path: path, KubernetesVersion: version, Replaced: replacedIn(spec)}
	for _, finding := range settings.DoubtfulFlags(controlPlane) {
		doubts = append(doubts, finding.Error())
	}
	return doubts
}
