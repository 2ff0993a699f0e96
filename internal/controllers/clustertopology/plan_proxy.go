// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// changedProxy refuses a change of the variable kubeProxy, which only kubeadm init reads; empty if there is none.
func (c *changes) changedProxy(wanted *unstructured.Unstructured) string {
	if c.ControlPlane == nil {
		return ""
	}
	byVariable := func(controlPlane *unstructured.Unstructured) bool {
		return controlPlane.GetAnnotations()[controlplanev1.SkipKubeProxyAnnotation] == builtin.ProxyAnnotationValue
	}
	skipped, _, _ := unstructured.NestedStringSlice(c.ControlPlane.Object, "spec", "kubeadmConfigSpec", "initConfiguration", "skipPhases")
	const fixed = "variable kubeProxy: it cannot change after the creation of a cluster, whose Services would fail: "
	switch {
	case byVariable(wanted) && !slices.Contains(skipped, "addon/kube-proxy"):
		return fixed + "remove it, or create another cluster"
	case byVariable(c.ControlPlane.Unstructured) && !byVariable(wanted):
		return fixed + "set it to false, or create another cluster"
	}
	return ""
}
