// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) maintenanceCommand() *cobra.Command {
	return commandGroup("maintenance", "Override the maintenance windows of clusters", "  slipway maintenance override demo --for 2h", t.overrideCommand())
}

func (t *tool) overrideCommand() *cobra.Command {
	var target targetFlags
	var length time.Duration
	var end bool
	command := &cobra.Command{
		Use:   "override CLUSTER",
		Short: "Allow planned work on a cluster now, for a limited time",
		Long: `Allow the rollouts, updates, reboots and rotations of one cluster outside its maintenance windows, also during
a freeze. All waiting work starts now, except automatic patch upgrades, which still begin only in a window.
When the override ends, work on a machine that has already begun is completed, and the remaining machines wait
for the next window.

The command first prints the work that starts. If there is any, it gives you ten seconds at a terminal to
press Ctrl-C.`,
		Example: `  slipway maintenance override demo --for 2h

  # end it early
  slipway maintenance override demo --end`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			if end && length != 0 {
				return operations.UsageErrorf("--for and --end exclude each other")
			}
			if err := rollout.CheckOverride(length); err != nil && !end {
				return err
			}
			m, cluster, err := t.findCluster(command.Context(), target, arguments[0], destructiveUse)
			if err != nil {
				return err
			}
			if !end {
				if err := t.announceOverride(command.Context(), m, cluster, length); err != nil {
					return err
				}
			}
			result, err := rollout.OverrideWindows(command.Context(), m.client, cluster, t.now(), length)
			if err == nil {
				fmt.Fprintln(t.out, terminal.EscapeLine(result))
			}
			return err
		},
		ValidArgsFunction: t.completeClusters(&target),
	}
	target.addFlags(command)
	command.Flags().DurationVar(&length, "for", 0, "length of the override, such as 2h; at most 168h")
	command.Flags().BoolVar(&end, "end", false, "end the override now")
	return command
}

// announceOverride prints the work that waits. The conditions also have the work that no forecast simulates, such as reboots.
func (t *tool) announceOverride(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, length time.Duration) error {
	key := client.ObjectKeyFromObject(cluster)
	tree, _ := m.readClusterTree(ctx, cluster) // an override needs only the right to change the Cluster
	work := rollout.HeldWork(tree)
	if len(work) == 0 && rollout.WindowNotice(ctx, m.client, key, t.now()) == "" {
		return nil
	}
	object := &unstructured.Unstructured{Object: clustertree.OfCluster(cluster).Content()}
	object.SetGroupVersionKind(clustertree.ClusterKind)
	work = append(work, t.effectsOf(ctx, m, cluster, object, rollout.OverridePatch(t.now().Add(length)))...)
	if len(work) == 0 {
		return nil
	}
	printSection(t.err, fmt.Sprintf("The override starts all work that waits in Cluster %s:", key), work)
	return t.pauseAtTerminal(ctx, "override", "keep waiting")
}

// noteWindow reports a closed window before or after a command starts planned work.
func (t *tool) noteWindow(ctx context.Context, m *managementCluster, cluster client.ObjectKey) {
	t.windowNotice = rollout.WindowNotice(ctx, m.client, cluster, t.now())
	if t.windowNotice != "" {
		t.printNote("%s", t.windowNotice)
	}
}

// errHeld ends a wait whose time is over before the next maintenance window.
var errHeld = errors.New("no maintenance window opens within the time limit of this command")

// reportHold names each closed window once.
func (t *tool) reportHold(a clusterWait, tree clustertree.Tree, problems []diagnosis.Problem, deadline time.Time, p *progress) error {
	text, late := rollout.HeldByWindow(tree, problems, deadline)
	if text == "" || !a.planned {
		return nil
	}
	if text != t.windowNotice {
		t.windowNotice = text
		p.println("Note: %s", text)
	}
	if !late {
		return nil
	}
	p.failed()
	advice := ""
	if a.operation == "upgrade" { // only its workers depend on the command
		advice = rollout.WindowAdvice(tree.Window.Opens, t.now())
	}
	return fmt.Errorf("Cluster %s is not %s yet: %w. The %s continues in the next window%s", a.key, a.targetState, errHeld, a.operation,
		advice)
}
