// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/addons/delivering"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// deliveryFlags belong to the commands that change the images or registries of a cluster.
type deliveryFlags struct {
	target  targetFlags
	cluster string
	timeout time.Duration
}

func (t *tool) addClusterFlag(command *cobra.Command, flags *deliveryFlags, help string) {
	flags.target.addFlags(command)
	command.Flags().StringVar(&flags.cluster, "cluster", "", help)
	_ = command.RegisterFlagCompletionFunc("cluster", func(command *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return t.completeClusters(&flags.target)(command, nil, prefix)
	})
}

// deliveryCall is such a command with its checked Cluster.
type deliveryCall struct {
	flags      deliveryFlags
	management *managementCluster
	cluster    *clusterv1.Cluster
	arguments  []string
}

func (t *tool) deliveryCommand(feature features.Feature, command *cobra.Command, run func(context.Context, deliveryCall) error) *cobra.Command {
	var flags deliveryFlags
	t.addClusterFlag(command, &flags, "name of the cluster")
	addTimeoutFlag(command, &flags.timeout, 20*time.Minute, zeroAllowed, "how long to wait for the machines; 0 does not wait")
	command.RunE = func(command *cobra.Command, arguments []string) error {
		if flags.cluster == "" {
			return operations.UsageErrorf("%s needs --cluster NAME", command.CommandPath())
		}
		m, cluster, err := t.findCluster(command.Context(), flags.target, flags.cluster, destructiveUse)
		if err != nil {
			return err
		}
		if err := delivering.Check(command.Context(), m.client, cluster, feature); err != nil {
			return err
		}
		return run(command.Context(), deliveryCall{flags, m, cluster, arguments})
	}
	return command
}

// waitForDelivery prints the result, which it continues with the number of machines.
func (t *tool) waitForDelivery(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, timeout time.Duration, result string) error {
	p := newProgress(t.err, t.now)
	if timeout == 0 {
		p.println("Cluster %s has the change; the controllers take it to the machines.", cluster.Name)
		return nil
	}
	p.start("Updating the machines")
	last, err := delivering.Wait(ctx, m.client, client.ObjectKeyFromObject(cluster), timeout, func(now delivering.Progress) {
		p.setAmount(fmt.Sprintf("%d of %d", len(now.Done), len(now.Done)+len(now.Pending)+len(now.Problems)))
	})
	if err != nil {
		p.failed()
		return err
	}
	p.done("")
	if len(last.Done) == 0 {
		fmt.Fprintf(t.out, "No machine of Cluster %s runs yet; each gets the change when it starts.\n", cluster.Name)
		return nil
	}
	fmt.Fprintf(t.out, "%s on %s of Cluster %s.\n", result, phrase.Plural(len(last.Done), "machine"), cluster.Name)
	if len(last.Later) > 0 {
		t.printNote("these Machines follow when they have started: %s", plan.JoinFirst(last.Later, 3, ", "))
	}
	return nil
}
