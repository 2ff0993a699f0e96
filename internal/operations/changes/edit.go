// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Edit changes an existing cluster. Empty fields change nothing.
type Edit struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Version   string `json:"version,omitempty"`
	// InPlace has the values of the flag --in-place.
	InPlace string `json:"inPlace,omitempty"`
	// Replicas are numbers of machines by the ID of their Group.
	Replicas map[string]int `json:"replicas,omitempty"`
	// Values set variables of the class, as NAME=VALUE.
	Values []string `json:"values,omitempty"`
}

// Group is a control plane or a group of workers.
type Group struct {
	ID    string `json:"id"`
	Title string `json:"title"`
	// Replicas is nil if the Cluster leaves the number to others, such as an autoscaler.
	Replicas *int32 `json:"replicas,omitempty"`

	// The number is in the Cluster's topology or else in the spec of an object.
	inTopology **int32
	object     clustertree.Object
}

// Groups returns the groups of machines whose number a user sets.
func Groups(tree clustertree.Tree) (groups []Group) {
	const controlPlane = "Control plane"
	if described := &tree.Cluster.Spec.Topology; described.IsDefined() {
		add := func(id, title string, number **int32) {
			groups = append(groups, Group{ID: id, Title: title, Replicas: *number, inTopology: number})
		}
		add("controlPlane", controlPlane, &described.ControlPlane.Replicas)
		for i, group := range described.Workers.MachineDeployments {
			add("machineDeployments/"+group.Name, "Workers: "+group.Name, &described.Workers.MachineDeployments[i].Replicas)
		}
		for i, group := range described.Workers.MachinePools {
			add("machinePools/"+group.Name, "Pool: "+group.Name, &described.Workers.MachinePools[i].Replicas)
		}
	}
	add := func(object clustertree.Object, title string, number *int32) {
		if _, ofClass := object.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; !ofClass && number != nil && object.GetDeletionTimestamp() == nil {
			groups = append(groups, Group{ID: object.String(), Title: title, Replicas: number, object: object})
		}
	}
	if tree.ControlPlane != nil {
		add(clustertree.Of(tree.ControlPlane), controlPlane, tree.ControlPlane.Replicas().Desired)
	}
	for _, deployment := range tree.MachineDeployments {
		add(clustertree.OfMachineDeployment(deployment), "Workers: "+deployment.Name, deployment.Spec.Replicas)
	}
	for _, pool := range tree.MachinePools {
		add(clustertree.OfMachinePool(pool), "Pool: "+pool.Name, pool.Spec.Replicas)
	}
	return groups
}

// PlanEdit plans an edit. It writes with the field manager of the commands.
func (p Planner) PlanEdit(ctx context.Context, edit Edit) (*Proposal, error) {
	p.only, p.FieldManager = client.ObjectKey{Namespace: edit.Namespace, Name: edit.Name}, string(operations.FieldOwner)
	cluster := &clusterv1.Cluster{}
	err := p.Client.Get(ctx, p.only, cluster)
	if err == nil && edit.Version != "" {
		edit.Version, err = operations.ParseVersionFlag("version", strings.TrimSpace(edit.Version))
	}
	if err != nil {
		return nil, err
	}
	// The tree may be stale. The dry runs find that out for the edited objects.
	tree, known := p.Index.Tree(p.only)
	if !known {
		return nil, fmt.Errorf("the objects of Cluster %s are not loaded; try again", p.only)
	}
	e := &editor{Edit: edit, tree: tree}
	if e.strategy, err = upgrade.ParseStrategy(edit.InPlace); err != nil {
		return nil, err
	}
	e.tree.Cluster = cluster.DeepCopy()
	if err := e.checkUpdaters(ctx, p.Client); err != nil {
		return nil, err
	}
	switch err = e.scale(); {
	case err != nil:
	case cluster.DeletionTimestamp != nil:
		err = fmt.Errorf("Cluster %s is being deleted", p.only)
	case cluster.Spec.Topology.IsDefined():
		err = e.editTopology(ctx, p.Client, cluster)
	case len(edit.Values) > 0:
		err = fmt.Errorf("Cluster %s has no class, and so no variables", p.only)
	case edit.Version != "":
		err = e.upgrade(clustertree.NewTemplateReader(ctx, p.Client, edit.Namespace))
	case e.strategy != "":
		e.setStrategy()
	}
	if err != nil {
		return nil, err
	}
	if len(e.patches) == 0 {
		return nil, errors.New("the cluster has these values already; change one of them")
	}
	if e.strategy != "" {
		e.notes = append(e.notes, fmt.Sprintf("The update strategy %s stays for later changes.", e.strategy))
	}
	p.keepRevision = cluster.Annotations[topology.RevisionAnnotation] != ""
	return p.Plan(ctx, append(e.templates, e.patches...), e.notes...)
}

