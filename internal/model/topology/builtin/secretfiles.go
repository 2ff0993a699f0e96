// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// WritesFiles reports whether an extended class has the patch that makes files of the variables. Without it, a variable named files is the
// user's own, and the Secrets in its value are not Slipway's concern.
func WritesFiles(class *clusterv1.ClusterClass) bool { return patchNamed(class, "node-files") != nil }

// SecretKeys returns the keys from which the machines of a Cluster get files, in order and each once. A nil class stands for the
// unchanged built-in one, which the controllers create for the first Cluster that names it.
func SecretKeys(cluster *clusterv1.Cluster, class *clusterv1.ClusterClass) (keys []SecretKey) {
	if !IsCurrent(cluster) {
		return nil
	}
	topology := &cluster.Spec.Topology
	general := valuesOf(topology.Variables)
	add := func(overrides []clusterv1.ClusterVariable, controlPlane bool) {
		values := maps.Clone(general)
		maps.Copy(values, valuesOf(overrides))
		for _, file := range Files(values, controlPlane) {
			if file.Secret != (SecretKey{}) {
				keys = append(keys, file.Secret)
			}
		}
	}
	add(topology.ControlPlane.Variables.Overrides, true)
	for i := range topology.Workers.MachineDeployments {
		add(topology.Workers.MachineDeployments[i].Variables.Overrides, false)
	}
	if len(keys) > 0 && class != nil && !WritesFiles(Extended(class)) {
		return nil
	}
	slices.SortFunc(keys, func(a, b SecretKey) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Key, b.Key))
	})
	return slices.Compact(keys)
}

// WithSecrets returns values in which each file from a Secret has another source. The given values stay unchanged.
func WithSecrets(values map[string]any, replace func(SecretKey) SecretKey) map[string]any {
	for _, variable := range []string{"files", "groupFiles"} {
		items, _ := values[variable].([]any)
		if len(items) == 0 {
			continue
		}
		values, items = maps.Clone(values), slices.Clone(items)
		values[variable] = items
		for i, item := range items {
			fields, _ := item.(map[string]any)
			if secret, given := fields["secret"].(map[string]any); given {
				var from SecretKey
				from.Name, _ = secret["name"].(string)
				from.Key, _ = secret["key"].(string)
				to, changed := replace(from), maps.Clone(fields)
				changed["secret"], items[i] = map[string]any{"name": to.Name, "key": to.Key}, changed
			}
		}
	}
	return values
}
