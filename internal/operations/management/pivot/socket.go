// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"fmt"
	"os"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// provideSocket sets d.mounted. If present or future control planes lack the socket, it replaces them, and returns the new tree.
func (d *docker) provideSocket(ctx context.Context, tree clustertree.Tree) (clustertree.Tree, error) {
	reference, _, _ := unstructured.NestedMap(tree.ControlPlane.Object, "spec", "machineTemplate", "spec", "infrastructureRef")
	name, _ := reference["name"].(string)
	if tree.ControlPlane.GetKind() != clustertree.KubeadmControlPlaneKind.Kind || name == "" {
		return tree, fmt.Errorf("Cluster %s has no KubeadmControlPlane, whose machines could get the engine's socket; choose another cluster", d.Key)
	}
	read := clustertree.NewTemplateReader(ctx, d.Source, d.Key.Namespace)
	template, err := read(clustertree.ReferenceKind(reference), name)
	if err != nil {
		return tree, err
	}
	if template == nil || mountsPath(template) == nil {
		return tree, fmt.Errorf("the control plane of Cluster %s has no template of containers; see: %s", d.Key, d.whyCommand())
	}
	d.mounted = d.findMount(template)
	if d.mounted != "" && (d.Update || d.lacksSocket(tree) == "") {
		return tree, nil
	}
	if err := checkReplaceable(tree); err != nil {
		return tree, fmt.Errorf("the control planes need the engine's socket, which only new machines can get, but %w", err)
	}
	if builtin.ClassOf(tree.Cluster) != "" {
		return tree, d.askForVariable(ctx, tree, template, read)
	}
	if tree.Cluster.Spec.Topology.IsDefined() {
		return tree, fmt.Errorf("the control planes need the engine's socket; add {hostPath: %s, containerPath: %s} to extraMounts of their template in "+
			"ClusterClass %s, and repeat the command", d.socket, builtin.SocketInNodes, tree.Cluster.Spec.Topology.ClassRef.Name)
	}
	if tree.Window.Closed {
		return tree, fmt.Errorf("the control planes need the engine's socket, which only new machines can get, but %w", closedWindow(tree))
	}
	copied, err := d.allowedTemplate(ctx, template, tree.Cluster, read)
	if err != nil {
		return tree, err
	}
	reason := fmt.Sprintf("the controllers need the socket %s, so %s of the control plane must be replaced; with it, the administrators of Cluster %s "+
		"are root on this machine", d.socket, phrase.Plural(len(tree.ControlPlaneMachines()), "machine"), d.Key.Name)
	if d.DryRun {
		d.Note(reason)
		return tree, nil
	}
	if err := d.ConfirmRollout(ctx, reason); err != nil {
		return tree, err
	}
	return d.rollOut(ctx, tree, copied)
}

// askForVariable returns the refusal for a built-in class. The command does not edit the Cluster, which the user's file would undo.
func (d *docker) askForVariable(ctx context.Context, tree clustertree.Tree, template *unstructured.Unstructured, read clustertree.TemplateReader) error {
	if d.mounted != "" {
		return fmt.Errorf("%s; repeat the command when the control planes have been replaced, see: %s", d.lacksSocket(tree), d.whyCommand())
	}
	if !builtin.IsEngineSocket(d.socket) {
		return fmt.Errorf("the control planes need the engine's socket, and the built-in class mounts only a path that ends in .sock, not %s; pivot into "+
			"a cluster without a class: slipway create cluster NAME --control-planes 3", d.socket)
	}
	// The administrator's policy would stop the rollout that the variable begins.
	if _, err := d.allowedTemplate(ctx, template, tree.Cluster, read); err != nil {
		return err
	}
	first := ""
	if !builtin.IsCurrent(tree.Cluster) {
		first = "change its class to " + builtin.Containers + ", "
	}
	return fmt.Errorf("the control planes need the engine's socket; in the file of Cluster %s, %sadd {name: %s, value: %q} to spec.topology.variables, "+
		"apply it with --wait, and repeat the command. That replaces the control planes, and makes the cluster's administrators root on this machine",
		d.Key.Name, first, builtin.EngineSocket, d.socket)
}

// allowedTemplate is templateWithSocket, if the API server admits the mount.
func (d *docker) allowedTemplate(ctx context.Context, old *unstructured.Unstructured, cluster *clusterv1.Cluster, read clustertree.TemplateReader,
) (*unstructured.Unstructured, error) {
	copied, err := d.templateWithSocket(old, cluster, read)
	if err != nil {
		return nil, err
	}
	if err := d.Source.Create(ctx, copied.DeepCopy(), operations.FieldOwner, client.DryRunAll); client.IgnoreAlreadyExists(err) != nil {
		return nil, fmt.Errorf("add the engine's socket to the control plane: %w", err)
	}
	return copied, nil
}

