// SPDX-License-Identifier: Apache-2.0

package machineimage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// StoredResources are the resources whose objects InUse needs.
var StoredResources = []string{
	"machines." + clusterv1.GroupVersion.Group, "hosts." + hostsv1.GroupVersion.Group,
	"dockermachines." + infrav1.GroupVersion.Group, "devmachines." + infrav1.GroupVersion.Group,
}

// InUse takes objects as JSON. It returns the bundles that their Machines run and this machine lacks, and all node images that they run.
func InUse(stored [][]byte) (missingBundles []Build, images []string, _ error) {
	versions, objects := map[[3]string]string{}, make([]unstructured.Unstructured, len(stored))
	text := func(object unstructured.Unstructured, path ...string) string {
		value, _, _ := unstructured.NestedString(object.Object, path...)
		return value
	}
	for i := range stored {
		if err := objects[i].UnmarshalJSON(stored[i]); err != nil {
			return nil, nil, fmt.Errorf("read a stored object: %w", err)
		}
		if o := objects[i]; o.GetKind() == clusterv1.MachineKind && text(o, "spec", "version") != "" {
			key := [3]string{o.GetNamespace(), text(o, "spec", "infrastructureRef", "kind"), text(o, "spec", "infrastructureRef", "name")}
			versions[key] = "v" + strings.TrimPrefix(text(o, "spec", "version"), "v")
		}
	}
	builds := map[string]Build{}
	for _, o := range objects {
		if version := versions[[3]string{o.GetNamespace(), o.GetKind(), o.GetName()}]; version != "" && nodeimages.Path(&o) != nil {
			images = append(images, cmp.Or(nodeimages.Custom(&o), containers.NodeImage(version)))
		}
		version := versions[[3]string{o.GetNamespace(), hostsv1.HostMachineKind, text(o, "spec", "claim", "machine")}]
		if architecture := text(o, "status", "system", "architecture"); version != "" && architecture != "" {
			missing, err := MissingBundles([]string{version}, []string{architecture})
			if err != nil {
				return nil, nil, err
			}
			for _, build := range missing {
				builds[build.Name] = build
			}
		}
	}
	slices.Sort(images)
	return slices.SortedFunc(maps.Values(builds), func(a, b Build) int { return strings.Compare(a.Name, b.Name) }), slices.Compact(images), nil
}
