// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const fleetSize = clustersInBatch + 2

var fleetKinds = []Kind{
	{GroupVersionKind: clusterKind, Namespaced: true, Status: true}, {GroupVersionKind: machineKind, Namespaced: true, Status: true},
	{GroupVersionKind: schema.GroupVersionKind{Group: "example.com", Version: "v1", Kind: "InfraTemplate"}, Namespaced: true},
	{GroupVersionKind: classKind, Namespaced: true},
}

// fleetSide is a management cluster that counts requests.
type fleetSide struct {
	client.Client
	t                                                *testing.T
	fenced                                           []types.NamespacedName
	trials, creations, deletions, pauses, mostPaused int
	// collectionError and deletionError fail these requests.
	collectionError, deletionError error
	// lateFinalizer gets a finalizer just before a collection is deleted; may be nil.
	lateFinalizer *object
}

func newFleetSide(t *testing.T, id types.UID, objects ...*object) *fleetSide {
	system := named(namespaceKind, "", "kube-system")
	system.SetUID(id)
	builder := fake.NewClientBuilder().WithStatusSubresource(named(clusterKind, "", ""), named(machineKind, "", ""))
	for _, o := range append(objects, system) {
		builder.WithObjects(o)
	}
	return &fleetSide{Client: builder.Build(), t: t}
}

// newFleet has clusters with two Machines each and one template for all. The last one has another version.
func newFleet(t *testing.T) (source, target *fleetSide, options Options) {
	const status = "status: {conditions: [{type: Paused, status: 'False'}]}}\n"
	lines := "InfraTemplate t"
	for i := range fleetSize {
		lines = fmt.Sprintf("Cluster c%02d {%s%s <Cluster/c%02[1]d", i, status, lines)
		for _, name := range []string{"a", "b"} {
			lines = fmt.Sprintf("Machine c%02d-%s <Cluster/c%02[1]d {metadata: {labels: {cluster.x-k8s.io/cluster-name: c%02[1]d}, "+
				"finalizers: [machine.cluster.x-k8s.io]}, spec: {version: v%[3]d}, ", i, name, i/(fleetSize-1)) + status + lines
		}
	}
	source, target = newFleetSide(t, "source", graphOf(t, lines).objects...), newFleetSide(t, "target")
	return source, target, Options{
		Source: source, Target: target, Fence: source, TargetFence: target, Kinds: fleetKinds, Workers: 1,
		Sleep: func(context.Context, time.Duration) error {
			return errors.Join(source.reportPause("False"), target.reportPause("Unknown"))
		},
	}
}

func (s *fleetSide) graph() *graph {
	g, err := load(s.t.Context(), s, fleetKinds, "")
	if err != nil {
		s.t.Fatal(err)
	}
	return g
}

func (s *fleetSide) reportPause(shown string) (err error) {
	paused := slices.DeleteFunc(s.graph().units, func(u *unit) bool { return !markOf(u.root).isOfRoot() })
	s.mostPaused = max(s.mostPaused, len(paused))
	for _, u := range paused {
		for _, o := range u.members {
			if condition := pausedCondition(o); condition["status"] == shown {
				condition["status"], s.pauses = "True", s.pauses+1
				err = errors.Join(err, s.Status().Update(s.t.Context(), o))
			}
		}
	}
	return err
}

func (s *fleetSide) Raise(_ context.Context, names []types.NamespacedName) error {
	s.fenced = append(s.fenced, names...)
	return nil
}

func (s *fleetSide) Lower(context.Context, []types.NamespacedName) error { return nil }

func (s *fleetSide) Create(ctx context.Context, o client.Object, options ...client.CreateOption) error {
	if len((&client.CreateOptions{}).ApplyOptions(options).DryRun) > 0 {
		s.trials++
	}
	s.creations++
	o.SetUID(types.UID(fmt.Sprint(s.creations)))
	return s.Client.Create(ctx, o, options...)
}

func (s *fleetSide) Delete(ctx context.Context, o client.Object, options ...client.DeleteOption) error {
	if s.deletions++; s.deletionError != nil {
		return s.deletionError
	}
	return s.Client.Delete(ctx, o, options...)
}

func (s *fleetSide) DeleteAllOf(ctx context.Context, o client.Object, options ...client.DeleteAllOfOption) error {
	if s.collectionError != nil {
		return s.collectionError
	}
	if s.lateFinalizer != nil {
		patch := mergePatch{"metadata": map[string]any{"finalizers": []string{"example.com/late"}}}
		if err := s.Patch(ctx, s.lateFinalizer, patch); client.IgnoreNotFound(err) != nil {
			s.t.Fatal(err)
		}
	}
	return s.Client.DeleteAllOf(ctx, o, options...)
}