// checkReplaceable refuses a control plane whose rollout would not begin.
func checkReplaceable(tree clustertree.Tree) error {
	controlPlane := tree.ControlPlane.Unstructured
	if cause, resume := operations.PausedBy(controlPlane, tree.Cluster); cause != "" {
		return fmt.Errorf("the control plane is paused; resume it with: %s", resume)
	}
	if strategy, err := inplace.StrategyOf(controlPlane); err != nil || strategy != inplace.Only {
		return err
	}
	if tree.Cluster.Spec.Topology.IsDefined() || !effective.Of(controlPlane).UpdateStrategy.Annotated {
		return fmt.Errorf("their strategy is %s; allow that with %s", inplace.Only, inplace.HowToChoose(controlPlane, inplace.IfPossible))
	}
	allow := fmt.Sprintf("%s=%s", inplace.StrategyAnnotation, inplace.IfPossible)
	return fmt.Errorf("their strategy is %s; allow that with: %s", inplace.Only,
		shell.Command("kubectl annotate kubeadmcontrolplane %s%s --overwrite %s", controlPlane.GetName(), operations.NamespaceFlag(tree.Cluster.Namespace), allow))
}

// lacksSocket describes a control plane without the socket; empty if there is none.
func (d *docker) lacksSocket(tree clustertree.Tree) string {
	for _, machine := range tree.ControlPlaneMachines() {
		if container := tree.InfraMachines[machine.Name]; container == nil || d.findMount(container.Unstructured) != d.mounted {
			return "Machine " + machine.Name + " lacks the socket"
		}
	}
	return ""
}

// mountsPath returns the field with the mounts of a machine or its template; nil for machines without containers.
func mountsPath(object *unstructured.Unstructured) []string {
	image := nodeimages.Path(object)
	if image == nil {
		return nil
	}
	return append(slices.Clone(image[:len(image)-1]), "extraMounts")
}

// findMount returns the path of the socket in a machine; empty if it has none.
func (d *docker) findMount(object *unstructured.Unstructured) string {
	mounts, _, _ := unstructured.NestedSlice(object.Object, mountsPath(object)...)
	for _, item := range mounts {
		fields, _ := item.(map[string]any)
		from, _ := fields["hostPath"].(string)
		if info, err := os.Stat(from); err == nil && os.SameFile(info, d.socketInfo) {
			to, _ := fields["containerPath"].(string)
			return to
		}
	}
	return ""
}

// templateWithSocket also copies a template that has the socket, because machines are replaced only for a template of another name.
func (d *docker) templateWithSocket(old *unstructured.Unstructured, cluster *clusterv1.Cluster, read clustertree.TemplateReader,
) (*unstructured.Unstructured, error) {
	copied := nodeimages.CopyTemplateAs(old, cluster, old.GetName()+"-socket")
	if d.mounted == "" {
		d.mounted = builtin.SocketInNodes
		mounts, _, _ := unstructured.NestedSlice(copied.Object, mountsPath(old)...)
		mounts = append(mounts, map[string]any{"hostPath": d.socket, "containerPath": d.mounted})
		if err := unstructured.SetNestedSlice(copied.Object, mounts, mountsPath(old)...); err != nil {
			return nil, fmt.Errorf("%s %s: %w", old.GetKind(), old.GetName(), err)
		}
	}
	existing, err := read(copied.GroupVersionKind().GroupKind(), copied.GetName())
	if existing != nil && !equality.Semantic.DeepEqual(existing.Object["spec"], copied.Object["spec"]) {
		err = fmt.Errorf("%s %s exists with other content; delete it, or use it for the control plane", copied.GetKind(), copied.GetName())
	}
	return copied, err
}

func (d *docker) rollOut(ctx context.Context, tree clustertree.Tree, template *unstructured.Unstructured) (clustertree.Tree, error) {
	d.Begin("Replacing the machines of the control plane")
	if err := d.Source.Create(ctx, template, operations.FieldOwner); client.IgnoreAlreadyExists(err) != nil {
		return tree, fmt.Errorf("create %s %s: %w", template.GetKind(), template.GetName(), err)
	}
	patch := fmt.Appendf(nil, `{"spec":{"machineTemplate":{"spec":{"infrastructureRef":{"name":%q}}}}}`, template.GetName())
	if err := d.Source.Patch(ctx, tree.ControlPlane.DeepCopy(), client.RawPatch(types.MergePatchType, patch), operations.FieldOwner); err != nil {
		return tree, fmt.Errorf("change the template of the control plane: %w", err)
	}
	// The status counts the old machines as up to date until their conditions have changed.
	return d.awaitControlPlane(ctx, d.lacksSocket)
}