// editor turns an Edit into writes, one for each object.
type editor struct {
	Edit
	strategy           inplace.Strategy
	tree               clustertree.Tree
	templates, patches []Write
	notes              []string
}

// patch adds fields to the spec in the patch of an object, which then follows all other patches.
func (e *editor) patch(object clustertree.Object, change map[string]any) {
	fields, _ := change["spec"].(map[string]any)
	if at := slices.IndexFunc(e.patches, func(w Write) bool { return w.Position == object.String() }); at >= 0 {
		maps.Copy(fields, e.patches[at].Object.Object["spec"].(map[string]any))
		e.patches = slices.Delete(e.patches, at, at+1)
	}
	e.patches = append(e.patches, Patch(object, fields))
	e.patches[len(e.patches)-1].Object.SetAnnotations((&unstructured.Unstructured{Object: change}).GetAnnotations())
}

func (e *editor) scale() (err error) {
	groups := Groups(e.tree)
	for _, id := range slices.Sorted(maps.Keys(e.Replicas)) {
		at, number := slices.IndexFunc(groups, func(group Group) bool { return group.ID == id }), e.Replicas[id]
		switch {
		case at < 0:
			return fmt.Errorf("Cluster %s has no group of machines %s", e.Name, id)
		case number < 0 || number > creation.MaxGroupMachines:
			return fmt.Errorf("%s: set a number of machines from 0 to %d", groups[at].Title, creation.MaxGroupMachines)
		case groups[at].inTopology != nil:
			if object, found := e.autoscaled(groups[at]); found {
				err = e.scaleObject(object, number)
			} else {
				*groups[at].inTopology = new(int32(number))
			}
		case int(*groups[at].Replicas) != number:
			err = e.scaleObject(groups[at].object, number)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkUpdaters leaves other edits alone: a cluster with a strategy that cannot work still scales.
func (e *editor) checkUpdaters(ctx context.Context, c client.Reader) error {
	if e.Version == "" && e.strategy == "" {
		return nil
	}
	note, err := upgrade.Request{Version: e.Version, Strategy: e.strategy}.CheckUpdaters(ctx, c, e.tree)
	if note != "" {
		e.notes = append(e.notes, note)
	}
	return err
}

func (e *editor) editTopology(ctx context.Context, c client.Reader, before *clusterv1.Cluster) (err error) {
	described := &e.tree.Cluster.Spec.Topology
	described.Version = cmp.Or(e.Version, described.Version)
	if err := (upgrade.Request{Version: versions.Full(described.Version), Strategy: e.strategy}).SetTopologyStrategy(e.tree, described); err != nil {
		return err
	}
	class := &clusterv1.ClusterClass{}
	if err := c.Get(ctx, topology.ClassOf(before), class); err != nil {
		return err
	}
	if !topology.IsCurrentRevision(class, before.Annotations[topology.RevisionAnnotation]) {
		e.notes = append(e.notes, "The cluster waits for a change of its class, which this plan does not include.")
	}
	if len(e.Values) > 0 {
		class = builtin.Extended(class)
		if described.Variables, err = creation.SetVariables(class, described.Variables, creation.WithDefaults(class, described.Variables, e.Values)); err != nil {
			return err
		}
	}
	var change map[string]any
	text, err := client.MergeFrom(before).Data(e.tree.Cluster)
	if err = cmp.Or(err, utiljson.Unmarshal(text, &change)); err == nil && change["spec"] != nil {
		e.patch(clustertree.OfCluster(before), change)
	}
	return err
}

// upgrade changes the workers together with the control plane. Their controllers create no machine until that is upgraded.
func (e *editor) upgrade(read clustertree.TemplateReader) error {
	edits, err := upgrade.Request{Version: e.Version, Strategy: e.strategy}.PlanEdits(e.tree, read)
	if err != nil {
		return err
	}
	e.notes = append(e.notes, edits.Notes...)
	for _, edit := range edits.AllEdits() {
		if edit.Template != nil && !slices.ContainsFunc(e.templates, func(w Write) bool { return w.Position == edit.NewTemplate }) {
			e.templates = append(e.templates, Write{Object: edit.Template, Position: edit.NewTemplate})
		}
		if edit.PoolImage != nil {
			e.patch(clustertree.Of(e.tree.InfraPools[edit.Name]), edit.PoolImage.Object)
		}
		if edit.Needed() {
			e.patch(*e.tree.Find(edit.Kind.Kind, edit.Name), edit.Patch())
		}
	}
	return nil
}

func (e *editor) setStrategy() {
	for _, owner := range upgrade.StrategyOwners(e.tree) {
		if present, invalid := inplace.StrategyOf(owner); present != e.strategy || invalid != nil {
			annotations := map[string]any{inplace.StrategyAnnotation: string(e.strategy)}
			e.patch(owner, map[string]any{"metadata": map[string]any{"annotations": annotations}, "spec": map[string]any{}})
		}
	}
}
