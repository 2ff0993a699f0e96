// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var listedHosts = listedKind{
	kind: clustertree.HostKind, empty: &hostsv1.HostList{}, plural: "Hosts", ofClusters: true,
	rows: func(_ context.Context, l *lister, objects []client.Object) ([][]string, error) {
		return hostRows(valuesOf[hostsv1.Host](objects), l.target.allNamespaces, l.output.format == formatWide), nil
	},
	none: func(_ context.Context, l *lister) string { return noHostsText(l.where(), l.m.namespace) },
}

func (t *tool) getHostsCommand() *cobra.Command {
	return t.listCommand(&cobra.Command{
		Use: "hosts [NAME...]", Aliases: []string{"host"}, Short: "List Hosts with their states",
		Example: "  slipway get hosts\n  slipway get hosts --cluster demo -o wide\n  slipway get hosts -l rack=a -o name",
	}, listedHosts)
}

func (t *tool) hostListCommand() *cobra.Command {
	return t.listCommand(&cobra.Command{
		Use: "list [HOST...]", Short: "List Hosts with their states", Example: "  slipway host list\n  slipway host list --all-namespaces -o wide",
	}, listedHosts)
}

func noHostsText(where, namespace string) string {
	return fmt.Sprintf("No Hosts in %s; add some with: slipway host add USER@ADDRESS --key FILE%s", where, operations.NamespaceFlag(namespace))
}

func hostRows(list []hostsv1.Host, withNamespace, wide bool) [][]string {
	rows := [][]string{
		{"NAMESPACE", "NAME", "ADDRESS", "STATE", "CLUSTER", "CPUS", "MEMORY", "FINDINGS", "MACHINE", "FAILURE DOMAIN", "ARCHITECTURE", "SYSTEM", "ALLOWS FILES"},
	}
	const narrow = 8
	for _, host := range list {
		system, claim, cpus, memory := host.Status.System, hostsv1.HostClaim{}, "", ""
		if host.Spec.Claim != nil {
			claim = *host.Spec.Claim
		}
		if system.CPUs > 0 {
			cpus, memory = strconv.Itoa(int(system.CPUs)), fmt.Sprintf("%.1fGi", float64(system.Memory.Value())/(1<<30))
		}
		var checks []string
		for _, finding := range host.Status.Findings {
			checks = append(checks, string(finding.Check))
		}
		if system.RebootRequired {
			checks = append(checks, "RebootRequired")
		}
		state := string(host.Status.State)
		if _, requested := host.Annotations[hostsv1.MaintenanceAnnotation]; requested {
			state = strings.TrimPrefix(state+",Maintenance", ",")
		}
		row := []string{
			host.Namespace, host.Name, host.Spec.Address, state, claim.Cluster, cpus, memory, strings.Join(slices.Compact(checks), ","),
			claim.Machine, host.Spec.FailureDomain, system.Architecture, system.OperatingSystem, strconv.FormatBool(host.Spec.AllowFiles),
		}
		rows = append(rows, row)
	}
	return selectColumns(rows, narrow, withNamespace, wide)
}
