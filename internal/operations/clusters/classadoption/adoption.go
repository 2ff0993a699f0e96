// SPDX-License-Identifier: Apache-2.0

package classadoption

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// adoptionOwner is another field manager than that of slipway create, which would otherwise give up all fields that it has set.
const adoptionOwner = client.FieldOwner("slipway-adopt")

// Request names the class that a cluster is to follow.
type Request struct {
	Class *clusterv1.ClusterClass
	// Values set variables, such as cpu=4.
	Values []string
	// WorkerClasses are classes by the names of MachineDeployments and MachinePools.
	WorkerClasses map[string]string
	// Warn gets the losses; may be nil.
	Warn func(format string, values ...any)
}

// Plan returns the changes for Apply. It simulates them with the options, and refuses them if they would replace a machine.
func (r Request) Plan(ctx context.Context, c client.Client, tree clustertree.Tree, options forecast.ForecastOptions) ([]*unstructured.Unstructured, error) {
	objects, err := r.manifests(tree)
	if err != nil {
		return nil, err
	}
	options.Source.Reader = c
	for _, object := range objects {
		after := object.DeepCopy()
		if err := c.Apply(ctx, client.ApplyConfigurationFromUnstructured(after), adoptionOwner, client.ForceOwnership, client.DryRunAll); err != nil {
			return nil, fmt.Errorf("check %s %s: %w", object.GetKind(), object.GetName(), operations.WithoutSecrets(err, object))
		}
		options.DryRuns = append(options.DryRuns, forecast.DryRunResult{Before: object, After: after})
	}
	cluster := client.ObjectKeyFromObject(tree.Cluster)
	predicted, err := forecast.ForecastTopologies(ctx, options, []client.ObjectKey{client.ObjectKeyFromObject(r.Class)}, []client.ObjectKey{cluster})
	if err != nil || len(predicted.Effects) == 0 {
		return objects, err
	}
	switch effect := predicted.Effects[0]; {
	case effect.Refused != "":
		return nil, fmt.Errorf("Cluster %s cannot follow ClusterClass %s: %s", cluster, r.Class.Name, effect.Refused)
	case effect.ControlPlaneMachines+effect.Workers > 0:
		return nil, fmt.Errorf("Cluster %s differs from ClusterClass %s, which would replace %s; remove these differences with --set, or change the class or the cluster:\n  %s",
			cluster, r.Class.Name, phrase.Plural(int(effect.ControlPlaneMachines+effect.Workers), "machine"), strings.Join(effect.Changes, "\n  "))
	}
	for _, loss := range predicted.Whole().Losses {
		if r.Warn != nil {
			r.Warn("%s", loss)
		}
	}
	return objects, nil
}

// Apply writes the changes in their order. The Cluster is last: the controller acts when it has a topology, and then finds the
// labels on the other objects.
func Apply(ctx context.Context, c client.Client, objects []*unstructured.Unstructured) error {
	for _, object := range objects {
		if err := c.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), adoptionOwner, client.ForceOwnership); err != nil {
			return fmt.Errorf("write %s %s: %w", object.GetKind(), object.GetName(), operations.WithoutSecrets(err, object))
		}
	}
	return nil
}

// manifests returns the labels of the workers and the topology of the Cluster.
func (r Request) manifests(tree clustertree.Tree) ([]*unstructured.Unstructured, error) {
	cluster, class := tree.Cluster, r.Class
	switch {
	case cluster.Spec.Topology.IsDefined():
		return nil, fmt.Errorf("Cluster %s already follows ClusterClass %s; change spec.topology.classRef to choose another one", cluster.Name, cluster.Spec.Topology.ClassRef.Name)
	case tree.ControlPlane == nil:
		return nil, fmt.Errorf("Cluster %s has no control plane; create it first", cluster.Name)
	}
	variables, err := creation.VariableValues(class, r.Values)
	if err != nil {
		return nil, err
	}
	topology := clusterv1.Topology{
		ClassRef: clusterv1.ClusterClassRef{Name: class.Name}, Version: versions.Full(tree.ControlPlane.DesiredVersion()), Variables: variables,
		ControlPlane: clusterv1.ControlPlaneTopology{Replicas: tree.ControlPlane.Replicas().Desired},
	}
	if class.Namespace != cluster.Namespace {
		topology.ClassRef.Namespace = class.Namespace
	}
	adopted := WorkersAdoption{Cluster: cluster.Name, Class: class, Chosen: maps.Clone(r.WorkerClasses)}
	if topology.Workers, err = adopted.AddAll(tree.MachineDeployments, tree.MachinePools); err != nil {
		return nil, err
	}
	changed := plan.Intent(clustertree.ClusterKind, &clusterv1.Cluster{ObjectMeta: cluster.ObjectMeta, Spec: clusterv1.ClusterSpec{Topology: topology}})
	intent := plan.IntentFor(clustertree.ClusterKind, cluster)
	intent.Object["spec"] = changed.Object["spec"]
	return append(adopted.labels, intent), nil
}
