// SPDX-License-Identifier: Apache-2.0

package kubeletcertificates

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/credentials/kubeletserving"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, cluster := Snapshot{Now: reader.Now()}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil || !kubeletserving.Enabled(cluster) {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	source, hasKubelets := reader.Workloads().(engine.ServingRequests)
	if paused, _ := lifecycle.Paused(cluster, cluster); paused || !hasKubelets {
		return s, nil
	}
	var list clusterv1.MachineList
	if err := reader.List(ctx, &list, client.InNamespace(key.Namespace), indexes.ForCluster(key.Name), client.UnsafeDisableDeepCopy); err != nil {
		return s, fmt.Errorf("list Machines: %w", err)
	}
	s.Machines = slices.DeleteFunc(list.Items, func(m clusterv1.Machine) bool { return m.Spec.ClusterName != key.Name })
	if !slices.ContainsFunc(s.Machines, func(m clusterv1.Machine) bool {
		return m.Status.NodeRef.Name != "" && addons.RunsPods(m.Spec.ProviderID)
	}) {
		return s, nil
	}
	requests, err := source.PendingServingRequests(key)
	s.Requests = plan.Observed(requests, err, s.Now)
	if ref := cluster.Spec.ControlPlaneRef; len(requests) > 0 && ref.Kind == "KubeadmControlPlane" {
		s.ControlPlane = &controlplanev1.KubeadmControlPlane{}
		if err := reader.Get(ctx, engine.Key{Namespace: key.Namespace, Name: ref.Name}, s.ControlPlane); err != nil {
			return s, fmt.Errorf("read KubeadmControlPlane %s: %w", ref.Name, err)
		}
	}
	return s, nil
}
