// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func machinesWith(list ...volumes.Volume) []clusterv1.Machine {
	return []clusterv1.Machine{{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{volumes.RecordAnnotation: volumes.Encode("a", list)}}}}
}

func TestPlanRefusesToSkipANewVolume(t *testing.T) {
	tasks := Tasks{Cluster: demo, Client: &controller{machines: machinesWith(
		volumes.Volume{Name: "false", Claim: "shop/a"}, volumes.Volume{Name: "false", Claim: "shop/b", Restored: true},
	)}}
	list, states := backups("a4? a3' b2'"), map[string]State{"shop/a": HasData, "shop/b": HasData}
	if err := tasks.MarkNewVolumes(t.Context(), list, states); err != nil {
		t.Fatal(err)
	}
	for _, wanted := range []Selection{{Pattern: "shop/*"}, {Pattern: "*/*", Missing: true}} {
		r := tasks.planRestore(list, states, wanted)
		if got := fmt.Sprint(r.Refusals); len(r.Groups) > 0 || len(r.Refusals) != 1 || !strings.Contains(got, "shop/a --cluster demo --accept-new-volume") ||
			!strings.HasSuffix(got, "run: slipway volume restore shop/a --cluster demo --from a3 --overwrite]") {
			t.Errorf("%+v: got %s", wanted, got)
		}
	}
	r := tasks.planRestore(list, states, Selection{Pattern: "shop/a*", Overwrite: true})
	if names(r.Groups) != "a3" || len(r.Notes) != 1 || !strings.Contains(r.Notes[0], "--from a4 --overwrite` restores that one instead") {
		t.Errorf("got %s and %q", names(r.Groups), r.Notes)
	}
}

func TestPlanNamesAnEmptiedVolumeWithoutFailing(t *testing.T) {
	tasks := Tasks{Cluster: demo, Client: &controller{machines: machinesWith(volumes.Volume{Name: "false", Claim: "shop/a"})}}
	list, states := backups("a4? a3"), map[string]State{"shop/a": HasData}
	list[0].Emptied = true
	if err := tasks.MarkNewVolumes(t.Context(), list, states); err != nil {
		t.Fatal(err)
	}
	for _, wanted := range []Selection{{Pattern: "shop/*"}, {Pattern: "*/*", Missing: true}} {
		r := tasks.planRestore(list, states, wanted)
		if got := fmt.Sprint(r.Notes); len(r.Groups)+len(r.Refusals) > 0 || !strings.Contains(got, "shop/a was emptied") ||
			!strings.Contains(got, "--from a3 --overwrite`") {
			t.Errorf("%+v: got %+v", wanted, r)
		}
	}
}

func TestReplacedDataIsNoDefault(t *testing.T) {
	list := backups("a4? b4? a3")
	list[0].Replaced, list[1].Replaced = true, true
	r := Tasks{Cluster: demo}.planRestore(list, nil, Selection{Pattern: "shop/*"})
	if _, found := volumetasks.Default(list, "shop/b"); found || names(r.Groups) != "a3" || len(r.Notes) > 0 {
		t.Errorf("got %s and %q; shop/b has a default: %t", names(r.Groups), r.Notes, found)
	}
}

// The application of c starts between the plan and its task.
func TestEachClaimIsRestoredOrNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &controller{machines: machinesWith(volumes.Volume{Name: "new", Claim: "shop/c"})}
		var done []string
		err := Tasks{Client: c, Cluster: demo}.RestoreAll(t.Context(), Newest(backups("a9 b9 c8 d7 e6 f5")), storagev1.RestoreOptions{IfMissing: true},
			func(summary string) { done = append(done, summary) })
		first, rest, _ := strings.Cut(fmt.Sprint(err), "\n")
		if first != "the restore is not complete for shop/c, shop/d, shop/e:" || !strings.Contains(rest, "the volume of shop/c is new") || len(done) != 2 {
			t.Errorf("got %q and %v", done, err)
		}
	})
}

func TestStandstillNamesItsCauseOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var causes []string
		began := time.Now()
		tasks := Tasks{Client: &controller{}, Cluster: demo, Report: func(status storagev1.VolumeTaskStatus) {
			if status.Blocked {
				causes = append(causes, fmt.Sprint(status.Message, " ", time.Since(began) <= stillAfter+time.Second))
			}
		}}
		err := tasks.RestoreAll(t.Context(), Newest(backups("f2 g1")), storagev1.RestoreOptions{IfMissing: true}, func(string) {})
		if slices.Sort(causes); err != nil || fmt.Sprint(causes) != "[shop/f: result of f2 true shop/g: result of g1 true]" {
			t.Errorf("got %q: %v", causes, err)
		}
	})
}

func TestNewRequestDoesNotFollowAWithdrawnTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, spec := &controller{}, storagev1.VolumeTaskSpec{Action: storagev1.Restore, Claim: "shop/c", Restore: storagev1.RestoreOptions{Overwrite: true}}
		tasks := Tasks{Client: c, Cluster: demo}
		for i, want := range []int{1, 1, 2} {
			if i == 2 {
				c.tasks[0].Annotations = map[string]string{volumetasks.WithdrawnAnnotation: "true"}
			}
			if _, err := tasks.start(t.Context(), spec); err != nil || len(c.tasks) != want {
				t.Errorf("request %d leaves %d tasks: %v", i, len(c.tasks), err)
			}
		}
	})
}
