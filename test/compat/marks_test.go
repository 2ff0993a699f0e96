// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apischema "k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/operations/management/move"
)

// The kinds of moves, and the places of their objects.
const (
	directMove, toFile, fromFile  = "move", "move to a file", "move from a file"
	sourceAPI, targetAPI, fileAPI = "source", "target", "file"
)

// TestMoveMarks repeats and rolls back the moves of earlier versions, from each change of their marks. Package move keeps its marks to
// itself, so their meaning is the result of these commands.
func TestMoveMarks(t *testing.T) {
	t.Parallel()
	empty, kinds := emptyAPI(t), movedKinds(t)
	checkAlbums(t, "testdata/marks", func() *album { return recordMarks(t, empty, kinds) }, func(t *testing.T, a *album, m moment) (facts []fact) {
		for command, rollback := range map[string]bool{"repeated": false, "rolled back": true} {
			if rollback && m.Kind == fromFile {
				continue
			}
			s := newSides(empty, m.Now, a.objects(m, sourceAPI), a.objects(m, targetAPI))
			s.file = a.objects(m, fileAPI)
			facts = append(facts, fact{command, s.results(t.Context(), m.Kind, rollback, kinds)})
			if m.Kind != fromFile {
				facts = append(facts, fact{command + ", source", stateOf(s.source)})
			}
			if m.Kind != toFile {
				facts = append(facts, fact{command + ", target", stateOf(s.target)})
			}
		}
		return facts
	})
}

// sides are the places of the objects of a move.
type sides struct {
	source, target *apistore.Store
	file           []*unstructured.Unstructured
	// onFile is called when the file is written.
	onFile func()
}

func newSides(empty *apistore.Store, at time.Time, source, target []*unstructured.Unstructured) *sides {
	now := func() time.Time { return at }
	return &sides{source: filled(empty, now, source), target: filled(empty, now, target), onFile: func() {}}
}

// results runs a command, and describes its report and the copies that it has not made again.
func (s *sides) results(ctx context.Context, kind string, rollback bool, kinds []move.Kind) string {
	copies := uidsOfRoots(s.target)
	report, err := s.run(ctx, kind, rollback, kinds)
	if err != nil {
		return err.Error()
	}
	var results []string
	for _, result := range report.Results {
		results = append(results, fmt.Sprintf("%s %s, refused %t", result.Root, result.State, result.Problem != nil))
	}
	for root, uid := range uidsOfRoots(s.target) {
		if copies[root] == uid {
			results = append(results, "keeps the copy of "+root)
		}
	}
	return listOf(results)
}

// run does the work of slipway move for the namespace with the Hosts.
func (s *sides) run(ctx context.Context, kind string, rollback bool, kinds []move.Kind) (move.Report, error) {
	options := move.Options{
		Source: apiServer{s.source}, Target: apiServer{s.target}, Selection: move.Selection{Namespace: hostsTeam}, Kinds: kinds, Workers: 1,
		Sleep: func(context.Context, time.Duration) error { reportPause(s.source); reportPause(s.target); return nil },
	}
	if kind == toFile {
		options.Target, options.Saved = nil, s.file
	}
	switch {
	case rollback:
		return move.Rollback(ctx, options)
	case kind == toFile:
		return move.Export(ctx, options, func(objects []*unstructured.Unstructured) error { s.file = objects; s.onFile(); return nil })
	case kind == fromFile:
		options.Source = nil
		return move.Import(ctx, options, s.file)
	}
	return move.Run(ctx, options)
}

// reportPause does the part of the controllers in a move.
func reportPause(api *apistore.Store) {
	for _, object := range contentOf(api) {
		conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, one := range conditions {
			condition := one.(map[string]any)
			if condition["type"] != clusterv1.PausedCondition || condition["status"] == "True" && condition["observedGeneration"] == object.GetGeneration() {
				continue
			}
			condition["status"], condition["observedGeneration"] = "True", object.GetGeneration()
			api.MustModify(object, "status", func(content map[string]any) { content["status"].(map[string]any)["conditions"] = conditions })
		}
	}
}

func isRoot(object *unstructured.Unstructured) bool {
	return object.GetKind() == clusterv1.ClusterKind || object.GetKind() == "Host"
}

func uidsOfRoots(api *apistore.Store) map[string]string {
	uids := map[string]string{}
	for _, object := range contentOf(api) {
		if isRoot(object) {
			uids[object.GetKind()+" "+object.GetName()] = string(object.GetUID())
		}
	}
	return uids
}

// stateOf describes the objects of a side that may move, and its fence.
func stateOf(api *apistore.Store) string {
	var objects int
	kinds := map[string][]string{}
	for _, object := range contentOf(api) {
		if object.GetNamespace() != hostsTeam {
			continue
		}
		objects++
		_, marked := object.GetAnnotations()[clusterv1.MoveAnnotation]
		_, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]
		pausedBySpec, _, _ := unstructured.NestedBool(object.Object, "spec", "paused")
		for state, is := range map[string]bool{"marked": marked, "paused": paused || pausedBySpec} {
			if is {
				kinds[state] = append(kinds[state], object.GetKind())
			}
		}
	}
	return fmt.Sprintf("%d objects, marked %v, paused %v, fenced %v", objects,
		slices.Sorted(slices.Values(kinds["marked"])), slices.Sorted(slices.Values(kinds["paused"])), fencedNames(api))
}

const fenceName = "slipway-moved-clusters"

func fencedNames(api *apistore.Store) []string {
	fence := api.Find(apischema.GroupKind{Kind: "ConfigMap"}, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: fenceName})
	if fence == nil {
		return nil
	}
	names, _, _ := unstructured.NestedStringMap(fence.Object, "data")
	return slices.Sorted(maps.Keys(names))
}

// apiServer adds dry runs and the fence to an API in memory.
type apiServer struct{ *apistore.Store }

func (s apiServer) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	create := (&client.CreateOptions{}).ApplyOptions(options)
	switch kind := object.GetObjectKind().GroupVersionKind().GroupKind(); {
	case kind == clusterKind && create.FieldManager != move.FieldManager &&
		slices.Contains(fencedNames(s.Store), object.GetNamespace()+"_"+object.GetName()):
		return apierrors.NewForbidden(apischema.GroupResource{}, object.GetName(), fmt.Errorf("ValidatingAdmissionPolicy '%s' denied request: moved", fenceName))
	case len(create.DryRun) > 0:
		return nil
	}
	return s.Store.Create(ctx, object, options...)
}

// movedKinds replaces the discovery of a move, because an API in memory has only the names of its CRDs.
func movedKinds(t *testing.T) (kinds []move.Kind) {
	definitions, err := deploy.CRDs()
	must(t, err)
	for _, one := range definitions {
		_, alone := one.Labels[clusterv1.ClusterctlMoveLabel]
		_, withDependents := one.Labels[clusterv1.ClusterctlMoveHierarchyLabel]
		for _, version := range one.Spec.Versions {
			if version.Storage && !strings.HasPrefix(one.Spec.Group, "clusterctl.") {
				kinds = append(kinds, move.Kind{
					GroupVersionKind: apischema.GroupVersionKind{Group: one.Spec.Group, Version: version.Name, Kind: one.Spec.Names.Kind},
					Namespaced:       one.Spec.Scope == apiextensionsv1.NamespaceScoped, Status: version.Subresources != nil && version.Subresources.Status != nil,
					Labelled: alone || withDependents,
				})
			}
		}
	}
	return kinds
}
