// SPDX-License-Identifier: Apache-2.0

// Package dnsspread evicts one Pod of CoreDNS when all share a Node although another would take one. kubeadm asks the scheduler to spread
// them, but they start on the first Node, and Kubernetes moves no running Pod (docs/adr/0092-no-single-server.md). In a new cluster it also
// shortens the period of their readiness probe.
package dnsspread

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
)

// Controller returns the controller for the Clusters that have a KubeadmControlPlane.
func Controller() engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: "dnsspread", Kind: clusterKind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(func(o client.Object) string {
				return fmt.Sprint(o.GetGeneration(), isActive(o.(*clusterv1.Cluster)))
			}),
			engine.Owns(&controlplanev1.KubeadmControlPlane{}, clusterKind.GroupKind()).WhenChanged(func(o client.Object) string {
				return fmt.Sprint(managesDNS(o), len(o.GetOwnerReferences()))
			}),
			engine.WatchesWorkloads(func(_ context.Context, _ engine.Reader, event engine.WorkloadEvent) []engine.Key {
				if event.Node != nil && !addons.RunsPods(event.Node.Spec.ProviderID) {
					return nil
				}
				return []engine.Key{event.Cluster}
			}),
		},
		Outputs: []engine.Output{engine.WritesWorkload(deploymentKind, "patch"), engine.WritesWorkload(setKind, "patch"), engine.WritesWorkload(podKind, "evict")},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: Plan,
	}
}
