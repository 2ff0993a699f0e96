// SPDX-License-Identifier: Apache-2.0

// Package hostreboot takes the hosts of a Cluster through reboots and maintenance. Package hostcare describes the steps.
package hostreboot

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// Nodes reads the hosts of Machines.
type Nodes interface {
	Report(ctx context.Context, machine *clusterv1.Machine, patchID string) (hostcare.Report, error)
}

// Controller returns the controller. It reconciles Clusters, so that only one of their hosts begins at a time.
func Controller(nodes Nodes) engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(watchedClusterFields),
			engine.Watches(&clusterv1.Machine{}, busyCluster),
			engine.Watches(&clusterv1.MachineDeployment{}, busyCluster),
			engine.Watches(&hostsv1.Host{}, engine.ClusterOfHost),
			gates.Input(nil),
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch"),
			engine.Writes(machineKind, "patch"),
			engine.Writes(secretKind, "delete"),
			engine.Operates(hostcare.System),
		},
		Observe: observer{nodes}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan:        Plan,
		Concurrency: 50,
	}
}

func watchedClusterFields(cluster client.Object) string {
	return fmt.Sprint(cluster.GetGeneration(), cluster.GetLabels(), cluster.GetAnnotations())
}

func hostHasWork(host *hostsv1.Host) bool {
	return host.Status.System.RebootRequired || metav1.HasAnnotation(host.ObjectMeta, hostsv1.MaintenanceAnnotation)
}

func machineHasWork(machine *clusterv1.Machine) bool {
	return machine.Annotations[hostcare.RecordAnnotation] != "" || hostcare.LastOf(machine).StillAsks
}

// busyCluster includes each Machine on a Host, whose Host may have asked before the Machine was in the cache or was resumed.
func busyCluster(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	key := engine.Key{Namespace: object.GetNamespace(), Name: machines.SpecClusterName(object)}
	if machine, isMachine := object.(*clusterv1.Machine); isMachine {
		if hostcare.OnHost(machine) {
			return []engine.Key{key}
		}
		return nil
	}
	if cluster := (&clusterv1.Cluster{}); reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy) == nil && hostcare.RunOf(cluster).Active() {
		return []engine.Key{key}
	}
	return nil
}
