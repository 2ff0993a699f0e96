// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func (t *tool) getMachinesCommand() *cobra.Command {
	return t.listCommand(&cobra.Command{
		Use: "machines [NAME...]", Aliases: []string{"machine"}, Short: "List the machines of clusters",
		Long: "List all Machines, or the named ones. -o wide adds the address, the Node, the group and the failure domain.",
		Example: `  slipway get machines
  slipway get machines --cluster demo --watch
  slipway get machines -l cluster.x-k8s.io/control-plane -o wide`,
	}, listedKind{
		kind: clustertree.MachineKind, empty: &clusterv1.MachineList{}, plural: "Machines", ofClusters: true, rows: machineRows,
		none: func(_ context.Context, l *lister) string { return "No Machines in " + l.where() + "." },
	})
}

func machineRows(_ context.Context, l *lister, objects []client.Object) ([][]string, error) {
	rows := [][]string{{"NAMESPACE", "NAME", "CLUSTER", "ROLE", "PHASE", "READY", "UP-TO-DATE", "VERSION", "AGE", "ADDRESS", "NODE", "GROUP", "FAILURE DOMAIN"}}
	const narrow = 9
	for _, machine := range valuesOf[clusterv1.Machine](objects) {
		status := func(name string) string {
			return string(ptr.Deref(conditions.Find(machine.Status.Conditions, name), metav1.Condition{}).Status)
		}
		role, addresses := "worker", map[clusterv1.MachineAddressType]string{}
		if machines.IsControlPlane(&machine) {
			role = "control-plane"
		}
		for _, address := range slices.Backward(machine.Status.Addresses) {
			addresses[address.Type] = address.Address
		}
		group := cmp.Or(machine.Labels[clusterv1.MachineDeploymentNameLabel], ptr.Deref(metav1.GetControllerOf(&machine), metav1.OwnerReference{}).Name)
		rows = append(rows, []string{
			machine.Namespace, machine.Name, machine.Spec.ClusterName, role, machine.Status.Phase, status(clusterv1.ReadyCondition),
			status(clusterv1.UpToDateCondition), machine.Spec.Version, age(l.now(), machine.CreationTimestamp.Time),
			cmp.Or(addresses[clusterv1.MachineInternalIP], addresses[clusterv1.MachineExternalIP]), machine.Status.NodeRef.Name, group, machine.Spec.FailureDomain,
		})
	}
	return selectColumns(rows, narrow, l.target.allNamespaces, l.output.format == formatWide), nil
}
