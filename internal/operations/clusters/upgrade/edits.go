// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Request names the version and the images or templates of an upgrade.
type Request struct {
	// Version is valid, with its v: v1.37.1.
	Version string
	// Image is the node image of all new templates; if empty, the old image with the new version as its tag.
	Image string
	// ControlPlaneTemplate and WorkersTemplate are names of the user's own templates.
	ControlPlaneTemplate, WorkersTemplate string
	ControlPlaneOnly                      bool
	// Strategy is written with the version; if empty, each object keeps its own.
	Strategy inplace.Strategy
}

// Plan lists the edits of an upgrade.
type Plan struct {
	// ControlPlane is the edit of the Cluster if that has a class.
	ControlPlane Edit
	Workers      []Edit
	// Notes explain which objects stay unchanged.
	Notes []string
	// SkippedWorkers are not upgraded; each entry has the name and the version.
	SkippedWorkers []string
}

// Edit changes the version and the template of one control plane, MachineDeployment or MachinePool.
type Edit struct {
	Kind            schema.GroupVersionKind
	Namespace, Name string
	// From and To are the old and the new version.
	From, To string
	// Ref is the present reference to the machine template. OldTemplate and NewTemplate are the names; they may be
	// equal.
	Ref                      map[string]any
	OldTemplate, NewTemplate string
	// Template is created first; nil if it exists.
	Template *unstructured.Unstructured
	// PoolImage is applied first, and sets the image of an infrastructure pool; nil if that does not change.
	PoolImage *unstructured.Unstructured
	// Image is the node image of the new machines; empty if unknown.
	Image string
	// AppliedClientSide is true if kubectl apply without --server-side wrote the object.
	AppliedClientSide bool
	// Strategy is the one after the edit; empty for objects that have none.
	Strategy inplace.Strategy

	// cluster has the new strategies in its topology; nil for other kinds.
	cluster              *clusterv1.Cluster
	setsStrategy         bool
	versionPath, refPath []string
}

// Needed reports whether the edit changes the object.
func (e Edit) Needed() bool {
	return e.From != e.To || e.OldTemplate != e.NewTemplate || e.PoolImage != nil || e.setsStrategy
}

func (e Edit) ObjectName() string {
	return fmt.Sprintf("%s %s/%s", e.Kind.Kind, e.Namespace, e.Name)
}

// Summary describes the edit.
func (e Edit) Summary() string {
	if e.From == e.To && e.PoolImage != nil {
		return fmt.Sprintf("%s stays at %s and uses image %s.", e.ObjectName(), e.To, e.Image)
	}
	if e.From == e.To && e.OldTemplate == e.NewTemplate {
		return fmt.Sprintf("%s stays at %s.", e.ObjectName(), e.To) + e.strategyText()
	}
	if e.From == e.To {
		return fmt.Sprintf("%s stays at %s and uses template %s.", e.ObjectName(), e.To, e.NewTemplate) + e.strategyText()
	}
	return fmt.Sprintf("%s: upgrading from %s to %s.", e.ObjectName(), e.From, e.To) + e.strategyText()
}

// Patch returns the edit as a merge patch.
func (e Edit) Patch() map[string]any {
	body := map[string]any{}
	_ = unstructured.SetNestedField(body, e.To, e.versionPath...) // cannot fail in an empty map
	if e.OldTemplate != e.NewTemplate {
		_ = unstructured.SetNestedField(body, e.NewTemplate, append(slices.Clone(e.refPath), "name")...)
	}
	// An unchanged strategy is repeated: an apply without it would remove the one from the last upgrade.
	if e.cluster != nil && e.setsStrategy {
		e.addTopologyStrategies(body, true)
	} else if e.cluster == nil && (e.setsStrategy || isInPlace(e.Strategy)) {
		_ = unstructured.SetNestedField(body, string(e.Strategy), "metadata", "annotations", inplace.StrategyAnnotation)
	}
	return body
}

// manifest returns the changed fields, for server-side apply.
func (e Edit) manifest() *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: e.Patch()}
	if e.cluster != nil {
		e.addTopologyStrategies(object.Object, false)
	}
	if e.OldTemplate != e.NewTemplate {
		reference := maps.Clone(e.Ref)
		reference["name"] = e.NewTemplate
		_ = unstructured.SetNestedMap(object.Object, reference, e.refPath...)
	}
	object.SetGroupVersionKind(e.Kind)
	object.SetNamespace(e.Namespace)
	object.SetName(e.Name)
	return object
}

