// SPDX-License-Identifier: Apache-2.0

package scaling

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (r Request) selectGroups(tree clustertree.Tree) (selected []Change, err error) {
	cluster := tree.Cluster
	if tree.ControlPlane == nil && r.ControlPlanes != nil {
		return nil, fmt.Errorf("Cluster %s has no control plane %s; see: %s", cluster.Name, lifecycle.Yet(lifecycle.HasRun(cluster)), whyCommand(cluster))
	}
	if r.ControlPlanes != nil {
		group := rollout.Groups(tree)[0]
		if group.Desired == nil && group.Kind != clustertree.KubeadmControlPlaneKind.Kind {
			return nil, fmt.Errorf("%s has no number of machines: its provider decides that", group)
		}
		selected = append(selected, Change{Group: group, To: int32(*r.ControlPlanes)})
	}
	if r.Workers != nil {
		group, err := findWorkers(tree, r.Group)
		if err != nil {
			return nil, err
		}
		selected = append(selected, Change{Group: group, To: int32(*r.Workers)})
	}
	return selected, nil
}

func whyCommand(cluster *clusterv1.Cluster) string {
	return shell.Command("slipway why cluster/%s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
}

func workersOf(tree clustertree.Tree) []rollout.Group {
	return slices.DeleteFunc(rollout.Groups(tree), func(g rollout.Group) bool { return g.ControlPlane || g.GetDeletionTimestamp() != nil })
}

// shortName is the same with and without a class.
func shortName(tree clustertree.Tree, group rollout.Group) string {
	return cmp.Or(topology.GroupOf(group).Name, strings.TrimPrefix(group.GetName(), tree.Cluster.Name+"-"))
}

func matching(tree clustertree.Tree, all []rollout.Group, name string) []rollout.Group {
	return slices.DeleteFunc(slices.Clone(all), func(g rollout.Group) bool {
		return name != "" && name != shortName(tree, g) && name != g.GetName() && !strings.EqualFold(name, g.String())
	})
}

// groupNames returns a name that selects each group of workers.
func groupNames(tree clustertree.Tree) (names []string) {
	all := workersOf(tree)
	for _, group := range all {
		name := shortName(tree, group)
		if len(matching(tree, all, name)) > 1 {
			name = strings.ToLower(group.String())
		}
		names = append(names, name)
	}
	return names
}

func findWorkers(tree clustertree.Tree, name string) (none rollout.Group, err error) {
	cluster, all := tree.Cluster, workersOf(tree)
	found, described := matching(tree, all, name), cluster.Spec.Topology.Workers
	switch {
	case len(all) < len(described.MachineDeployments)+len(described.MachinePools) && (name == "" || len(found) == 0):
		return none, fmt.Errorf("the class has not created all groups of Cluster %s yet; see: %s", cluster.Name, whyCommand(cluster))
	case len(found) == 1:
		return found[0], nil
	case len(all) == 0:
		return none, fmt.Errorf("Cluster %s has no group of workers; add one to the output of %s, and pass that to slipway apply",
			cluster.Name, shell.Command("slipway get manifest %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace)))
	case len(found) == 0:
		return none, fmt.Errorf("Cluster %s has no group %q, only: %s", cluster.Name, name, strings.Join(groupNames(tree), ", "))
	}
	return none, operations.UsageErrorf("Cluster %s has several groups of workers; choose one with --group: %s",
		cluster.Name, strings.Join(groupNames(tree), ", "))
}

// addGroup adds the first workers of a topology, or the first of the class of workers that the request names. Unlike a cluster without a
// class, one that was created without workers has no empty group.
func (r Request) addGroup(tree clustertree.Tree, class *clusterv1.ClusterClass, described *clusterv1.WorkersTopology) ([]Change, error) {
	if class == nil || r.Workers == nil || len(matching(tree, workersOf(tree), r.Group)) > 0 {
		return nil, nil
	}
	var used []string
	for _, group := range described.MachineDeployments {
		used = append(used, group.Name, group.Class)
	}
	for _, group := range described.MachinePools {
		used = append(used, group.Name, group.Class)
	}
	deployments, pools := topology.WorkerClasses(class)
	offered, name := slices.Concat(deployments, pools), r.Group
	if name == "" && len(used) == 0 && (len(deployments) == 1 || len(offered) == 1) {
		name = offered[0]
	}
	switch {
	case slices.Contains(used, name), len(used) > 0 && !slices.Contains(offered, name):
		return nil, nil
	case len(offered) == 0:
		return nil, fmt.Errorf("ClusterClass %s describes no workers", class.Name)
	case !slices.Contains(offered, name):
		return nil, operations.UsageErrorf("Cluster %s has no such workers yet; choose their class with --group: %s", tree.Cluster.Name, strings.Join(offered, ", "))
	}
	kind, chosen := clusterv1.MachineDeploymentKind, creation.ClassChoices{Workers: map[string]int{name: *r.Workers}}
	if !slices.Contains(deployments, name) {
		kind, chosen = clusterv1.MachinePoolKind, creation.ClassChoices{Pools: chosen.Workers}
	}
	added, err := creation.WorkersOfClass(&creation.Spec{}, class, chosen)
	described.MachineDeployments = append(described.MachineDeployments, added.MachineDeployments...)
	described.MachinePools = append(described.MachinePools, added.MachinePools...)
	object := clustertree.Object{Kind: kind, Object: &metav1.ObjectMeta{Name: name}}
	return []Change{{Group: rollout.Group{Object: object}, To: int32(*r.Workers), isNew: true}}, err
}
