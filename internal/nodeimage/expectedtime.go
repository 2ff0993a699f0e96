// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"path/filepath"
	"slices"
)

// compileMinutes are the times for which the larger parts are compiled for the first time on two cores.
var compileMinutes = map[string]int{"etcd": 1, "kubernetes": 8, "coredns": 2, "containerd": 3, "cni-plugins": 1, "runc": 1, "crictl": 1, "addons": 1}

// ExpectedMinutes returns for how many minutes two cores may compile the missing programs of a management
// cluster or, with node, of a node image. Official releases take less time, but only the build finds out
// whether it can download them. 0 means seconds.
func ExpectedMinutes(o Options, node bool) int {
	found, err := o.release()
	if err != nil {
		return 0
	}
	a, err := newAcquisition(o)
	if err != nil {
		return 0
	}
	kubernetes := kubernetesSet(found)
	sets := []binarySet{kubernetes}
	if node {
		runtime, err := runtimeSet(filepath.Dir(found.dir))
		if err != nil {
			return 0
		}
		sets = append(sets, runtime, addonsSet(filepath.Dir(found.dir)))
	} else {
		sets[0] = managementSet(found)
	}
	minutes := 0
	for _, set := range sets {
		missing, err := a.missing(set)
		if err != nil {
			return 0
		}
		for _, p := range missing {
			if origins := a.origins(p); slices.Contains(origins, fromSource) && origins[0] != fromPackage {
				minutes += compileMinutes[p.name]
			}
		}
	}
	return minutes
}