// PlanEdits returns the edits for a cluster, or an error if it cannot be upgraded.
func (r Request) PlanEdits(tree clustertree.Tree, read clustertree.TemplateReader) (Plan, error) {
	var u Plan
	if err := r.validateCluster(tree); err != nil {
		return u, err
	}
	if tree.Cluster.Spec.Topology.IsDefined() {
		return r.planTopology(tree, read)
	}
	edit, err := controlPlaneEdit(tree.ControlPlane, r.Version)
	if err != nil {
		return u, err
	}
	planned := plannedTemplates{read: read}
	note, err := r.chooseTemplate(&edit, tree.Cluster, r.ControlPlaneTemplate, "--control-plane-template", planned.get)
	if err == nil {
		err = edit.ValidateImage()
	}
	if err == nil && !hasHostedControlPlane(tree) {
		err = r.chooseStrategy(&u, &edit, tree.ControlPlane, controlPlaneObstacle(tree))
	}
	if err != nil {
		return u, err
	}
	u.ControlPlane = edit
	u.addNote(note)
	if r.ControlPlaneOnly {
		return u, nil
	}
	planned.add(edit.Template)
	for _, deployment := range tree.MachineDeployments {
		switch {
		case deployment.DeletionTimestamp != nil:
			u.addNote(fmt.Sprintf("MachineDeployment %s is being deleted and not upgraded.", deployment.Name))
			continue
		case deployment.Spec.Template.Spec.Version == "":
			u.skipWorkers(clustertree.MachineDeploymentKind.Kind, deployment.Name, "", "it has no version; to upgrade it, set spec.template.spec.version")
			continue
		}
		edit := deploymentEdit(deployment, r.Version)
		if err := r.validateWorkers(&deployment, edit, tree.MachinesOfDeployment(&deployment)); err != nil {
			return u, err
		}
		note, err := r.chooseTemplate(&edit, tree.Cluster, r.WorkersTemplate, "--workers-template", planned.get)
		if err == nil {
			err = cmp.Or(edit.ValidateImage(), r.chooseStrategy(&u, &edit, &deployment, deploymentObstacle(deployment)))
		}
		if err != nil {
			return u, err
		}
		planned.add(edit.Template)
		u.Workers = append(u.Workers, edit)
		u.addNote(note)
	}
	u.skipUnmanagedWorkers(tree, r.Version)
	err = r.addPoolEdits(&u, tree)
	return u, err
}

// plannedTemplates also returns the templates that earlier edits will create.
type plannedTemplates struct {
	read clustertree.TemplateReader
	made []*unstructured.Unstructured
}

func (p *plannedTemplates) add(template *unstructured.Unstructured) {
	if template != nil {
		p.made = append(p.made, template)
	}
}

func (p *plannedTemplates) get(kind schema.GroupKind, name string) (*unstructured.Unstructured, error) {
	for _, template := range p.made {
		if template.GroupVersionKind().GroupKind() == kind && template.GetName() == name {
			return template, nil
		}
	}
	return p.read(kind, name)
}

func (u *Plan) addNote(text string) {
	if text != "" && !slices.Contains(u.Notes, text) {
		u.Notes = append(u.Notes, text)
	}
}

// skipWorkers records workers that are not upgraded.
func (u *Plan) skipWorkers(kind, name, version, cause string) {
	title := kind + " " + name
	if version != "" {
		title += " (" + version + ")"
	}
	u.SkippedWorkers = append(u.SkippedWorkers, title)
	u.addNote(title + " is not upgraded: " + cause + ".")
}

// ExceptSkipped returns the end of a sentence that names the skipped workers.
func (u Plan) ExceptSkipped() string {
	if len(u.SkippedWorkers) == 0 {
		return ""
	}
	return ", except " + strings.Join(u.SkippedWorkers, ", ")
}

