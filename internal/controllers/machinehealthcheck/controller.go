// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// The roles of provider kinds.
const (
	roleTemplate = "InfraRemediationTemplate"
	roleRequest  = "InfraRemediation"
)

// Controller returns the MachineHealthCheck controller.
func Controller() engine.Controller[Snapshot, clusterv1.MachineHealthCheckStatus] {
	return engine.Controller[Snapshot, clusterv1.MachineHealthCheckStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.MachineHealthCheck{}),
			engine.Watches(&clusterv1.MachineHealthCheck{}, otherHealthChecks),
			engine.Watches(&clusterv1.Machine{}, healthChecksOfMachine),
			engine.Watches(&clusterv1.Cluster{}, healthChecksOfCluster).WhenChanged(watchedClusterFields),
			engine.WatchesContract(roleTemplate, healthChecksOfTemplate),
			engine.WatchesContract(roleRequest, healthChecksOfRequest),
			engine.WatchesWorkloadNodes(healthChecksOfNode),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(machineKind, "patch status"),
			engine.WritesContract(roleRequest, "create", "delete"),
		},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.HealthCheck == nil {
				return nil
			}
			return s.HealthCheck
		},
		Plan:        Plan,
		Invariants:  invariants,
		Concurrency: 50,
		// No controller reads them, and they change with each new Machine.
		DebouncedStatusFields: []string{"expectedMachines", "currentHealthy", "remediationsAllowed", "targets"},
	}
}

// otherHealthChecks returns the other MachineHealthChecks of the cluster, because together they determine which one checks a
// Machine.
func otherHealthChecks(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	healthCheck, ok := object.(*clusterv1.MachineHealthCheck)
	if !ok {
		return nil
	}
	return healthChecksWhere(ctx, reader, healthCheck.Namespace, func(other *clusterv1.MachineHealthCheck) bool {
		return other.Name != healthCheck.Name && other.Spec.ClusterName == healthCheck.Spec.ClusterName
	}, indexes.ForCluster(healthCheck.Spec.ClusterName))
}

// healthChecksOfMachine returns all MachineHealthChecks of the cluster, because the ones that no longer select a Machine have
// to remove their conditions.
func healthChecksOfMachine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine, ok := object.(*clusterv1.Machine)
	if !ok {
		return nil
	}
	return healthChecksOfClusterName(ctx, reader, machine.Namespace, machine.Spec.ClusterName)
}

func healthChecksOfCluster(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return healthChecksOfClusterName(ctx, reader, cluster.GetNamespace(), cluster.GetName())
}

func healthChecksOfNode(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
	return healthChecksOfClusterName(ctx, reader, event.Cluster.Namespace, event.Cluster.Name)
}

func healthChecksOfTemplate(ctx context.Context, reader engine.Reader, template client.Object) []engine.Key {
	group := template.GetObjectKind().GroupVersionKind().GroupKind()
	return healthChecksWhere(ctx, reader, template.GetNamespace(), func(h *clusterv1.MachineHealthCheck) bool {
		return templateRef(h).GroupKind() == group && templateRef(h).Name == template.GetName()
	})
}

// healthChecksOfRequest returns the MachineHealthChecks whose template creates objects of this kind.
func healthChecksOfRequest(ctx context.Context, reader engine.Reader, request client.Object) []engine.Key {
	group := request.GetObjectKind().GroupVersionKind().GroupKind()
	return healthChecksWhere(ctx, reader, request.GetNamespace(), func(h *clusterv1.MachineHealthCheck) bool {
		return requestRef(h, request.GetName()).GroupKind() == group
	})
}

func healthChecksOfClusterName(ctx context.Context, reader engine.Reader, namespace, clusterName string) []engine.Key {
	return healthChecksWhere(ctx, reader, namespace, func(h *clusterv1.MachineHealthCheck) bool { return h.Spec.ClusterName == clusterName },
		indexes.ForCluster(clusterName))
}

func healthChecksWhere(ctx context.Context, reader engine.Reader, namespace string, matches func(*clusterv1.MachineHealthCheck) bool,
	options ...client.ListOption,
) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.MachineHealthCheckList{}, matches, append(options, client.InNamespace(namespace))...)
}

// watchedClusterFields returns the fields that determine whether and since when Machines are checked.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok {
		return ""
	}
	s := Snapshot{Cluster: cluster}
	fields := []any{cluster.Generation, cluster.DeletionTimestamp != nil, infrastructureProvisioned(s).ok, controlPlaneInitialized(s).ok}
	fields = append(fields, restore.InProgress(cluster))
	for _, conditionType := range machines.NodeStartupConditions {
		if condition := conditions.Find(cluster.Status.Conditions, conditionType); condition != nil {
			fields = append(fields, condition.Status, condition.LastTransitionTime.Unix())
		}
	}
	return fmt.Sprintln(fields...)
}
