// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Summary names the version and the numbers of machines that the template takes.
func (t *Rendered) Summary() string {
	var parts []string
	if t.has(controlPlanesVariable) {
		parts = append(parts, phrase.Plural(int(t.Spec.ControlPlanes), "control-plane machine"))
	}
	if t.has(workersVariable) {
		parts = append(parts, phrase.Plural(int(t.Spec.Workers), "worker"))
	}
	if t.has(versionVariable) {
		parts = append(parts, "Kubernetes "+t.Spec.Version)
	}
	return strings.Join(append(parts, "from "+t.file), ", ")
}

// PodNotes names the needs of Pods that the cluster may lack, and the flags without effect on an existing Cluster.
func (t *Rendered) PodNotes(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, isNew bool) []string {
	var notes []string
	if isNew && t.has(workersVariable) && t.Spec.Workers == 0 {
		notes = append(notes, "Most Pods need workers; to add some, see: slipway scale cluster --help")
	}
	if t.Spec.hasOwnNetwork() && !HasOwnNetwork(cluster) {
		notes = append(notes, "The cluster keeps its settings in spite of --network.")
	}
	const need = "Nodes are not Ready without a Pod network, and Slipway's own is for containers and hosts only."
	switch selecting := strings.Join(selectingAddons(ctx, c, cluster), ", "); {
	case selecting != "":
		notes = append(notes, fmt.Sprintf("%s Install one unless it is among these, which select the cluster: %s.", need, selecting))
	case t.usesKubeadm():
		notes = append(notes, need+" No chart or ClusterResourceSet selects the cluster: install one.")
	default:
		notes = append(notes, need+" No chart or ClusterResourceSet selects the cluster: install one unless the control plane brings it.")
	}
	return append(notes, labelNotes(t.Spec, cluster)...)
}

// selectingAddons returns the charts and resource sets of a cluster. Nothing shows whether one of them is a Pod network.
func selectingAddons(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) (names []string) {
	proxies, sets := &helmv1.HelmChartProxyList{}, &addonsv1.ClusterResourceSetList{}
	// Without the lists, the note asks for a network, which is the safe answer.
	_ = c.List(ctx, proxies, client.InNamespace(cluster.Namespace))
	_ = c.List(ctx, sets, client.InNamespace(cluster.Namespace))
	for i := range proxies.Items {
		if charts.Selects(&proxies.Items[i], cluster) {
			names = append(names, "chart "+proxies.Items[i].Name)
		}
	}
	for _, set := range clustertree.SelectResourceSets(sets.Items, cluster) {
		names = append(names, "ClusterResourceSet "+set.Name)
	}
	slices.Sort(names)
	return names
}
