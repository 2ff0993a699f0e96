// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustercheck"
)

func (t *tool) checkCommand() *cobra.Command {
	var target targetFlags
	var options clustercheck.Options
	var output format
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Prove that a cluster runs workloads",
		Long: `Run a Pod on each node, and check logs, exec, large packets between the Pods, a Service and DNS. If the
cluster has the matching add-ons, also check a NetworkPolicy, a volume, a Service of type LoadBalancer and
metrics.

The command works in a namespace of its own, which it removes, also after Ctrl-C. It exits with 1 if a check fails.`,
		Example: `  slipway check cluster demo

  # a cluster with your own network and storage, in a closed network
  slipway check cluster demo --also policy,volume --image registry.example.org/busybox:1.37 -o json`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.runClusterCheck(command.Context(), target, arguments[0], options, output)
		},
		ValidArgsFunction: t.completeClusters(&target),
	}
	target.addFlags(command)
	output.addFlag(command)
	f := command.Flags()
	f.StringVar(&options.Image, "image", "", "image with busybox (default: Slipway's on the nodes, else one from registry.k8s.io)")
	addTimeoutFlag(command, &options.Timeout, 0, zeroAllowed, "time after which a check counts as failed (default: 45s, and 1s more for every 10 nodes)")
	f.StringSliceVar(&options.Also, "also", nil, "also run these checks, for components that you have installed yourself: policy, volume, load-balancer, metrics")
	return commandGroup("check", "Check that clusters work", "  slipway check cluster demo", command)
}

func (t *tool) runClusterCheck(ctx context.Context, target targetFlags, name string, options clustercheck.Options, output format) error {
	if err := options.Validate(); err != nil {
		return err
	}
	m, cluster, err := t.findCluster(ctx, target, name, harmlessUse)
	if err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(cluster)
	fmt.Fprintf(t.err, "Checking Cluster %s. After Ctrl-C, the cleanup takes some seconds.\n", key)
	connected, disconnect := context.WithCancel(context.WithoutCancel(ctx)) // for the cleanup
	defer disconnect()
	configFor := func(text []byte) (*rest.Config, error) {
		return t.wiring.WorkloadConfig(t.newPlanner(m, planFlags{}).Route(connected, key, text))
	}
	report, err := clustercheck.Run(ctx, m.client, cluster, configFor, options)
	if err != nil {
		return err
	}
	if output == formatTable {
		err = writeTable(t.out, clusterCheckRows(report))
	} else {
		err = output.print(t.out, report)
	}
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	if !report.Passed {
		return fmt.Errorf("Cluster %s fails: %s", key, strings.Join(report.Named(clustercheck.Failed), ", "))
	}
	fmt.Fprintf(t.err, "Cluster %s works: %d of %d checks passed in %.0fs.\n", key, len(report.Named(clustercheck.Passed)), len(report.Checks), report.Seconds)
	return nil
}

func clusterCheckRows(report clustercheck.Report) [][]string {
	rows := [][]string{{"CHECK", "RESULT", "DETAIL"}}
	for _, check := range report.Checks {
		rows = append(rows, []string{check.Name, string(check.Status), check.Message})
		if check.Advice != "" {
			rows = append(rows, []string{"", "", check.Advice})
		}
	}
	return rows
}
