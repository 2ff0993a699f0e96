// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

// fleetOf loads test data of package cli. Its first line ends with the time.
func fleetOf(t *testing.T, path string) (*Fleet, client.ObjectKey) {
	t.Helper()
	text, err := os.ReadFile(path)
	content, readErr := manifest.Read(text)
	if err := cmp.Or(err, readErr); err != nil {
		t.Fatal(err)
	}
	now, err := time.Parse("# Read at "+time.RFC3339, strings.SplitN(string(text), "\n", 2)[0])
	if err != nil {
		t.Fatal(err)
	}
	var cluster client.ObjectKey
	f := New(Options{Namespaces: []string{""}, Now: func() time.Time { return now }})
	for _, object := range content.Objects {
		if regarding, isEvent := object.Object["regarding"].(map[string]any); isEvent && regarding["apiVersion"] == nil {
			regarding["apiVersion"] = clusterv1.GroupVersion.String()
		}
		if f.store(keyOf(object.Unstructured), object.Unstructured); object.GetKind() == clusterKind.Kind {
			cluster = client.ObjectKeyFromObject(object)
		}
	}
	for s := range f.sources {
		f.report(s, nil)
	}
	settle(f)
	return f, cluster
}

func settle(f *Fleet) {
	for f.describeNext() {
	}
}

const testdata = "../../../cli/testdata/"

func TestStates(t *testing.T) {
	for file, want := range map[string]string{
		"ready": Ready, "creating-infrastructure": Creating, "creating-control-plane": Creating, "creating-workers": Creating, "deleting": Deleting,
		"image-missing": Blocked, "paused": Blocked, "certificates-expiring": Warning, "unreachable": Unavailable, "template-missing": Blocked,
		"container-deleted": Blocked, "etcd-member-unhealthy": Blocked, "health-check-replaces": Unavailable, "scaled-just-now": Changing,
	} {
		paths, _ := filepath.Glob(testdata + "*/" + file + ".yaml")
		f, cluster := fleetOf(t, paths[0])
		if got := f.Summaries()[cluster.String()]; got.State != want || (got.Cause == "") != (want == Ready) {
			t.Errorf("%s: %s (%s), want %s", file, got.State, got.Cause, want)
		}
	}
}

func TestEndlessCreationNeedsAttention(t *testing.T) {
	f, cluster := fleetOf(t, testdata+"objects/creating-control-plane.yaml")
	later := f.Now().Add(patience)
	f.Now = func() time.Time { return later }
	f.later.Insert(cluster)
	if settle(f); f.Summaries()[cluster.String()].State != Unavailable {
		t.Errorf("got %+v", f.Summaries())
	}
}

// TestListRemovesObjects covers deletions during an outage, for which no watch has an event.
func TestListRemovesObjects(t *testing.T) {
	f, cluster := fleetOf(t, testdata+"objects/ready.yaml")
	f.prune(source{kind: clustertree.MachineKind.GroupKind()}, nil)
	settle(f)
	if lives := f.clusters[cluster].lives; len(lives) == 0 || slices.ContainsFunc(lives, func(l Life) bool { return l.Gone.IsZero() || l.Ready.IsZero() }) {
		t.Errorf("the machines must have been ready, and be gone: %+v", lives)
	}
	for kind := range f.objects.byKind {
		f.prune(source{kind: kind}, nil)
	}
	if settle(f); len(f.clusters)+len(f.objects.byParent) > 0 {
		t.Errorf("left: %v, %v", f.clusters, f.objects.byParent)
	}
}

func TestReferenceStartsWatch(t *testing.T) {
	f := New(Options{Namespaces: []string{""}})
	for kind, want := range map[schema.GroupKind]bool{{Kind: "Secret"}: false, {Group: "infrastructure.cluster.x-k8s.io", Kind: "AWSCluster"}: true} {
		reference := map[string]any{"apiGroup": kind.Group, "kind": kind.Kind, "name": "a"}
		f.store(objectKey{name: kind.Kind}, &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"infrastructureRef": reference}}})
		if _, watched := f.sources[source{kind: kind}]; watched != want {
			t.Errorf("%s is watched: %t", kind, watched)
		}
	}
}

func TestChangeWithoutProgressNeedsAttention(t *testing.T) {
	f, cluster := fleetOf(t, testdata+"objects/ready.yaml")
	tree, _ := f.Tree(cluster)
	meta.SetStatusCondition(&tree.Cluster.Status.Conditions,
		metav1.Condition{Type: clusterv1.RollingOutCondition, Status: metav1.ConditionTrue, LastTransitionTime: metav1.NewTime(f.Now())})
	for after, want := range map[time.Duration]string{time.Minute: Changing, time.Hour: Stalled} {
		if got := summarize(tree, true, f.clusters[cluster].lives, f.Now().Add(after)); got.State != want {
			t.Errorf("after %s: %s, want %s", after, got.State, want)
		}
	}
}

func TestHeldRolloutIsNotStalled(t *testing.T) {
	f, cluster := fleetOf(t, testdata+"objects/ready.yaml")
	policy := plan.IntentFor(windows.PolicyKind, &metav1.ObjectMeta{Namespace: cluster.Namespace, Name: "all"})
	f.store(keyOf(policy), policy)
	tree, _ := f.Tree(cluster)
	if why := explain(remedy.Advisor{Tree: tree}, clustertree.OfCluster(tree.Cluster)); !strings.Contains(fmt.Sprint(why.Notes), "MaintenancePolicy all") {
		t.Errorf("the notes lack the window: %+v", why)
	}
	held := conditions.True(clusterv1.RollingOutCondition, maintenancev1.WaitingForWindowReason, "on Monday")
	held.LastTransitionTime = metav1.NewTime(f.Now())
	meta.SetStatusCondition(&tree.Cluster.Status.Conditions, held)
	if got := summarize(tree, true, f.clusters[cluster].lives, f.Now().Add(time.Hour)); got.State != Waiting || !strings.Contains(got.Cause, "Monday") {
		t.Errorf("got %+v", got)
	}
}

func TestGrowingControlPlaneIsNoOutage(t *testing.T) {
	f, cluster := fleetOf(t, testdata+"objects/ready.yaml")
	tree, _ := f.Tree(cluster)
	now := metav1.NewTime(f.Now().Add(time.Minute))
	for _, failed := range []string{clusterv1.AvailableCondition, clusterv1.ControlPlaneAvailableCondition} {
		meta.SetStatusCondition(&tree.Cluster.Status.Conditions, metav1.Condition{Type: failed, Status: metav1.ConditionFalse, LastTransitionTime: now})
	}
	for second, want := range map[Tone]string{Busy: Changing, Bad: Unavailable, Good: Unavailable} {
		if got := summarize(tree, true, []Life{{ControlPlane: true, Tone: Good}, {ControlPlane: true, Tone: second}}, now.Time); got.State != want {
			t.Errorf("with a %s second machine: %s, want %s", second, got.State, want)
		}
	}
}

func TestLifeShowsUpdate(t *testing.T) {
	for step, tone := range map[string]Tone{"Draining": Busy, "RolledBack": Bad} {
		machine := &clusterv1.Machine{}
		machine.Annotations = map[string]string{inplace.RecordAnnotation: `{"id":"a","change":"b","step":"` + step + `"}`}
		if life := (Life{}).continued(machine, nil, time.Now()); life.Tone != tone || !strings.Contains(life.Update, "in place") {
			t.Errorf("%s: got %s, %q", step, life.Tone, life.Update)
		}
	}
}
