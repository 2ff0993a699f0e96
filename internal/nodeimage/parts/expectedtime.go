// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"path/filepath"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
)

// compileMinutes are the times for which the larger parts are compiled for the first time on two cores.
var compileMinutes = map[string]int{"etcd": 1, "kubernetes": 8, "coredns": 2, "containerd": 3, "cni-plugins": 1, "runc": 1, "crictl": 1, "addons": 1}

// ExpectedMinutes returns for how many minutes two cores may compile the missing programs of a management
// cluster or, with node, of a node image. Official releases take less time, but only the build finds out
// whether it can download them. 0 means seconds.
func ExpectedMinutes(o buildenv.Options, node bool) int {
	found, err := catalog.ReleaseOf(o)
	if err != nil {
		return 0
	}
	a, err := NewAcquisition(o)
	if err != nil {
		return 0
	}
	kubernetes := KubernetesSet(found)
	sets := []Set{kubernetes}
	if node {
		runtime, err := RuntimeSet(filepath.Dir(found.Dir))
		if err != nil {
			return 0
		}
		sets = append(sets, runtime, AddonsSet(filepath.Dir(found.Dir)))
	} else {
		sets[0] = managementSet(found)
	}
	minutes := 0
	for _, set := range sets {
		missing, err := a.Missing(set)
		if err != nil {
			return 0
		}
		for _, p := range missing {
			if origins := a.origins(p); slices.Contains(origins, FromSource) && origins[0] != fromPackage {
				minutes += compileMinutes[p.Name]
			}
		}
	}
	return minutes
}
