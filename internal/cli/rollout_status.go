// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) rolloutStatusCommand() *cobra.Command {
	var flags targetFlags
	var watch bool
	var timeout time.Duration
	command := &cobra.Command{
		Use:   "status KIND/NAME",
		Short: "Wait until the machines of a cluster or a group are as specified",
		Long: `Show the progress of a Cluster, a control plane, a MachineDeployment or a MachinePool until it has the desired
number of machines, and all are up to date and available. This covers scaling, upgrades, restarts and updates in place.
For a chart, it waits for the releases on all its clusters.
The command fails as soon as a problem needs your action, and names it.`,
		Example: `  slipway rollout status cluster/demo
  slipway rollout status machinedeployment/demo-workers --timeout 10m

  # print the present state, and do not wait
  slipway rollout status cluster/demo --watch=false`,
		Args: oneObject,
		RunE: func(command *cobra.Command, arguments []string) error {
			deadline := time.Now().Add(cmp.Or(timeout, operations.Forever))
			if word, name, err := parseObjectArgument(command, arguments); err == nil && kindOfWord(word) == chartArgument {
				return t.chartStatus(command.Context(), flags, name, watch, deadline)
			}
			m, key, group, err := t.findGroup(command, flags, arguments, harmlessUse)
			if err != nil {
				return err
			}
			var status rollout.Status
			if group != nil {
				status.Only = []string{group.String()}
			}
			if !watch {
				return t.printRollout(command.Context(), m, key, status)
			}
			return t.waitForRollout(command.Context(), m, key, status, deadline)
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	command.Flags().BoolVarP(&watch, "watch", "w", true, "wait for the end of the rollout")
	addTimeoutFlag(command, &timeout, 0, zeroAllowed, "fail after this time; 0: no limit")
	return command
}

// findGroup connects, and returns the Cluster and the group that KIND/NAME names. The group is nil if that is the Cluster itself.
func (t *tool) findGroup(command *cobra.Command, flags targetFlags, arguments []string, use nameUse,
) (m *managementCluster, key client.ObjectKey, group *rollout.Group, err error) {
	ctx := command.Context()
	word, name, err := parseObjectArgument(command, arguments)
	if err == nil {
		m, err = t.connect(ctx, flags)
	}
	if err != nil {
		return nil, key, nil, err
	}
	kind, err := m.findKind(word)
	if err = cmp.Or(m.checkInstalled(), err); err == nil {
		key.Namespace, err = t.findNamespace(ctx, m, kind, name, use)
	}
	key.Name = name
	if err != nil || kind.GroupKind() == clustertree.ClusterKind.GroupKind() {
		return m, key, nil, err
	}
	object, err := m.getObject(ctx, kind, key)
	if err != nil {
		return nil, key, nil, err
	}
	tree, err := m.readClusterTreeOf(ctx, object)
	if err != nil {
		return nil, key, nil, err
	}
	found, err := rollout.FindGroup(tree, object)
	return m, client.ObjectKey{Namespace: key.Namespace, Name: clustertree.ClusterNameOf(object)}, &found, err
}

func (t *tool) readRollout(ctx context.Context, m *managementCluster, key client.ObjectKey, status rollout.Status) (string, clustertree.Tree, error) {
	plans := t.plansIfAllowed(ctx, m, key, rollout.StartingControllers...)
	tree, err := m.treeReader(key)(ctx)
	if err != nil {
		return "", tree, err
	}
	tree.Now = t.now()
	return status.NotStarted(ctx, m.client, tree.Cluster, plans), tree, nil
}

func (t *tool) printRollout(ctx context.Context, m *managementCluster, key client.ObjectKey, status rollout.Status) error {
	notStarted, tree, err := t.readRollout(ctx, m, key, status)
	if err != nil {
		return err
	}
	steps := status.Steps(tree)
	for _, step := range steps {
		fmt.Fprintln(t.out, terminal.EscapeLine(step.Title+": "+cmp.Or(step.Detail, "complete")))
	}
	if notStarted != "" && diagnosis.AllDone(steps) {
		fmt.Fprintln(t.out, terminal.EscapeLine("Next: "+notStarted))
	}
	if text, _ := rollout.HeldByWindow(tree, status.Problems(tree), t.now()); text != "" {
		t.printNote("%s", text)
	}
	if problems := diagnosis.WithoutOutdated(tree, status.Problems(tree), nil); len(problems) > 0 && problems[0].NeedsAction {
		t.warnf("%s", diagnosis.ProblemSummary(problems[0]))
	} else {
		t.warnOfBlock(tree)
	}
	return nil
}

func timeLeft(deadline time.Time) time.Duration {
	return max(time.Until(deadline).Round(time.Second), time.Second)
}

func (t *tool) waitForRollout(ctx context.Context, m *managementCluster, key client.ObjectKey, status rollout.Status, deadline time.Time) error {
	p := newProgress(t.err, t.now)
	var first clustertree.Tree
	tree, err := rollout.Await{
		Status: status, Interval: time.Second,
		Read: func(ctx context.Context) (string, clustertree.Tree, error) {
			notStarted, tree, err := t.readRollout(ctx, m, key, status)
			if first.Cluster == nil {
				first = tree
			}
			return notStarted, tree, err
		},
		Report: func(detail string) {
			p.start("Waiting for the controllers")
			p.setDetail(detail)
		},
		Watch: func(ctx context.Context) error {
			kinds, err := m.upgradeKinds(ctx, key)
			if err != nil {
				return err
			}
			return t.waitFor(ctx, m, clusterWait{
				key: key, timeout: timeLeft(deadline), operation: "rollout", targetState: "up to date", kinds: kinds, steps: status.Steps, problems: status.Problems,
				planned: true,
			}, p)
		},
	}.Run(ctx, deadline)
	if err != nil {
		p.failed()
		return err
	}
	p.done("")
	t.warnOfBlock(tree)
	for _, sentence := range tree.AddressesLeftSince(first) {
		t.printNote("%s", sentence)
	}
	p.println("%s", status.Summary(tree))
	return nil
}
