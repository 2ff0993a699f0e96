// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Tree implements changes.Index.
func (f *Fleet) Tree(cluster client.ObjectKey) (clustertree.Tree, bool) {
	f.mutex.Lock()
	loaded, objects := f.loaded, f.objects.ofCluster(cluster)
	f.mutex.Unlock()
	tree, err := f.newTree(objects, cluster.Name)
	return tree, loaded && err == nil && tree.Cluster != nil
}

// Names implements changes.Index, for the kinds that belong to single clusters and whose watch works.
func (f *Fleet) Names(cluster client.ObjectKey, kind schema.GroupKind) (names []string, known bool) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	state := cmp.Or(f.sources[source{kind, ""}], f.sources[source{kind, cluster.Namespace}])
	connected := f.loaded && f.lost == nil
	watchWorks := state != nil && state.tried && state.err == nil
	if !connected || !watchWorks || slices.Contains(sharedKinds, kind) {
		return nil, false
	}
	for _, object := range f.objects.ofCluster(cluster) {
		if key := keyOf(object); key.kind == kind {
			names = append(names, key.name)
		}
	}
	slices.Sort(names)
	return names, true
}
