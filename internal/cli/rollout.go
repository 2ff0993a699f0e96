// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// rolloutKinds are the kinds whose machines roll out, with their names on the command line.
var rolloutKinds = map[schema.GroupVersionKind][]string{
	clustertree.MachineDeploymentKind:   {"machinedeployment", "machinedeployments", "md"},
	clustertree.KubeadmControlPlaneKind: {"kubeadmcontrolplane", "kubeadmcontrolplanes", "kcp"},
	clustertree.ClusterKind:             {"cluster", "clusters", "cl"},
}

func (t *tool) rolloutCommand() *cobra.Command {
	return commandGroup("rollout", "Follow, restart, pause and resume rollouts, and reboot hosts",
		`  slipway rollout status cluster/demo
  slipway rollout restart machinedeployment/demo-workers
  slipway rollout pause kcp/demo-control-plane`,
		t.rolloutStatusCommand(),
		t.rolloutRebootCommand(),
		t.rolloutVerbCommand("restart", "Replace all machines",
			`Replace all machines of the object by its rollout strategy, even if nothing has changed. The command sets
spec.rollout.after to the current time. On hosts, it first checks that there are enough free Hosts.`, destructiveUse, rollout.Restart),
		t.rolloutVerbCommand("pause", "Pause a rollout",
			`Pause a rollout. The effect depends on the kind:

  MachineDeployment     keeps its number of machines, but replaces none (sets spec.paused)
  KubeadmControlPlane   its controller stops all work (sets the annotation cluster.x-k8s.io/paused)
  Cluster               all controllers stop, so no machine is repaired either (sets spec.paused)
  chart                 no further cluster gets a change (sets the same annotation)

An in-place update that has already reached a node continues.`, harmlessUse, rollout.Pause),
		t.rolloutVerbCommand("resume", "Resume a paused rollout", "Resume a rollout that slipway rollout pause has paused.", destructiveUse, rollout.Resume),
	)
}

func (t *tool) rolloutVerbCommand(verb, short, long string, use nameUse, change rollout.Change) *cobra.Command {
	var flags targetFlags
	command := &cobra.Command{
		Use: verb + " KIND/NAME", Short: short, Long: long,
		Example: fmt.Sprintf("  slipway rollout %s machinedeployment/demo-workers\n  slipway rollout %s kcp/demo-control-plane", verb, verb),
		Args: func(command *cobra.Command, arguments []string) error {
			kind, _, err := parseObjectArgument(command, arguments)
			if err == nil {
				_, err = parseRolloutKind(kind, verb)
			}
			return err
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			word, name, err := parseObjectArgument(command, arguments)
			if err != nil {
				return err
			}
			kind, err := parseRolloutKind(word, verb)
			if err != nil {
				return err
			}
			return t.rollout(command.Context(), flags, kind, name, use, change, verb == "restart")
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	return command
}

func parseRolloutKind(word, verb string) (schema.GroupVersionKind, error) {
	if kindOfWord(word) == chartArgument && verb != "restart" {
		return charts.ChartKind, nil
	}
	for kind, names := range rolloutKinds {
		if slices.Contains(names, strings.TrimSuffix(strings.ToLower(word), "."+kind.Group)) && (kind != clustertree.ClusterKind || verb != "restart") {
			return kind, nil
		}
	}
	return schema.GroupVersionKind{}, operations.UsageErrorf("%q has no rollout; use a machinedeployment (md) or a kubeadmcontrolplane (kcp)", word)
}

func (t *tool) rollout(ctx context.Context, flags targetFlags, kind schema.GroupVersionKind, name string, use nameUse, change rollout.Change,
	restart bool) error {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	namespace, err := t.findNamespace(ctx, m, kind, name, use)
	if err != nil {
		return err
	}
	key := client.ObjectKey{Namespace: namespace, Name: name}
	object, err := m.getObject(ctx, kind, key) // the error suggests similar names
	if err != nil {
		return err
	}
	if restart {
		if err := t.prepareRestartOnHosts(ctx, m, flags, kind, key); err != nil {
			return err
		}
	}
	message, err := rollout.Apply(ctx, m.client, kind, key, change, t.now())
	if err != nil {
		return err
	}
	fmt.Fprintln(t.err, terminal.EscapeLine(message))
	if restart {
		t.noteWindow(ctx, m, client.ObjectKey{Namespace: namespace, Name: clustertree.ClusterNameOf(object)})
	}
	return nil
}
