// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// clusterctlGroup is the group of the inventory of providers, and the label of the CRDs that clusterctl has installed.
const clusterctlGroup = "clusterctl.cluster.x-k8s.io"

var (
	clusterKind        = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	classKind          = clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind)
	machineKind        = clusterv1.GroupVersion.WithKind("Machine")
	kubeadmConfigKind  = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	hostMachineKind    = hostsv1.GroupVersion.WithKind(hostsv1.HostMachineKind)
	drainRuleKind      = clusterv1.GroupVersion.WithKind("MachineDrainRule")
	resourceSetKind    = addonsv1.GroupVersion.WithKind("ClusterResourceSet")
	hostKind           = hostsv1.GroupVersion.WithKind("Host")
	snapshotPolicyKind = etcdv1.GroupVersion.WithKind(etcdv1.EtcdSnapshotPolicyKind)
	secretKind         = corev1.SchemeGroupVersion.WithKind("Secret")
	configMapKind      = corev1.SchemeGroupVersion.WithKind("ConfigMap")
	namespaceKind      = corev1.SchemeGroupVersion.WithKind("Namespace")
)

// Kind is a kind whose objects can move. Secrets and ConfigMaps always can.
type Kind struct {
	schema.GroupVersionKind
	// Status means that the kind has this subresource, and Labelled that its CRD has one of clusterctl's labels for moves.
	Namespaced, Status, Labelled bool
}

// discoverKinds returns the kinds of Cluster API and its providers, in their storage versions.
func discoverKinds(ctx context.Context, c client.Client) ([]Kind, error) {
	crds := &unstructured.UnstructuredList{}
	crds.SetGroupVersionKind(schema.GroupVersionKind{Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinitionList"})
	if err := c.List(ctx, crds); err != nil {
		return nil, fmt.Errorf("list the CRDs: %w", err)
	}
	var kinds []Kind
	for i := range crds.Items {
		crd := &crds.Items[i]
		group := text(crd.Object, "spec", "group")
		ofInstallation := group == clusterctlGroup || strings.HasSuffix(group, "cert-manager.io")
		if ofInstallation || !strings.HasSuffix(group, clusterKind.Group) && !hasProviderLabel(crd) {
			continue
		}
		for _, version := range objectsAt(crd.Object, "spec", "versions") {
			if version["storage"] == true {
				kinds = append(kinds, Kind{
					GroupVersionKind: schema.GroupVersionKind{Group: group, Version: text(version, "name"), Kind: text(crd.Object, "spec", "names", "kind")},
					Namespaced:       text(crd.Object, "spec", "scope") == "Namespaced",
					Status:           field(version, "subresources", "status") != nil,
					Labelled:         hasMoveLabel(crd),
				})
			}
		}
	}
	if !slices.ContainsFunc(kinds, func(kind Kind) bool { return kind.GroupVersionKind == clusterKind }) {
		return nil, fmt.Errorf("it stores no Clusters of %s; name a management cluster of Slipway", clusterKind.GroupVersion())
	}
	return kinds, nil
}

func hasProviderLabel(crd *object) bool {
	for label := range crd.GetLabels() {
		if strings.HasPrefix(label, clusterctlGroup) || strings.HasPrefix(label, clusterv1.GroupVersion.Group+"/v1") {
			return true
		}
	}
	return false
}

func hasMoveLabel(o *object) bool {
	labels, _ := field(o.Object, "metadata", "labels").(map[string]any)
	return labels[clusterv1.ClusterctlMoveLabel] != nil || labels[clusterv1.ClusterctlMoveHierarchyLabel] != nil
}

func is(o *object, kind schema.GroupVersionKind) bool {
	return o.GetKind() == kind.Kind && o.GroupVersionKind().Group == kind.Group
}

func isTemplate(o *object) bool { return strings.HasSuffix(o.GetKind(), "Template") }

// isData reports whether no controller acts for an object, so that it may exist on both sides.
func isData(o *object) bool { return isTemplate(o) || is(o, secretKind) || is(o, configMapKind) }

// isAlwaysShared reports whether an object is made for any number of clusters.
func isAlwaysShared(o *object) bool {
	return o.GetNamespace() == "" || is(o, classKind) || selectsClusters(o)
}

func selectsClusters(o *object) bool {
	return is(o, charts.ChartKind) || is(o, windows.PolicyKind) || is(o, resourceSetKind) || is(o, drainRuleKind) || is(o, snapshotPolicyKind) ||
		is(o, volumetasks.PolicyKind) || is(o, settings.Kind)
}
