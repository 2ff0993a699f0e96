// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/operations/management/move"
)

// recordMarks moves the cluster on Hosts to another management cluster. Paused by its user, it then moves to a file, and from there back.
func recordMarks(t *testing.T, empty *apistore.Store, kinds []move.Kind) *album {
	var a album
	now := time.Now()
	// The name gives these copies other UIDs than the ones that a repeated command makes.
	s := newSides(empty.NewWithSameSchemas("earlier"), now, objectsOnHosts(t), nil)
	must(t, s.target.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: metav1.NamespaceSystem}}))
	for _, kind := range []string{directMove, toFile, fromFile} {
		if kind == toFile {
			s.source, s.target = s.target, s.source
			s.source.OnChange = nil
			must(t, s.source.Patch(t.Context(), s.source.All(clusterKind)[0].DeepCopy(), client.RawPatch(types.MergePatchType, []byte(`{"spec": {"paused": true}}`))))
		}
		seen := map[string]bool{"": true}
		take := func(_, _ *unstructured.Unstructured) {
			name := s.phases()
			if kind == toFile && s.file != nil && name != "" {
				name += ", written"
			}
			if !seen[name] {
				seen[name] = true
				a.add(t, moment{Name: fmt.Sprintf("%03d %s%s", len(a.Moments), kind, name), Kind: kind, Now: now},
					map[string][]*unstructured.Unstructured{sourceAPI: contentOf(s.source), targetAPI: contentOf(s.target), fileAPI: s.file})
			}
		}
		s.source.OnChange, s.target.OnChange = take, take
		s.onFile = func() { take(nil, nil) }
		report, err := s.run(t.Context(), kind, false, kinds)
		if err != nil || len(report.Results) == 0 || slices.ContainsFunc(report.Results, func(r move.Result) bool { return r.State != move.Moved }) {
			t.Fatalf("%s: %+v: %v", kind, report, err)
		}
	}
	return &a
}

// objectsOnHosts returns the objects that a management cluster has for hosts.yaml, with a policy as a shared object.
func objectsOnHosts(t *testing.T) (objects []*unstructured.Unstructured) {
	m := newEmptyManagement(t)
	m.up()
	m.addHosts()
	m.addPolicy(hostsTeam)
	m.await(func() error { // a move waits for this condition, and reportPause only changes an existing one
		machine := typed[clusterv1.Machine](&m.list(clusterv1.MachineKind)[0])
		if meta.FindStatusCondition(machine.Status.Conditions, clusterv1.PausedCondition) == nil {
			return fmt.Errorf("Machine %s has no condition %s", machine.Name, clusterv1.PausedCondition)
		}
		return nil
	})
	for _, object := range m.objects() {
		if object.GetNamespace() == hostsTeam && (isOurs(object) || object.GetKind() == "Secret") || object.GetKind() == "Namespace" {
			objects = append(objects, &object)
		}
	}
	return objects
}

var phaseInMark = regexp.MustCompile(`Copying|Committed|Removing|Arriving|Held`)

// phases names a moment by the marks of Clusters, Hosts and shared objects.
func (s *sides) phases() (name string) {
	for i, api := range []*apistore.Store{s.source, s.target} {
		var found []string
		for _, object := range contentOf(api) {
			phase := phaseInMark.FindString(object.GetAnnotations()[clusterv1.MoveAnnotation])
			if phase != "" && (isRoot(object) || object.GetKind() == "EtcdSnapshotPolicy") {
				found = append(found, object.GetKind()+"="+phase)
			}
		}
		if len(found) > 0 {
			name += fmt.Sprintf(", %s %v", []string{sourceAPI, targetAPI}[i], found)
		}
	}
	return name
}
