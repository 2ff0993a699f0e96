// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustersettings"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

const (
	classesFolder = "testdata/classes"
	// releasedAPI has the objects of a built-in class as its version defines them, without the defaults of an API server.
	releasedAPI = "released"
)

// TestBuiltinClasses gives the present controllers the Clusters that earlier versions made from each built-in class. A class may only gain
// additions, its Clusters have to keep the objects that Machines are made from, and their settings have to stay in effect.
func TestBuiltinClasses(t *testing.T) {
	t.Parallel()
	empty := emptyAPI(t)
	checkAlbums(t, classesFolder, func() *album { return recordClasses(t, empty) }, func(t *testing.T, a *album, m moment) []fact {
		b := newClassBench(t, empty, m, a.objects(m, managementAPI))
		b.settleClasses()
		facts := []fact{
			{"the class differs in", listOf(differences(extended(t, a.objects(m, releasedAPI)), builtin.Objects(m.Key.Namespace, m.Key.Name)))},
			{"leads to", listOf(slices.DeleteFunc(b.work, func(text string) bool { return !partOfMachines.MatchString(kindInNote(text)) }))},
		}
		for _, object := range contentOf(b.management) {
			for name, value := range settingsMeaning(object) {
				facts = append(facts, fact{fmt.Sprintf("%s %s has %s", object.GetKind(), object.GetName(), name), value})
			}
		}
		return facts
	})
}

// extended gives a released class the additions of the present one, as the controllers do. "leads to" shows that they change no Cluster.
func extended(t *testing.T, objects []*unstructured.Unstructured) []*unstructured.Unstructured {
	objects, class := slices.Clone(objects), &clusterv1.ClusterClass{}
	at := slices.IndexFunc(objects, func(object *unstructured.Unstructured) bool { return object.GetKind() == clusterv1.ClusterClassKind })
	must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(objects[at].Object, class))
	now, err := runtime.DefaultUnstructuredConverter.ToUnstructured(builtin.Extended(class))
	must(t, err)
	objects[at] = objects[at].DeepCopy()
	objects[at].SetAnnotations(builtin.Extended(class).Annotations)
	for _, field := range []string{"variables", "patches"} {
		had, _, _ := unstructured.NestedSlice(objects[at].Object, "spec", field)
		has, _, _ := unstructured.NestedSlice(now, "spec", field)
		must(t, unstructured.SetNestedSlice(objects[at].Object, append(had, has[len(had):]...), "spec", field))
	}
	return objects
}

// kindInNote returns the kind in a text of noteChange.
func kindInNote(text string) (kind string) {
	if _, err := fmt.Sscanf(text, "creates a %s", &kind); err != nil {
		_, _ = fmt.Sscan(text, new(string), &kind) // the other texts begin with a verb and a kind
	}
	return kind
}

// differences also reports new fields, because a new management cluster would give them to the same manifests.
func differences(was, is []*unstructured.Unstructured) (found []string) {
	if len(was) != len(is) {
		return []string{fmt.Sprintf("it had %d objects, and has %d", len(was), len(is))}
	}
	for i := range was {
		changed := changes(was[i].GetKind(), was[i].Object, is[i].Object)
		if len(changed) == 0 && asJSON(was[i].Object) != asJSON(is[i].Object) {
			changed = []string{was[i].GetKind() + " has new fields"}
		}
		found = append(found, changed...)
	}
	return found
}

// newClassBench has no controllers of Machines and providers, so it needs neither Hosts nor containers.
func newClassBench(t *testing.T, empty *apistore.Store, m moment, objects []*unstructured.Unstructured) *bench {
	b := newBench(t, empty, m, objects, nil)
	options := b.options()
	b.add(
		engine.NewStepper(options, clustersettings.ClusterController()), engine.NewStepper(options, clustersettings.Controller(false)),
		engine.NewStepper(options, clusterclass.Controller()), engine.NewStepper(options, clustertopology.Controller()),
	)
	return b
}

// settleClasses runs the controllers until they have no work. It removes the earlier verdicts, so each Cluster needs a new one.
func (b *bench) settleClasses() {
	b.Helper()
	for _, cluster := range slices.Clone(b.management.All(clusterKind)) {
		b.management.MustModify(cluster, "status", func(content map[string]any) { delete(content, "status") })
	}
	const maxRounds = 30
	for round, idle := 0, 0; idle < 2; round++ { // a controller may wait for the status that another has just written
		if idle++; b.reconcileAll("cluster-settings", "clustersettings", "clusterclass", "topology") {
			idle = 0
		}
		if b.now = b.now.Add(time.Second); round == maxRounds {
			b.Fatalf("the controllers do not settle: %v", b.work)
		}
	}
	for _, cluster := range b.management.All(clusterKind) {
		if err := isTrue(*cluster, clusterv1.TopologyReconciledCondition); err != nil {
			b.Error(err)
		}
	}
}

func recordClasses(t *testing.T, empty *apistore.Store) *album {
	var a album
	for _, class := range builtin.Names {
		m := moment{Name: class, Now: time.Now(), Key: client.ObjectKey{Namespace: "default", Name: class}}
		b := newClassBench(t, empty, m, nil)
		for _, object := range readObjects(t, filepath.Join(classesFolder, "clusters.yaml")) {
			if name, isCluster, _ := unstructured.NestedString(object.Object, "spec", "topology", "classRef", "name"); !isCluster || name == class {
				must(t, b.management.Create(t.Context(), object))
			}
		}
		if b.settleClasses(); len(b.management.All(controlPlaneKind)) == 0 {
			t.Fatalf("clusters.yaml has no Cluster of the class %s", class)
		}
		must(t, b.management.Delete(t.Context(), settingsNamed(m.Key.Namespace, "dropped")))
		m.Now = b.now
		a.add(t, m, map[string][]*unstructured.Unstructured{managementAPI: contentOf(b.management), releasedAPI: builtin.Objects(m.Key.Namespace, class)})
	}
	return &a
}
