// SPDX-License-Identifier: Apache-2.0

package updates

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const patchVersion = "v1.36.4"

// Want writes settings to the owner of a group. Workers get a template for each combination.
func (u *Run) Want(g *Group, change func(*Settings)) {
	sim, wanted := u.Sim, u.Wanted[g]
	if change(&wanted); wanted == u.Wanted[g] {
		return
	}
	u.Wanted[g] = wanted
	sim.Logf("  %s: %s", g.Name, wanted)
	sim.Edit(g.Kind, g.Name, func(owner *unstructured.Unstructured) {
		_ = unstructured.SetNestedField(owner.Object, wanted.Version, g.versionField...)
		if g == ControlPlaneGroup {
			_, spec := configWith(wanted, g.Kind.Kind, "spec", "kubeadmConfigSpec")
			_ = unstructured.SetNestedField(owner.Object, spec, "spec", "kubeadmConfigSpec")
			return
		}
		template, _ := configWith(wanted, "KubeadmConfigTemplate", "spec", "template", "spec")
		template.SetName(strings.TrimRight(strings.Join([]string{core.WorkersName, wanted.Flag, wanted.file, wanted.Command}, "-"), "-"))
		sim.After(0, func() { sim.Recreate(template, "spec") })
		_ = unstructured.SetNestedField(owner.Object, template.GetName(), "spec", "template", "spec", "bootstrap", "configRef", "name")
	})
}

// configWith returns the manifest of a kind, and the configuration at a path in it, with settings.
func configWith(wanted Settings, kind string, path ...string) (*unstructured.Unstructured, map[string]any) {
	all := core.ManifestObjects(core.Small)
	object := all[slices.IndexFunc(all, func(object *unstructured.Unstructured) bool { return object.GetKind() == kind })]
	field, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	spec, _ := field.(map[string]any)
	add := func(value string, entry any, path ...string) {
		if list, _, _ := unstructured.NestedSlice(spec, path...); value != "" {
			_ = unstructured.SetNestedSlice(spec, append(list, entry), path...)
		}
	}
	flags := []string{"joinConfiguration", "nodeRegistration", "kubeletExtraArgs"}
	if kind == core.ControlPlaneKind.Kind {
		flags = []string{"clusterConfiguration", "apiServer", "extraArgs"}
	}
	add(wanted.Flag, map[string]any{"name": "vmodule", "value": "user-flag-" + wanted.Flag}, flags...)
	add(wanted.file, map[string]any{"path": "/etc/user", "content": "user-file-" + wanted.file + " " + core.PlantedSecret}, "files")
	add(wanted.Command, "echo user-command-"+wanted.Command, "preKubeadmCommands")
	return object, spec
}

func (u *Run) SetStrategy(g *Group, strategy inplace.Strategy) {
	u.Sim.SetField(g.Kind, g.Name, string(strategy), "metadata", "annotations", inplace.StrategyAnnotation)
}

// cordon leaves a cordoned Node as it is, like kubectl.
func (u *Run) cordon(i *core.Instance) {
	if node := u.Sim.Workload.Node(i); node != nil && !core.IsCordoned(node) {
		u.cordoned[i.Name] = true
		u.Sim.Workload.Store.MustModify(node, "", func(content map[string]any) { _ = unstructured.SetNestedField(content, true, "spec", "unschedulable") })
	}
}

// retry uses the annotation that the conditions of a Machine recommend, or deletes a Machine that is lost.
func (u *Run) retry() {
	for _, machine := range slices.Clone(u.Sim.Store.All(core.MachineKind.GroupKind())) {
		if n := u.Node(machine.GetName()); n != nil && n.Terminated && core.Mentions(core.StatusOf(machine), "delete the Machine") {
			u.Sim.DeleteObject(machine)
			continue
		}
		id := inplace.RecordOf(machine).ID
		if id != "" && machine.GetAnnotations()[inplace.RetryAnnotation] != id && core.Mentions(core.StatusOf(machine), inplace.RetryAnnotation+"="+id) {
			u.Sim.SetField(core.MachineKind, machine.GetName(), id, "metadata", "annotations", inplace.RetryAnnotation)
		}
	}
}

// followConditions takes the steps that the conditions recommend.
func (u *Run) followConditions() {
	sim := u.Sim
	sim.After(time.Minute, u.followConditions)
	u.retry()
	for _, g := range BothGroups {
		status := core.StatusOf(sim.Find(g.Kind, g.Name))
		if core.Mentions(status, inplace.StrategyAnnotation+"="+string(inplace.IfPossible)) {
			u.SetStrategy(g, inplace.IfPossible)
		}
		for _, version := range []string{patchVersion, core.NewVersion} {
			if core.Mentions(status, "set spec.version to "+version) {
				u.Want(g, func(s *Settings) { s.Version = version })
			}
		}
	}
	u.Want(WorkerGroup, func(s *Settings) { s.Version = u.Wanted[ControlPlaneGroup].Version })
	// Controllers need a quorum, except to update a single control plane again.
	if sim.Workload.APIAvailable() || sim.Now.Sub(sim.Workload.ConnectedUntil) < 10*time.Minute {
		return
	}
	for _, m := range sim.Workload.Members() {
		if n := u.Node(m.Instance.Name); n.Answers() && n.Stopped && !n.Busy() {
			sim.Logf("* the user repairs %s by hand", n.Name)
			n.setStopped(false)
		}
	}
}
