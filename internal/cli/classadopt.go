// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/simulate"
)

func (t *tool) classCommand() *cobra.Command {
	return commandGroup("class", "Move clusters to ClusterClasses", "  slipway class adopt demo --class small", t.classAdoptCommand())
}

// adoptionOwner is another field manager than that of slipway create, which would otherwise give up all fields that it has set.
const adoptionOwner = client.FieldOwner("slipway-adopt")

type adoptFlags struct {
	target targetFlags
	class  classFlags
	dryRun bool
	// workerClasses are classes by the names of MachineDeployments and MachinePools.
	workerClasses map[string]string
}

func (t *tool) classAdoptCommand() *cobra.Command {
	var flags adoptFlags
	command := &cobra.Command{
		Use:   "adopt CLUSTER --class CLASS",
		Short: "Let an existing cluster follow a ClusterClass, without replacing machines",
		Long: `Let an existing cluster follow a ClusterClass. Its objects keep their names. The command simulates the change
first, and refuses it if it would replace a machine: it then shows the differences, which you can remove
with --set, or by a change of the class or the cluster.`,
		Example: `  slipway class adopt demo --class small --dry-run
  slipway class adopt demo --class small --set registry=registry.example.com`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.adoptCluster(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.class.class, "class", "", "ClusterClass: NAME or NAMESPACE/NAME")
	f.StringArrayVar(&flags.class.values, "set", nil, "value of a variable of the class, such as cpu=4; may be repeated")
	f.StringToStringVar(&flags.workerClasses, "worker-class", nil, "class of each MachineDeployment and MachinePool if there are several, such as demo-gpu=large")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show the effects without changing the cluster")
	return command
}

func (t *tool) adoptCluster(ctx context.Context, flags adoptFlags, name string) error {
	if flags.class.class == "" {
		return usageErrorf("slipway class adopt needs a class: add --class NAME")
	}
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	class, err := t.findClass(ctx, m, flags.class, cluster.Namespace)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return err
	}
	objects, err := adoptionManifests(tree, class, flags)
	if err != nil {
		return err
	}
	effect, err := t.forecastAdoption(ctx, m, objects, client.ObjectKeyFromObject(cluster), client.ObjectKeyFromObject(class))
	if err != nil {
		return err
	}
	switch {
	case effect.Refused != "":
		return fmt.Errorf("Cluster %s/%s cannot follow ClusterClass %s: %s", cluster.Namespace, cluster.Name, class.Name, effect.Refused)
	case effect.ControlPlaneMachines+effect.Workers > 0:
		return fmt.Errorf("Cluster %s/%s differs from ClusterClass %s, which would replace %s; remove these differences with --set, or change the class or the cluster:\n  %s", cluster.Namespace, cluster.Name, class.Name,
			plural(int(effect.ControlPlaneMachines+effect.Workers), "machine"), strings.Join(effect.Changes, "\n  "))
	}
	if flags.dryRun {
		fmt.Fprintf(t.out, "Cluster %s/%s can follow ClusterClass %s; no machine is replaced.\n", cluster.Namespace, cluster.Name, class.Name)
		return nil
	}
	// The Cluster is last: the controller acts when it has a topology, and then finds the labels on the other objects.
	for _, object := range objects {
		if err := m.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), adoptionOwner, client.ForceOwnership); err != nil {
			return fmt.Errorf("write %s %s: %w", object.GetKind(), object.GetName(), withoutSecrets(err, object))
		}
	}
	fmt.Fprintf(t.out, "Cluster %s/%s follows ClusterClass %s. Change it in spec.topology from now on.\n", cluster.Namespace, cluster.Name, class.Name)
	return nil
}

// adoptionManifests returns the labels of the workers and the topology of the Cluster.
func adoptionManifests(tree clustertree.Tree, class *clusterv1.ClusterClass, flags adoptFlags) ([]*unstructured.Unstructured, error) {
	cluster := tree.Cluster
	switch {
	case cluster.Spec.Topology.IsDefined():
		return nil, fmt.Errorf("Cluster %s already follows ClusterClass %s; change spec.topology.classRef to choose another one", cluster.Name, cluster.Spec.Topology.ClassRef.Name)
	case tree.ControlPlane == nil:
		return nil, fmt.Errorf("Cluster %s has no control plane; create it first", cluster.Name)
	}
	variables, err := variableValues(class, flags.class.values)
	if err != nil {
		return nil, err
	}
	topology := clusterv1.Topology{
		ClassRef: clusterv1.ClusterClassRef{Name: class.Name}, Version: contract.FullVersion(tree.ControlPlane.DesiredVersion()), Variables: variables,
		ControlPlane: clusterv1.ControlPlaneTopology{Replicas: tree.ControlPlane.Replicas().Desired},
	}
	if class.Namespace != cluster.Namespace {
		topology.ClassRef.Namespace = class.Namespace
	}
	adopted := workersAdoption{cluster: cluster.Name, class: class, chosen: maps.Clone(flags.workerClasses)}
	if topology.Workers, err = adopted.addAll(tree.MachineDeployments, tree.MachinePools); err != nil {
		return nil, err
	}
	changed := plan.Intent(clustertree.ClusterKind, &clusterv1.Cluster{ObjectMeta: cluster.ObjectMeta, Spec: clusterv1.ClusterSpec{Topology: topology}})
	intent := plan.IntentFor(clustertree.ClusterKind, cluster)
	intent.Object["spec"] = changed.Object["spec"]
	return append(adopted.labels, intent), nil
}

// forecastAdoption simulates the controllers for the Cluster with its topology.
func (t *tool) forecastAdoption(ctx context.Context, m *managementCluster, objects []*unstructured.Unstructured, cluster, class types.NamespacedName) (simulate.ClusterEffect, error) {
	known, err := newScheme()
	if err != nil {
		return simulate.ClusterEffect{}, err
	}
	options := simulate.ForecastOptions{Source: simulate.Source{Reader: m.client}, Scheme: known, Controllers: t.wiring.SimulatedControllers(), Start: t.now()}
	for _, object := range objects {
		after := object.DeepCopy()
		if err := m.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(after), adoptionOwner, client.ForceOwnership, client.DryRunAll); err != nil {
			return simulate.ClusterEffect{}, fmt.Errorf("check %s %s: %w", object.GetKind(), object.GetName(), withoutSecrets(err, object))
		}
		options.DryRuns = append(options.DryRuns, simulate.DryRunResult{Before: object, After: after})
	}
	forecast, err := simulate.ForecastTopologies(ctx, options, []types.NamespacedName{class}, []types.NamespacedName{cluster})
	if err != nil || len(forecast.Effects) == 0 {
		return simulate.ClusterEffect{}, err
	}
	return forecast.Effects[0], nil
}
