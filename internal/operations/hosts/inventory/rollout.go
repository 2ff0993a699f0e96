// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Rollout selects the machines that a command replaces.
type Rollout struct {
	// Version is the target of an upgrade. The templates are empty unless the user names others.
	Version                               string
	ControlPlaneTemplate, WorkersTemplate string
	ControlPlaneOnly                      bool
	// Strategy overrides the update strategies of the groups, unless it is empty.
	Strategy inplace.Strategy
	// Restart is the control plane or MachineDeployment that replaces all its machines instead; nil for an upgrade.
	Restart metav1.Object
}

// rolling is a group whose machines are being replaced.
type rolling struct {
	Group
	object *unstructured.Unstructured
	// old are the Hosts of the machines to replace, and current is the number of other machines with a Host.
	old     []string
	current int
	// deletesFirst is true if the strategy lets an old machine go before its successor is available.
	deletesFirst bool
}

// CheckRollout returns an error if a rollout would stop for lack of Hosts, and else the architectures that need a bundle. It reads
// nothing for clusters of other providers.
func CheckRollout(ctx context.Context, c client.Reader, tree clustertree.Tree, read clustertree.TemplateReader, r Rollout) ([]string, error) {
	layout, groups, err := r.groups(tree, read)
	if err != nil || len(groups) == 0 {
		return nil, err
	}
	all, err := List(ctx, c, tree.Cluster.Namespace)
	if err != nil {
		return nil, err
	}
	pool := slices.Clone(all)
	for i := range pool {
		if claim := pool[i].Spec.Claim; claim != nil && claim.Phase == hostsv1.ClaimReleasing {
			giveBack(&pool[i])
		}
	}
	if groups[0].Need.ControlPlane {
		if stuck := roll(pool, groups[:1]); stuck != nil {
			return nil, r.advise(stuck, stuck.refusal(pool))
		}
		groups = groups[1:]
	}
	// Workers roll at the same time, and any group may get a spare first.
	for first := range groups {
		shared := slices.Clone(pool)
		if stuck := roll(shared, slices.Concat(groups[first:], groups[:first])); stuck != nil {
			return nil, r.advise(stuck, stuck.refusal(shared))
		}
	}
	return layout.Architectures(all), nil
}

// groups returns the selected groups on Hosts, the control plane first.
func (r Rollout) groups(tree clustertree.Tree, read clustertree.TemplateReader) (*Layout, []rolling, error) {
	var infrastructure *unstructured.Unstructured
	if tree.Infrastructure != nil {
		infrastructure = tree.Infrastructure.Unstructured
	}
	layout, err := newLayout(tree.Cluster, infrastructure)
	var groups []rolling
	add := func(object clustertree.Object, members []clusterv1.Machine, named string, path ...string) {
		if err != nil || object.GetDeletionTimestamp() != nil || r.Restart != nil && r.Restart.GetUID() != object.GetUID() {
			return
		}
		owner := &unstructured.Unstructured{Object: object.Content()}
		reference, _, _ := unstructured.NestedMap(owner.Object, append(path, "spec", "infrastructureRef")...)
		kind, name := clustertree.ReferenceKind(reference), fmt.Sprint(reference["name"])
		if kind != clustertree.HostMachineTemplateKind.GroupKind() {
			return
		}
		var template *unstructured.Unstructured
		if template, err = read(kind, cmp.Or(named, name)); template == nil { // the command reports a missing one
			return
		}
		config := owner
		if bootstrap, found, _ := unstructured.NestedMap(owner.Object, append(path, "spec", "bootstrap", "configRef")...); found {
			config, _ = read(clustertree.ReferenceKind(bootstrap), fmt.Sprint(bootstrap["name"])) // without it, only the controllers check the files
		}
		if err = layout.addGroup(owner, template, config); err == nil {
			all := r.Restart != nil || named != "" && named != name
			stays := r.inPlace(owner, all)
			groups = append(groups, newRolling(layout.Groups[len(layout.Groups)-1], owner, tree, members, func(machine clusterv1.Machine) bool {
				return !stays && (all || !versions.Same(machine.Spec.Version, r.Version))
			}))
		}
	}
	if tree.ControlPlane != nil {
		add(clustertree.Of(tree.ControlPlane), tree.ControlPlaneMachines(), r.ControlPlaneTemplate, "spec", "machineTemplate")
	}
	for _, deployment := range tree.MachineDeployments {
		pinned := machines.PinnedVersion(tree.Cluster, deployment.Labels)
		if !r.ControlPlaneOnly && (r.Restart != nil || cmp.Or(pinned, r.Version) == r.Version) {
			add(clustertree.OfMachineDeployment(deployment), tree.MachinesOfDeployment(&deployment), r.WorkersTemplate, "spec", "template")
		}
	}
	return layout, groups, err
}

