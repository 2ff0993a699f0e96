// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostmodel "github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// provider is the part of a pivot that depends on the cluster's infrastructure.
type provider interface {
	// name is that of a built-in provider, or empty.
	name() string
	// prepare gives the nodes all that the controllers need there. In a dry run it only checks and reports.
	prepare(context.Context) error
	// adapt adds these things to the controllers' Pod.
	adapt(*corev1.PodSpec)
	image() image
	close()
}

// check changes nothing.
func (o Options) check(ctx context.Context, cluster *clusterv1.Cluster) (provider, error) {
	if cluster.DeletionTimestamp != nil {
		return nil, fmt.Errorf("Cluster %s is being deleted; choose another one", o.Key)
	}
	if resume := operations.ResumeCommand(cluster); resume != "" && !o.Update {
		return nil, fmt.Errorf("Cluster %s is paused, so it would not manage itself; resume it with: %s", o.Key, resume)
	}
	tree, err := o.readTree(ctx)
	if err != nil {
		return nil, err
	}
	infrastructure := clustertree.Of(tree.Infrastructure)
	onDocker, onHosts := machineimage.UsesContainers(infrastructure), infrastructure.Kind == clustertree.HostClusterKind.Kind
	switch {
	case !onDocker && infrastructure.Kind == clustertree.DevClusterKind.Kind:
		return nil, fmt.Errorf("Cluster %s is in memory and runs no Pods; choose a cluster of containers or hosts", o.Key)
	case !onDocker && !onHosts && o.Image == "":
		return nil, operations.UsageErrorf("slipway cannot deliver an image to the machines of a %s; push the controllers' image to a registry, "+
			"and name it with --image", infrastructure.Kind)
	}
	if err := o.awaitTurn(ctx); err != nil {
		return nil, err
	}
	if err := o.checkTarget(ctx); err != nil {
		return nil, err
	}
	nodes, err := o.checkNodes(ctx, onDocker || onHosts)
	if err != nil {
		return nil, err
	}
	if controlPlanes := tree.ControlPlaneMachines(); len(controlPlanes) == 1 {
		o.Note(singleControlPlaneNote(cluster, &controlPlanes[0]))
	}
	chosen, err := o.chooseImage(nodes)
	common := anyProvider{Options: o, chosen: chosen}
	switch {
	case err != nil:
		return nil, err
	case onDocker:
		return newDocker(ctx, common)
	case onHosts:
		return &hosts{common}, nil
	}
	return &common, nil
}

func singleControlPlaneNote(cluster *clusterv1.Cluster, machine *clusterv1.Machine) string {
	if hostmodel.IsEndpoint(cluster, machine) {
		return hostmodel.FixedControlPlane + "; it can upgrade that machine only in place (updateStrategy in ClusterSettings, or --in-place), and cannot repair it"
	}
	return "the cluster has one control plane; it can upgrade that machine, but not repair it"
}

// readTree returns a tree with a Cluster, its infrastructure and its control plane.
func (o Options) readTree(ctx context.Context) (clustertree.Tree, error) {
	tree, err := o.ReadTree(ctx)
	if err == nil && (tree.Cluster == nil || tree.Infrastructure == nil || tree.ControlPlane == nil) {
		err = fmt.Errorf("Cluster %s lacks an infrastructure cluster or a control plane; see: %s", o.Key, o.whyCommand())
	}
	return tree, err
}

func (o Options) whyCommand() string {
	return "slipway why cluster/" + o.Key.Name + string(operations.NamespaceFlag(o.Key.Namespace))
}

func (o Options) checkTarget(ctx context.Context) error {
	deployment, err := readControllers(ctx, o.Target)
	if err != nil {
		return err
	}
	if deployment != nil && ownOf(deployment).Key != o.Key {
		return fmt.Errorf("Cluster %s runs Slipway's controllers already, from another installation; move clusters there with: slipway move", o.Key)
	}
	return o.CheckTarget(ctx)
}

// checkNodes returns the nodes on which the controllers can run.
func (o Options) checkNodes(ctx context.Context, controlPlanesOnly bool) ([]corev1.Node, error) {
	list := &corev1.NodeList{}
	if err := o.Target.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list the Nodes of Cluster %s: %w", o.Key, err)
	}
	repels := func(taint corev1.Taint) bool {
		return taint.Effect != corev1.TaintEffectPreferNoSchedule && (taint.Key != controlPlaneRole || taint.Effect != corev1.TaintEffectNoSchedule)
	}
	nodes := slices.DeleteFunc(list.Items, func(node corev1.Node) bool {
		_, isControlPlane := node.Labels[controlPlaneRole]
		return controlPlanesOnly && !isControlPlane || slices.ContainsFunc(node.Spec.Taints, repels)
	})
	if len(nodes) == 0 {
		return nil, fmt.Errorf("no node of Cluster %s can run the controllers, which tolerate only the taint %s; wait until its control plane is "+
			"Ready, and remove other taints", o.Key, controlPlaneRole)
	}
	return nodes, nil
}

// awaitControlPlane returns the tree when no machine of the control plane is changing, and nothing else is pending.
func (o Options) awaitControlPlane(ctx context.Context, pending func(clustertree.Tree) string) (tree clustertree.Tree, err error) {
	err = o.await(ctx, func(ctx context.Context) (string, error) {
		if tree, err = o.readTree(ctx); err != nil {
			return "", err
		}
		if cause, err := o.turnIn(tree); cause != "" || err != nil {
			return cause, err
		}
		number := func(path ...string) int64 {
			value, _, _ := unstructured.NestedInt64(tree.ControlPlane.Object, path...)
			return value
		}
		wanted, done := number("spec", "replicas"), min(number("status", "upToDateReplicas"), number("status", "readyReplicas"))
		if number("status", "observedGeneration") != tree.ControlPlane.GetGeneration() {
			return "the last change of the control plane has not been reconciled", nil
		}
		if count := int64(len(tree.ControlPlaneMachines())); done < wanted || count != wanted {
			return fmt.Sprintf("the control plane has %d machines; %d of %d are up to date and ready", count, done, wanted), nil
		}
		return pending(tree), nil
	})
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w; see: %s", err, o.whyCommand())
	}
	return tree, err
}

// settledTree does not wait in an update, which may be the remedy for a machine that cannot start.
func (o Options) settledTree(ctx context.Context) (clustertree.Tree, error) {
	if o.Update {
		return o.readTree(ctx)
	}
	return o.awaitControlPlane(ctx, func(clustertree.Tree) string { return "" })
}

// anyProvider needs nothing on the nodes, because they pull the image.
type anyProvider struct {
	Options
	chosen image
}

func (*anyProvider) name() string                  { return "" }
func (*anyProvider) prepare(context.Context) error { return nil }
func (*anyProvider) adapt(*corev1.PodSpec)         {}
func (p *anyProvider) image() image                { return p.chosen }
func (*anyProvider) close()                        {}

// disabledFor returns the built-in providers that cannot work in the cluster: only its own has an engine or bundles there.
func disabledFor(p provider) []string {
	builtIn := []string{creation.ProviderDocker, creation.ProviderHosts, creation.ProviderMemory}
	return slices.DeleteFunc(builtIn, func(name string) bool { return name == p.name() })
}
