// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// The golden file has the result of each command for each state.
func TestRolloutChanges(t *testing.T) {
	now := time.Date(2026, 11, 26, 12, 0, 0, 0, time.UTC)
	truth := true
	well, paused := &clusterv1.Cluster{}, &clusterv1.Cluster{}
	well.Name, paused.Name = "demo", "demo"
	paused.Namespace, paused.Spec.Paused = "team", &truth
	var out strings.Builder
	for _, kind := range []schema.GroupVersionKind{clustertree.MachineDeploymentKind, clustertree.KubeadmControlPlaneKind} {
		for _, state := range []struct {
			name    string
			cluster *clusterv1.Cluster
			change  func(*unstructured.Unstructured)
		}{
			{"well", well, func(*unstructured.Unstructured) {}},
			{"restarted before", well, func(u *unstructured.Unstructured) { setField(t, u, "2026-11-26T11:00:00Z", "spec", "rollout", "after") }},
			{"restart scheduled", well, func(u *unstructured.Unstructured) { setField(t, u, "2026-11-26T13:00:00Z", "spec", "rollout", "after") }},
			{"annotated", well, func(u *unstructured.Unstructured) {
				u.SetAnnotations(map[string]string{clusterv1.PausedAnnotation: ""})
			}},
			{"spec.paused", well, func(u *unstructured.Unstructured) { setField(t, u, true, "spec", "paused") }},
			{"cluster paused", paused, func(*unstructured.Unstructured) {}},
			{"deleting", well, func(u *unstructured.Unstructured) { at := metav1.NewTime(now); u.SetDeletionTimestamp(&at) }},
		} {
			if kind == clustertree.KubeadmControlPlaneKind && state.name == "spec.paused" {
				continue // the kind has no such field
			}
			object := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"clusterName": "demo"}}}
			object.SetGroupVersionKind(kind)
			object.SetNamespace("team")
			object.SetName("demo-x")
			state.change(object)
			for _, verb := range []struct {
				name   string
				change Change
			}{{"restart", Restart}, {"pause", Pause}, {"resume", Resume}} {
				patch, message, err := verb.change(object.DeepCopy(), state.cluster, now)
				fmt.Fprintf(&out, "%s, %s: %s\n", kind.Kind, state.name, verb.name)
				if err != nil {
					fmt.Fprintf(&out, "  error: %s\n", err)
					continue
				}
				if patch != nil {
					text, err := json.Marshal(patch)
					if err != nil {
						t.Fatal(err)
					}
					fmt.Fprintf(&out, "  writes %s\n", text)
				}
				fmt.Fprintf(&out, "  %s\n", message)
			}
		}
	}
	const golden = "testdata/changes.txt"
	if *update {
		if err := os.WriteFile(golden, []byte(out.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if diff := cmp.Diff(string(want), out.String()); err != nil || diff != "" {
		t.Errorf("%s (-want +got): %v\n%s", golden, err, diff)
	}
}

func setField(t *testing.T, object *unstructured.Unstructured, value any, path ...string) {
	t.Helper()
	if err := unstructured.SetNestedField(object.Object, value, path...); err != nil {
		t.Fatal(err)
	}
}

func TestPauseOfCluster(t *testing.T) {
	for _, test := range []struct {
		change           Change
		annotation, want string
	}{
		{Pause, "other", "map[spec:map[paused:true]]"},
		{Pause, clusterv1.MoveAnnotation, "is being moved"},
		{Resume, "other", "was not paused"},
		{Resume, clusterv1.PausedAnnotation, "paused:<nil>]] spec:map[paused:<nil>]"},
		{Resume, clusterv1.MoveAnnotation, "--rollback"},
	} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo", Annotations: map[string]string{test.annotation: ""}}}
		object := &unstructured.Unstructured{Object: clustertree.OfCluster(cluster).Content()}
		if got := fmt.Sprint(test.change(object, cluster, time.Time{})); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s, want %s", test.annotation, got, test.want)
		}
	}
}
