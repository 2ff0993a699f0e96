// SPDX-License-Identifier: Apache-2.0

package findings

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/listing"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// manyMachines is the number above which Read takes the trouble of Machines from the conditions of their owners.
const manyMachines = 500

// Read returns the findings of Clusters in a namespace, or in all if that is empty. It sends one request for each kind, and leaves out the
// kinds that the user may not list.
func Read(ctx context.Context, c client.Client, namespace string, clusters []client.Object, now time.Time) (map[client.ObjectKey][]diagnosis.Finding, error) {
	first := &clusterv1.MachineList{}
	if err := c.List(ctx, first, client.InNamespace(namespace), client.Limit(manyMachines)); err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	all, err := readGroups(ctx, func(ctx context.Context, kind schema.GroupKind) ([]client.Object, error) {
		switch {
		case kind == clustertree.ClusterKind.GroupKind():
			return clusters, nil
		case first.Continue != "" && slices.Contains(summarizedKinds, kind.Kind):
			return nil, nil
		case kind == clustertree.MachineKind.GroupKind():
			return listing.Items(first), nil
		}
		list := &unstructured.UnstructuredList{}
		mapping, err := c.RESTMapper().RESTMapping(kind)
		if err == nil {
			list.SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind(kind.Kind + "List"))
			err = c.List(ctx, list, client.InNamespace(namespace))
		}
		if meta.IsNoMatchError(err) || apierrors.IsForbidden(err) {
			return nil, nil
		}
		return append([]client.Object{}, listing.Items(list)...), err
	})
	found := map[client.ObjectKey][]diagnosis.Finding{}
	for i := 0; i < len(clusters) && err == nil; i++ {
		key := client.ObjectKeyFromObject(clusters[i])
		var one verdict
		one, err = all.examine(key, now)
		found[key] = one.findings
	}
	return found, err
}

// summarizedKinds are most objects of a fleet, and their conditions reach the Cluster.
var summarizedKinds = []string{
	clustertree.MachineKind.Kind, clustertree.MachineSetKind.Kind, clustertree.KubeadmConfigKind.Kind,
	clustertree.DockerMachineKind.Kind, clustertree.DevMachineKind.Kind, clustertree.DockerClusterKind.Kind, clustertree.DevClusterKind.Kind,
}

// Summary returns the first finding that is not planned in one line; empty if there is none.
func Summary(list []diagnosis.Finding, now time.Time) string {
	list = slices.DeleteFunc(slices.Clone(list), func(f diagnosis.Finding) bool { return f.LevelAt(now) == diagnosis.Planned })
	if len(list) == 0 {
		return ""
	}
	text := terminal.Truncate(diagnosis.CauseText(list[0].Problem), 200)
	if len(list) > 1 {
		text += " (and " + phrase.Plural(len(list)-1, "other finding") + ")"
	}
	return text
}