// inPlace reports whether the machines of a group keep their Hosts. Another template usually selects other Hosts.
func (r Rollout) inPlace(owner metav1.Object, otherTemplate bool) bool {
	strategy, _ := inplace.StrategyOf(owner)
	strategy = cmp.Or(r.Strategy, strategy)
	return r.Restart == nil && (strategy == inplace.Only || strategy == inplace.IfPossible && !otherTemplate)
}

func (r Rollout) advise(stuck *rolling, refusal error) error {
	if r.Restart != nil || r.inPlace(stuck.object, false) {
		return refusal
	}
	return fmt.Errorf("%w\nAn upgrade in place (updateStrategy in ClusterSettings, or --in-place) keeps the machines, and needs no spare Host", refusal)
}

func newRolling(group Group, owner *unstructured.Unstructured, tree clustertree.Tree, members []clusterv1.Machine,
	outdated func(clusterv1.Machine) bool) rolling {
	g := rolling{Group: group, object: owner}
	for _, machine := range members {
		switch host := tree.HostOf(machine.Name); {
		case host == "":
		case outdated(machine) || machine.DeletionTimestamp != nil:
			g.old = append(g.old, host)
		default:
			g.current++
		}
	}
	limit := func(field string, otherwise int, roundUp bool) int {
		value, found, _ := unstructured.NestedFieldNoCopy(owner.Object, "spec", "rollout", "strategy", "rollingUpdate", field)
		parsed := intstr.Parse(fmt.Sprint(value))
		if scaled, err := intstr.GetScaledValueFromIntOrPercent(&parsed, g.Replicas, roundUp); found && err == nil {
			return scaled
		}
		return otherwise
	}
	strategy, _, _ := unstructured.NestedString(owner.Object, "spec", "rollout", "strategy", "type")
	g.deletesFirst = !g.Need.Fixed() && (strategy == "OnDelete" || limit("maxSurge", 1, true) == 0 || limit("maxUnavailable", 0, false) > 0)
	return g
}

// roll plays the rollouts of groups in a copy of the Hosts, and returns a group that cannot finish; nil if all do.
func roll(pool []hostsv1.Host, groups []rolling) *rolling {
	groups = slices.DeleteFunc(slices.Clone(groups), func(g rolling) bool { return len(g.old) == 0 })
	for progress := true; progress; {
		progress = false
		for i := range groups {
			for groups[i].step(pool) {
				progress = true
			}
		}
	}
	if at := slices.IndexFunc(groups, func(g rolling) bool { return g.current < g.Replicas }); at >= 0 {
		return &groups[at]
	}
	return nil
}

// step deletes an old machine or places a new one, and reports whether it could.
func (g *rolling) step(pool []hostsv1.Host) bool {
	if surplus := len(g.old) + g.current - g.Replicas; len(g.old) > 0 && (surplus > 0 || surplus == 0 && g.deletesFirst) {
		if host := find(pool, g.old[0]); host != nil {
			giveBack(host)
		}
		g.old = g.old[1:]
		return true
	}
	if g.current < g.Replicas && take(pool, g.Need, map[string]int{}) {
		g.current++
		return true
	}
	return false
}

// giveBack frees a Host in a copy of the Hosts. One that does not answer goes to quarantine.
func giveBack(host *hostsv1.Host) {
	host.Spec.Claim, host.Status.State = nil, hostsv1.HostAvailable
	host.Status.Findings = hosts.LastingErrors(host)
	if len(host.Status.Findings) > 0 {
		host.Status.State = hostsv1.HostUnfit
	}
	if conditions.HasStatus(host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse) {
		host.Status.State = hostsv1.HostQuarantined
	}
}

// refusal names the ways out. pool is the state of the Hosts when the group stops.
func (g *rolling) refusal(pool []hostsv1.Host) error {
	cause := g.Need.Among(pool).Explain(pool)
	if g.current > 0 {
		cause = "after " + phrase.Plural(g.current, "new machine") + ", " + cause
	}
	change := `"maxSurge":0,"maxUnavailable":1`
	switch {
	case g.Need.Fixed():
		return fmt.Errorf("%s must keep its machine: %s", g.Title, hosts.FixedControlPlane)
	case g.deletesFirst || len(g.old)+g.current < g.Replicas:
		return fmt.Errorf("%s has too few Hosts to replace its machines: %s", g.Title, cause)
	case g.Need.ControlPlane && g.Replicas < 3:
		return fmt.Errorf("%s needs a spare Host, because its only machine has all data of the cluster and cannot go first: %s", g.Title, cause)
	case g.Need.ControlPlane:
		change = `"maxSurge":0`
	}
	return fmt.Errorf("%s needs a spare Host, because it creates each new machine first: %s; or make it delete each old machine first, with: %s", g.Title, cause,
		shell.Command("kubectl patch %s %s%s --type merge -p %s", strings.ToLower(g.object.GetKind()), g.object.GetName(),
			operations.NamespaceFlag(g.object.GetNamespace()),
			`{"spec":{"rollout":{"strategy":{"type":"RollingUpdate","rollingUpdate":{`+change+`}}}}}`))
}
