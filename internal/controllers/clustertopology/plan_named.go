// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// This file gives the checks of the built-in classes the files of the machines, for the flags that name one.

var kubeadmOfControlPlane, kubeadmOfTemplate = []string{"spec", "kubeadmConfigSpec"}, []string{"spec", "template", "spec"}

// hasOwnFiles reports whether a user has added commands or volumes to the class, or one of these or files to the control plane itself.
func (c *changes) hasOwnFiles(wanted *unstructured.Unstructured) bool {
	return slices.ContainsFunc([][]string{
		{"files"}, {"preKubeadmCommands"}, {"clusterConfiguration", "apiServer", "extraVolumes"}, {"clusterConfiguration", "controllerManager", "extraVolumes"},
		{"clusterConfiguration", "scheduler", "extraVolumes"},
	}, func(field []string) bool {
		path := slices.Concat(kubeadmOfControlPlane, field)
		wants := listAt(wanted, path...)
		// The checks compare the wanted files with the variables themselves.
		if field[0] != "files" && slices.ContainsFunc(wants, func(item any) bool { return textOf(item, "name") != builtin.FilesVolume }) {
			return true
		}
		if c.ControlPlane == nil || plan.Manages(c.ControlPlane, topology.FieldManager, path...) {
			return false
		}
		has := listAt(c.ControlPlane.Unstructured, path...)
		return len(has) > 0 && !reflect.DeepEqual(has, wants)
	})
}

func (c *changes) machinesOf(wanted topology.Objects) map[string]builtin.Machines {
	describe := func(wants, has, infrastructure *unstructured.Unstructured, path []string) builtin.Machines {
		commands := listAt(wants, slices.Concat(path, []string{"preKubeadmCommands"})...)
		mounts := slices.ContainsFunc(listAt(infrastructure, "spec", "template", "spec", "extraMounts"), func(mount any) bool {
			return textOf(mount, "containerPath") != builtin.SocketInNodes
		})
		return builtin.Machines{Files: pathsOfFiles(wants, path), HadFiles: pathsOfFiles(has, path), HasOtherSources: len(commands) > 0 || mounts}
	}
	var controlPlane *unstructured.Unstructured
	if c.ControlPlane != nil {
		controlPlane = c.ControlPlane.Unstructured
	}
	all := map[string]builtin.Machines{"": describe(wanted.ControlPlane, controlPlane, wanted.ControlPlaneMachines, kubeadmOfControlPlane)}
	for _, workers := range wanted.Workers {
		var template *unstructured.Unstructured
		if existing := c.groups[workers.Group].Bootstrap; existing != nil {
			template = existing.Unstructured
		}
		if workers.Group == topology.DeploymentGroup(workers.Name) {
			all[workers.Name] = describe(workers.Bootstrap, template, workers.Infrastructure, kubeadmOfTemplate)
		}
	}
	return all
}

func pathsOfFiles(object *unstructured.Unstructured, kubeadm []string) (paths []string) {
	for _, file := range listAt(object, slices.Concat(kubeadm, []string{"files"})...) {
		paths = append(paths, textOf(file, "path"))
	}
	return paths
}

func listAt(object *unstructured.Unstructured, path ...string) []any {
	if object == nil {
		return nil
	}
	found, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	list, _ := found.([]any)
	return list
}

func textOf(item any, field string) string {
	fields, _ := item.(map[string]any)
	text, _ := fields[field].(string)
	return text
}
