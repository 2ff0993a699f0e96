// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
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
spec.rollout.after to the current time. On hosts, it first checks that there are enough free Hosts. It prints
the Machines and the losses before it starts.`, destructiveUse, rollout.Restart),
		t.rolloutVerbCommand("pause", "Pause a rollout",
			`Pause a rollout. The effect depends on the kind:

  MachineDeployment     keeps its number of machines, but replaces none (sets spec.paused)
  KubeadmControlPlane   its controller stops all work (sets the annotation cluster.x-k8s.io/paused)
  Cluster               all controllers stop, so no machine is repaired either (sets spec.paused)
  chart                 no further cluster gets a change (sets the same annotation)

An in-place update that has already reached a node continues.`, harmlessUse, rollout.Pause),
		t.rolloutVerbCommand("resume", "Resume a paused rollout",
			"Resume a rollout that slipway rollout pause has paused. It first prints the effects of the work that was held.", destructiveUse, rollout.Resume),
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
	if use == destructiveUse {
		change = t.announced(ctx, m, change)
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

// announced prints the effects of a change once, before its write. A pause may have held any work.
func (t *tool) announced(ctx context.Context, m *managementCluster, change rollout.Change) rollout.Change {
	shown := false
	return func(object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) (map[string]any, string, error) {
		patch, message, err := change(object, cluster, now)
		if err != nil || patch == nil || shown {
			return patch, message, err
		}
		shown = true
		if object.GroupVersionKind() == charts.ChartKind {
			t.printNote("the remaining Clusters of the chart get its present version and values; see them with: %s",
				shell.Command("slipway describe chart %s%s", object.GetName(), operations.NamespaceFlag(object.GetNamespace())))
		}
		printSection(t.err, fmt.Sprintf("Effects on Cluster %s/%s:", cluster.Namespace, cluster.Name), t.effectsOf(ctx, m, cluster, object, patch))
		return patch, message, ctx.Err()
	}
}
