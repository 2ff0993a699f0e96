// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
)

// findQueued reads the add-ons that wait for Nodes and have no objects yet. Their groundwork only saves time, so it leaves out an add-on that it
// cannot read.
func (v survey) findQueued(ctx context.Context, reader engine.Reader, s Snapshot) (map[string]Found, error) {
	accounts := v.labelled[corev1.SchemeGroupVersion.WithKind("ServiceAccount")].objects
	names := slices.DeleteFunc(addons.Selection(s.Cluster), func(name string) bool {
		_, isDue := s.Addons[name]
		return isDue || slices.ContainsFunc(accounts, func(account metav1.PartialObjectMetadata) bool { return account.Labels[addons.Label] == name })
	})
	// The agents must get their policies before their Pods start, so nothing may delay that plan.
	awaitsNetwork := addons.Selected(s.Cluster, addons.Policies) && s.Addons[addons.Policies].Rival != ""
	if len(names) == 0 || awaitsNetwork || runsOnOtherProvider(s) {
		return nil, nil
	}
	if expected, err := expectsRivals(ctx, reader, s.Cluster.Namespace); expected || err != nil {
		return nil, err
	}
	queued := map[string]Found{}
	for _, name := range names {
		if found, err := v.find(ctx, name); err == nil {
			queued[name] = found
		}
	}
	return queued, nil
}

// expectsRivals reports whether a chart or a set may install the user's own MetalLB or metrics-server. They start when the API server
// answers, and Helm fails if another release has its CRDs.
func expectsRivals(ctx context.Context, reader engine.Reader, namespace string) (bool, error) {
	charts, sets := &helmv1.HelmChartProxyList{}, &addonsv1.ClusterResourceSetList{}
	if engine.IsWatched(reader, helmv1.GroupVersion.WithKind("HelmChartProxy").GroupKind()) {
		if err := reader.List(ctx, charts, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
			return false, err
		}
	}
	err := reader.List(ctx, sets, client.InNamespace(namespace), client.UnsafeDisableDeepCopy)
	isUsers := func(set addonsv1.ClusterResourceSet) bool {
		return len(set.Spec.Resources) != 1 || set.Spec.Resources[0].Name != network.ConfigMapName
	}
	return len(charts.Items) > 0 || slices.ContainsFunc(sets.Items, isUsers), err
}