// skipUnmanagedWorkers records workers outside of MachineDeployments and MachinePools.
func (u *Plan) skipUnmanagedWorkers(tree clustertree.Tree, to string) {
	for _, set := range tree.MachineSets {
		if version := set.Spec.Template.Spec.Version; metav1.GetControllerOf(&set) == nil && version != to {
			u.skipWorkers(clustertree.MachineSetKind.Kind, set.Name, version,
				"a MachineSet without a MachineDeployment does not replace machines; set version and template in its spec.template, then delete its Machines one by one")
		}
	}
	for _, machine := range tree.WorkerMachines() {
		if metav1.GetControllerOf(&machine) == nil && machine.Spec.Version != to {
			u.skipWorkers(clustertree.MachineKind.Kind, machine.Name, machine.Spec.Version, "no controller replaces it; create a new Machine, then delete this one")
		}
	}
}

func (u Plan) AllEdits() []Edit { return append([]Edit{u.ControlPlane}, u.Workers...) }

// Objects returns the templates and edits in the order in which they must be applied.
func (u Plan) Objects() []*unstructured.Unstructured {
	var list []*unstructured.Unstructured
	made := map[string]bool{}
	for _, edit := range u.AllEdits() {
		if edit.Template != nil && !made[edit.NewTemplate] {
			made[edit.NewTemplate] = true
			list = append(list, edit.Template)
		}
		if edit.PoolImage != nil {
			list = append(list, edit.PoolImage)
		}
		if edit.Needed() {
			list = append(list, edit.manifest())
		}
	}
	return list
}

// controlPlaneEdit reads the version and the template from the control plane object.
func controlPlaneEdit(object *contract.Object, to string) (Edit, error) {
	edit := Edit{
		Kind: object.GroupVersionKind(), Namespace: object.GetNamespace(), Name: object.GetName(),
		From: object.DesiredVersion(), To: to, versionPath: []string{"spec", "version"}, AppliedClientSide: operations.AppliedClientSide(object.GetManagedFields()),
	}
	if edit.From == "" {
		return edit, fmt.Errorf("%s has no spec.version, so slipway cannot upgrade it; see the documentation of its provider", edit.ObjectName())
	}
	// The contract v1beta1 uses the second path.
	for _, path := range [][]string{{"spec", "machineTemplate", "spec", "infrastructureRef"}, {"spec", "machineTemplate", "infrastructureRef"}} {
		reference, found, err := unstructured.NestedMap(object.Object, path...)
		if err == nil && found {
			edit.Ref, edit.refPath = reference, path
			edit.OldTemplate, _ = reference["name"].(string)
			break
		}
	}
	edit.NewTemplate = edit.OldTemplate
	return edit, nil
}

func deploymentEdit(deployment clusterv1.MachineDeployment, to string) Edit {
	reference := deployment.Spec.Template.Spec.InfrastructureRef
	return Edit{
		Kind: clustertree.MachineDeploymentKind, Namespace: deployment.Namespace, Name: deployment.Name,
		From: deployment.Spec.Template.Spec.Version, To: to, AppliedClientSide: operations.AppliedClientSide(deployment.ManagedFields),
		Ref:         map[string]any{"apiGroup": reference.APIGroup, "kind": reference.Kind, "name": reference.Name},
		OldTemplate: reference.Name, NewTemplate: reference.Name,
		versionPath: []string{"spec", "template", "spec", "version"}, refPath: []string{"spec", "template", "spec", "infrastructureRef"},
	}
}

// Images returns the node images that the new machines need.
func (u Plan) Images() []string {
	var images []string
	for _, edit := range u.AllEdits() {
		if edit.Image != "" && edit.Needed() && !slices.Contains(images, edit.Image) {
			images = append(images, edit.Image)
		}
	}
	return images
}

// changedSince reports whether the object has changed since the edit was computed.
func (e Edit) changedSince(live *unstructured.Unstructured) bool {
	if e.cluster != nil {
		return live.GetGeneration() != e.cluster.Generation
	}
	version, _, _ := unstructured.NestedString(contract.WithNormalVersion(live).Object, e.versionPath...)
	template := ""
	if e.refPath != nil {
		template, _, _ = unstructured.NestedString(live.Object, append(slices.Clone(e.refPath), "name")...)
	}
	return version != e.From || template != e.OldTemplate || live.GetDeletionTimestamp() != nil
}
