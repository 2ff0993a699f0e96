// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

const (
	probeInterval = 2 * time.Second
	probeTimeout  = 5 * time.Second
)

// probe finds a server that is silent, which a watch does not show.
func (f *Fleet) probe(ctx context.Context) {
	for operations.Sleep(ctx, probeInterval); ctx.Err() == nil; operations.Sleep(ctx, probeInterval) {
		asking, done := context.WithTimeout(ctx, probeTimeout)
		err := f.Client.List(asking, &clusterv1.ClusterList{}, client.InNamespace(f.Namespaces[0]), client.Limit(1))
		done()
		if apierrors.IsForbidden(err) {
			err = nil
		}
		f.update(func() { f.lost = err })
	}
}

// followControllers finds stopped controllers, which leave all objects as they are.
func (f *Fleet) followControllers(ctx context.Context) {
	for ; f.StartControllers != nil && ctx.Err() == nil; operations.Sleep(ctx, 15*probeInterval) {
		asking, done := context.WithTimeout(ctx, probeTimeout)
		command := f.StartControllers(asking)
		done()
		f.update(func() {
			f.recheck(func(Summary) bool { return command != f.stopped })
			f.stopped = command
		})
	}
}

func (f *Fleet) newTree(objects []*unstructured.Unstructured, name string) (clustertree.Tree, error) {
	tree, err := clustertree.New(objects, name)
	f.mutex.Lock()
	defer f.mutex.Unlock()
	state := f.sources[source{kind: settingsKind}]
	if state == nil && tree.Cluster != nil {
		state = f.sources[source{settingsKind, tree.Cluster.Namespace}]
	}
	tree.StartControllers, tree.SettingsHidden = f.stopped, state == nil || !state.listed
	return tree, err
}

// Status states how complete and current the descriptions are.
type Status struct {
	Loaded bool `json:"loaded"`
	// Lost is the reason why Clusters cannot be read now.
	Lost string `json:"lost,omitempty"`
	// Gaps are sentences about kinds that cannot be read.
	Gaps []string `json:"gaps,omitempty"`
}

// Status returns the state of the watches.
func (f *Fleet) Status() Status {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	status, lost := Status{Loaded: f.loaded && len(f.clusters) >= min(1, len(f.objects.byKind[clusterKind]))}, f.lost
	forbidden := map[string][]string{}
	for key, state := range f.sources {
		switch {
		case apierrors.IsForbidden(state.err):
			forbidden[key.namespace] = append(forbidden[key.namespace], key.kind.Kind)
		case key.kind == clusterKind:
			lost = cmp.Or(lost, state.err)
		case state.err != nil && !isNotServed(state.err):
			status.Gaps = append(status.Gaps, fmt.Sprintf("Objects of kind %s may be outdated: %s.", key.kind.Kind, operations.InnermostText(state.err)))
		}
	}
	for namespace, kinds := range forbidden {
		slices.Sort(kinds)
		status.Gaps = append(status.Gaps, fmt.Sprintf("In %s, you may not list and watch: %s.", cmp.Or(namespace, "all namespaces"), strings.Join(kinds, ", ")))
	}
	slices.Sort(status.Gaps)
	status.Gaps = slices.Compact(status.Gaps)
	if lost != nil {
		status.Lost, status.Gaps = operations.InnermostText(lost), nil
	}
	return status
}

// ReadableNamespaces returns all namespaces, as the empty name, if the user may list their Clusters; otherwise the given ones.
func ReadableNamespaces(ctx context.Context, c client.Reader, own []string) ([]string, error) {
	err := c.List(ctx, &clusterv1.ClusterList{}, client.Limit(1))
	if apierrors.IsForbidden(err) {
		return sets.List(sets.New(own...)), nil
	}
	return []string{metav1.NamespaceAll}, err
}
