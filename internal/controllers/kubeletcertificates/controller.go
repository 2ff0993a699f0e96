// SPDX-License-Identifier: Apache-2.0

package kubeletcertificates

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials/kubeletserving"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
)

const name = "kubeletcertificates"

// Controller returns the controller that approves serving certificates of kubelets.
func Controller() engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: clusterv1.GroupVersion.WithKind("Cluster"),
		Inputs: []engine.Input{
			engine.Watches(&clusterv1.Cluster{}, func(_ context.Context, _ engine.Reader, cluster client.Object) []engine.Key {
				if !concerns(cluster.(*clusterv1.Cluster)) {
					return nil
				}
				return []engine.Key{client.ObjectKeyFromObject(cluster)}
			}).WhenChanged(func(cluster client.Object) string {
				return fmt.Sprint(cluster.GetGeneration(), cluster.GetAnnotations())
			}),
			engine.Watches(&clusterv1.Machine{}, clusterOf).WhenChanged(watchedMachineFields),
			engine.Watches(&controlplanev1.KubeadmControlPlane{}, clusterOf).WhenChanged(func(o client.Object) string {
				return fmt.Sprint(o.GetGeneration(), o.GetLabels())
			}),
			engine.WatchesWorkloads(func(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
				if event.Node != nil {
					return nil
				}
				return ifEnabled(ctx, reader, event.Cluster)
			}),
		},
		Outputs: []engine.Output{engine.WritesWorkload(requestKind, "patch approval")},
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

// concerns includes a Cluster that no longer asks for approvals, until the engine has removed its outcome.
func concerns(cluster *clusterv1.Cluster) bool {
	return kubeletserving.Enabled(cluster) || outcomes.Of(cluster.Status.Conditions, name) != nil
}

func watchedMachineFields(object client.Object) string {
	machine, ok := object.(*clusterv1.Machine)
	if !ok {
		return ""
	}
	return fmt.Sprint(machine.Labels, machine.Spec.ProviderID, machine.Status.NodeRef, machine.Status.Addresses)
}

func clusterOf(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	return ifEnabled(ctx, reader, engine.Key{Namespace: object.GetNamespace(), Name: object.GetLabels()[clusterv1.ClusterNameLabel]})
}

func ifEnabled(ctx context.Context, reader engine.Reader, key engine.Key) []engine.Key {
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || !kubeletserving.Enabled(cluster) {
		return nil
	}
	return []engine.Key{key}
}