func checkFleetHasMoved(t *testing.T, source, target *fleetSide) {
	t.Helper()
	if left := source.graph().objects; names(left) != "InfraTemplate/t" || len(left[0].GetOwnerReferences()) > 0 {
		t.Errorf("the source keeps %v", left)
	}
	g := target.graph()
	if len(g.objects) != 3*fleetSize+1 || len(g.owners(g.units[0].shared[0])) != fleetSize ||
		slices.ContainsFunc(g.objects, func(o *object) bool { return markOf(o) != mark{} || wasPaused(o) }) {
		t.Errorf("the target has %v", g.objects)
	}
	if source.mostPaused != clustersInBatch {
		t.Errorf("%d clusters were paused at a time", source.mostPaused)
	}
}

func TestFleetMovesInBatches(t *testing.T) {
	for deletions, failure := range map[int]error{fleetSize: nil, 3 * fleetSize: errors.New("the role lacks deletecollection")} {
		source, target, options := newFleet(t)
		source.collectionError = failure
		if _, err := Run(t.Context(), options); err != nil {
			t.Fatal(err)
		}
		checkFleetHasMoved(t, source, target)
		// The trials are the template, a Cluster, and a Machine of each version.
		if source.deletions != deletions || target.trials != 4 || target.pauses != 2*fleetSize {
			t.Errorf("%v: %d single deletions, %d trials and %d confirmations", failure, source.deletions, target.trials, target.pauses)
		}
	}
}

func TestFleetContinuesAfterItsCollectionsAreDeleted(t *testing.T) {
	source, target, options := newFleet(t)
	for _, source.deletionError = range []error{errors.New("the connection is lost"), nil} {
		if _, err := Run(t.Context(), options); !errors.Is(err, source.deletionError) {
			t.Fatal(err)
		}
	}
	checkFleetHasMoved(t, source, target)
}

func TestLateFinalizerKeepsNoOriginal(t *testing.T) {
	source, target, options := newFleet(t)
	source.lateFinalizer = named(machineKind, "default", "c00-a")
	if _, err := Run(t.Context(), options); err != nil {
		t.Fatal(err)
	}
	checkFleetHasMoved(t, source, target)
}

func TestFleetSharesClass(t *testing.T) {
	for revisions, paused := range map[string]int{"new": clustersInBatch, "old,new": fleetSize} {
		source, target, options := newFleet(t)
		class := named(classKind, "default", "small")
		class.SetAnnotations(map[string]string{waves.MaxChangingAnnotation: "1", topology.RecordedRevisionsAnnotation: revisions})
		err := source.Create(t.Context(), class)
		patch := mergePatch{"spec": map[string]any{"topology": map[string]any{"classRef": map[string]any{"name": "small"}}}}
		for _, u := range source.graph().units {
			err = errors.Join(err, source.Patch(t.Context(), u.root, patch))
		}
		options.Progress = func(line string) {
			if strings.HasPrefix(line, "handing over") && markOf(target.graph().byKey[keyOf(class)]).Phase != held {
				t.Errorf("%s: the class acts in the target before it has all clusters", revisions)
			}
		}
		if _, stopped := Run(t.Context(), options); err != nil || stopped != nil {
			t.Fatal(err, stopped)
		}
		left, arrived := source.graph(), target.graph()
		if len(left.units) > 0 || len(arrived.units) != fleetSize || source.mostPaused != paused {
			t.Errorf("%s: %d clusters stay, %d have moved, %d were paused at a time", revisions, len(left.units), len(arrived.units), source.mostPaused)
		}
		for _, side := range []*graph{left, arrived} {
			if found := side.byKey[keyOf(class)]; found == nil || markOf(found).Phase != "" || wasPaused(found) {
				t.Errorf("%s: the class is %v", revisions, found)
			}
		}
	}
}

func TestDryRunTriesEachObject(t *testing.T) {
	_, target, options := newFleet(t)
	options.DryRun = true
	if _, err := Run(t.Context(), options); err != nil || target.trials != 3*fleetSize+1 {
		t.Errorf("%d trials, error %v", target.trials, err)
	}
}

func TestChangesDuringTheFirstBatch(t *testing.T) {
	source, _, options := newFleet(t)
	stranger := graphOf(t, "Machine stranger {metadata: {labels: {cluster.x-k8s.io/cluster-name: c00}}}").objects[0]
	options.Progress = func(line string) {
		if strings.HasPrefix(line, "handing over 10") {
			if err := errors.Join(source.Create(t.Context(), stranger), source.Delete(t.Context(), named(clusterKind, "default", "c11"))); err != nil {
				t.Fatal(err)
			}
		}
	}
	report, err := Run(t.Context(), options)
	if err != nil || report.Results[10].State != Moved || report.Results[11].State != Stayed || len(source.fenced) != fleetSize-1 {
		t.Errorf("got %+v, %v, and the fence %v", report, err, source.fenced)
	}
	if _, err := get(t.Context(), source, stranger); err != nil {
		t.Errorf("an object that was not copied: %v", err)
	}
}
