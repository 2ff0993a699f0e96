// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// addHostCare adds the clusters whose hosts would be drained, patched or rebooted for a request that may have ended long ago.
// The reboots of a policy need no pause, because it still wants them for the hosts that ask.
func addHostCare(ctx context.Context, api client.Reader, differences []Difference) ([]Difference, error) {
	clusters, machines := &clusterv1.ClusterList{}, &clusterv1.MachineList{}
	if err := errors.Join(api.List(ctx, clusters), api.List(ctx, machines)); err != nil {
		return nil, fmt.Errorf("list Clusters and Machines: %w", err)
	}
	for _, cluster := range clusters.Items {
		if run := hostcare.RunOf(&cluster); run.Active() && run.Policy == "" {
			end := shell.Command("slipway rollout reboot %s%s --cancel", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
			d := entryFor(&differences, cluster.Namespace, cluster.Name)
			d.hostCare = append(d.hostCare, fmt.Sprintf("reboots were unfinished in the backup (to end them, run: %s)", end))
		}
	}
	for _, machine := range machines.Items {
		if record := hostcare.RecordOf(&machine); record.Maintenance {
			// slipway host maintain --done would wait for the paused Machine.
			end := shell.Command("kubectl annotate host %s%s %s", record.Host, operations.NamespaceFlag(machine.Namespace), hostsv1.MaintenanceAnnotation+"-")
			d := entryFor(&differences, machine.Namespace, machine.Spec.ClusterName)
			d.hostCare = append(d.hostCare, fmt.Sprintf("Host %s was in maintenance (if that has ended, run: %s)", record.Host, end))
		}
	}
	return differences, nil
}
