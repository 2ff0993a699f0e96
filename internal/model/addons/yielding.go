// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// Label on an object in a workload cluster has the name of the add-on to which it belongs.
	Label = "slipway.dev/addon"
	// Installer is the name of the controller that writes such objects.
	Installer = "addons"
	// MetricsAPI is the name of the APIService of each metrics-server.
	MetricsAPI = "v1beta1.metrics.k8s.io"
	// UsersMetricsService is the Service in kube-system of metrics-server's own manifests and chart.
	UsersMetricsService = "metrics-server"
	// MetalLBWebhook is part of MetalLB's manifests and chart, and not of Slipway's add-on.
	MetalLBWebhook = "metallb-webhook-configuration"
)

// Kinds that show the user's own installations.
var (
	APIServiceKind = schema.GroupVersionKind{Group: "apiregistration.k8s.io", Version: "v1", Kind: "APIService"}
	CRDKind        = schema.GroupVersionKind{Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinition"}
	WebhookKind    = schema.GroupVersionKind{Group: "admissionregistration.k8s.io", Version: "v1", Kind: "ValidatingWebhookConfiguration"}
	ClassKind      = schema.GroupVersionKind{Group: "storage.k8s.io", Version: "v1", Kind: "StorageClass"}
)

// Shared reports whether the objects of a kind have the same names in each installation of a program.
func Shared(kind string) bool { return kind == APIServiceKind.Kind || kind == CRDKind.Kind }

// Yields reports whether Slipway has created a shared object, and no other client has applied it since.
func Yields(kind string, object metav1.Object) bool {
	return Shared(kind) && object.GetLabels()[Label] != "" && object.GetAnnotations()[corev1.LastAppliedConfigAnnotation] == "" &&
		!slices.ContainsFunc(ManagersOf(object, "spec"), func(manager string) bool { return manager != plan.FieldManager(Installer) })
}

// ManagersOf returns the managers of the fields with a name, at any depth.
func ManagersOf(object metav1.Object, field string) (managers []string) {
	for _, entry := range object.GetManagedFields() {
		if entry.FieldsV1 != nil && strings.Contains(string(entry.FieldsV1.GetRawBytes()), `"f:`+field+`"`) {
			managers = append(managers, entry.Manager)
		}
	}
	return managers
}

// OtherBalancer returns the controller other than MetalLB and NodeBalancer that has given a Service its address, if any. MetalLB writes an
// annotation together with the address, and ignores Services with a class.
func OtherBalancer(service metav1.Object) string {
	if len(ManagersOf(service, "loadBalancerClass")) > 0 {
		return ""
	}
	// A manifest that was exported from another cluster brings the annotation along, so ours is also known by its name.
	ours := append(ManagersOf(service, "metallb.io/ip-allocated-from-pool"), "metallb-controller", plan.FieldManager(Installer, NodeAspect))
	for _, manager := range ManagersOf(service, "ingress") {
		if !slices.Contains(ours, manager) && !strings.HasPrefix(manager, "kubectl") {
			return manager
		}
	}
	return ""
}
