// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/inplace"
)

const patchVersion = "v1.36.4"

var maxUnavailableField = []string{"spec", "rollout", "strategy", "rollingUpdate", "maxUnavailable"}

// want writes settings to the owner of a group. Workers get a template for each combination.
func (u *updates) want(g *group, change func(*settings)) {
	sim, wanted := u.sim, u.wanted[g]
	if change(&wanted); wanted == u.wanted[g] {
		return
	}
	u.wanted[g] = wanted
	sim.logf("  %s: %+v", g.name, wanted)
	sim.edit(g.kind, g.name, func(owner *unstructured.Unstructured) {
		_ = unstructured.SetNestedField(owner.Object, wanted.version, g.versionField...)
		if g == controlPlaneGroup {
			_, spec := configWith(wanted, g.kind.Kind, "spec", "kubeadmConfigSpec")
			_ = unstructured.SetNestedField(owner.Object, spec, "spec", "kubeadmConfigSpec")
			return
		}
		template, _ := configWith(wanted, "KubeadmConfigTemplate", "spec", "template", "spec")
		template.SetName(strings.TrimRight(strings.Join([]string{workersName, wanted.flag, wanted.file, wanted.command}, "-"), "-"))
		sim.after(0, func() { sim.recreate(template, "spec") })
		_ = unstructured.SetNestedField(owner.Object, template.GetName(), "spec", "template", "spec", "bootstrap", "configRef", "name")
	})
}

// configWith returns the manifest of a kind, and the configuration at a path in it, with settings.
func configWith(wanted settings, kind string, path ...string) (*unstructured.Unstructured, map[string]any) {
	all := manifestObjects(small)
	object := all[slices.IndexFunc(all, func(object *unstructured.Unstructured) bool { return object.GetKind() == kind })]
	field, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	spec, _ := field.(map[string]any)
	add := func(value string, entry any, path ...string) {
		if list, _, _ := unstructured.NestedSlice(spec, path...); value != "" {
			_ = unstructured.SetNestedSlice(spec, append(list, entry), path...)
		}
	}
	flags := []string{"joinConfiguration", "nodeRegistration", "kubeletExtraArgs"}
	if kind == controlPlaneKind.Kind {
		flags = []string{"clusterConfiguration", "apiServer", "extraArgs"}
	}
	add(wanted.flag, map[string]any{"name": "vmodule", "value": "user-flag-" + wanted.flag}, flags...)
	add(wanted.file, map[string]any{"path": "/etc/user", "content": "user-file-" + wanted.file + " " + plantedSecret}, "files")
	add(wanted.command, "echo user-command-"+wanted.command, "preKubeadmCommands")
	return object, spec
}

func (u *updates) setStrategy(g *group, strategy inplace.Strategy) {
	u.sim.setField(g.kind, g.name, string(strategy), "metadata", "annotations", inplace.StrategyAnnotation)
}

// cordon leaves a cordoned Node as it is, like kubectl.
func (u *updates) cordon(i *instance) {
	if node := u.sim.workload.node(i); node != nil && !isCordoned(node) {
		u.cordoned[i.name] = true
		u.sim.workload.store.MustModify(node, "", func(content map[string]any) { _ = unstructured.SetNestedField(content, true, "spec", "unschedulable") })
	}
}

// retry uses the annotation that the conditions of a Machine recommend, or deletes a Machine that is lost.
func (u *updates) retry() {
	for _, machine := range slices.Clone(u.sim.store.All(machineKind.GroupKind())) {
		if n := u.node(machine.GetName()); n != nil && n.terminated && mentions(statusOf(machine), "delete the Machine") {
			u.sim.deleteObject(machine)
			continue
		}
		id := inplace.RecordOf(machine).ID
		if id != "" && machine.GetAnnotations()[inplace.RetryAnnotation] != id && mentions(statusOf(machine), inplace.RetryAnnotation+"="+id) {
			u.sim.setField(machineKind, machine.GetName(), id, "metadata", "annotations", inplace.RetryAnnotation)
		}
	}
}

// followConditions takes the steps that the conditions recommend.
func (u *updates) followConditions() {
	sim := u.sim
	sim.after(time.Minute, u.followConditions)
	u.retry()
	for _, g := range bothGroups {
		status := statusOf(sim.find(g.kind, g.name))
		if mentions(status, inplace.StrategyAnnotation+"="+string(inplace.IfPossible)) {
			u.setStrategy(g, inplace.IfPossible)
		}
		for _, version := range []string{patchVersion, newVersion} {
			if mentions(status, "set spec.version to "+version) {
				u.want(g, func(s *settings) { s.version = version })
			}
		}
	}
	u.want(workerGroup, func(s *settings) { s.version = u.wanted[controlPlaneGroup].version })
	// Controllers need a quorum, except to update a single control plane again.
	if sim.workload.apiAvailable() || sim.now.Sub(sim.workload.connectedUntil) < 10*time.Minute {
		return
	}
	for _, m := range sim.workload.members() {
		if n := u.node(m.instance.name); n.answers() && n.stopped && !n.busy() {
			sim.logf("* the user repairs %s by hand", n.name)
			n.setStopped(false)
		}
	}
}
