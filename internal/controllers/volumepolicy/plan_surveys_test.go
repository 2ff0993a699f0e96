// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const searching = "survey the volumes"

// search ends a search that has looked for the folder of shop/0.
func (s *shop) search(missing bool) {
	s.ConnectedSince = start
	s.Search = volumetasks.Job{Inputs: newState(s.Snapshot).nextSearch().Inputs, Ended: s.Now}
	s.Search.Usage = map[string]volumes.Usage{"pvc-0": {Missing: missing}}
}

func TestSearchesFollowEvents(t *testing.T) {
	ready := []metav1.Condition{{Type: clusterv1.NodeReadyCondition, Status: metav1.ConditionTrue, LastTransitionTime: metav1.NewTime(start)}}
	switched := volumes.Encode("a", []volumes.Volume{{Name: "pvc-0", Claim: "shop/0", Switched: start}})
	for name, test := range map[string]struct {
		change func(*shop)
		want   time.Duration
	}{
		"nothing":           {func(*shop) {}, 2 * time.Minute},
		"boot":              {func(s *shop) { s.Machines[0].Status.NodeInfo = &corev1.NodeSystemInfo{BootID: "2"} }, 0},
		"ready":             {func(s *shop) { s.Machines[0].Status.Conditions = ready }, 0},
		"new Machine":       {func(s *shop) { s.Machines[0].Name = "b" }, 0},
		"restore of etcd":   {func(s *shop) { s.ConnectedSince = start.Add(time.Second) }, 0},
		"restored volume":   {func(s *shop) { s.Machines[0].Annotations[volumes.RecordAnnotation] = switched }, 0},
		"missing":           {func(s *shop) { s.search(true) }, 15 * time.Second},
		"sshd is not there": {func(s *shop) { s.Machines[0].Status.Conditions = ready; s.search(false); s.Search.Err = "refused" }, 5 * time.Second},
		"container":         {func(s *shop) { s.Machines[0].Spec.InfrastructureRef.Kind = "DockerMachine" }, 15 * time.Second},
		"shared kernel": {func(s *shop) {
			s.Machines[0].Status.NodeInfo = &corev1.NodeSystemInfo{BootID: "1"}
			s.Machines = append(s.Machines, clusterv1.Machine{Status: s.Machines[0].Status})
			s.search(false)
		}, 15 * time.Second},
		"no volumes": {func(s *shop) { s.Machines[0].Annotations = nil }, -1},
	} {
		s := newShop()
		s.search(false)
		was := watchedMachineFields(&s.Machines[0])
		if test.change(s); (name == "boot" || name == "ready") && watchedMachineFields(&s.Machines[0]) == was {
			t.Errorf("%s does not wake the controller", name)
		}
		if got := s.await(searching); got != test.want {
			t.Errorf("%s: the next search is after %s, want %s", name, got, test.want)
		}
	}
}

func TestMissingFolder(t *testing.T) {
	s := newShop()
	expect := func(want string, present bool) {
		t.Helper()
		if got, _ := s.plan(); strings.Contains(got, want) != present {
			t.Errorf("%q must be present: %t; got %s", want, present, got)
		}
	}
	s.search(true)
	expect("FolderMissing Machine a lacks the folder of shop/0", true)
	s.Search = volumetasks.Job{} // another process
	expect("FolderMissing", true)
	s.Policy.Backups = &storagev1.Backups{Claims: []storagev1.ClaimRule{{Match: "shop/0"}, {Match: "*/*", Skip: true}}}
	expect("create VolumeTask", false)
	s.search(false)
	expect("create VolumeTask", true)
	s.Policy.Backups = nil
	s.search(true)
	s.Search.Inputs = "from before a restore"
	if expect("FolderMissing", false); s.Machines[0].Annotations[volumes.NotesAnnotation] != "" {
		t.Errorf("the Machine keeps its notes: %v", s.Machines[0].Annotations)
	}

	s.Stranded = map[string][]volumes.Volume{"b": {{Claim: "shop/data"}, {Claim: "shop/wal"}}}
	_, last := s.plan()
	s.Cluster.Status.Conditions, s.Stranded, s.StrandedUnknown = last.Status.Conditions, nil, true
	expect("The host b with the folders of shop/data, shop/wal is no Machine any more", true)
	s.StrandedUnknown = false
	expect("FolderMissing", false)
}

func TestDiskOfAFailedNode(t *testing.T) {
	s := newShop()
	machine := &s.Machines[0]
	s.Policy.MoveWithRollouts, machine.DeletionTimestamp = true, &metav1.Time{Time: start}
	machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.NodeReadyCondition, Status: metav1.ConditionUnknown}}
	expect := func(want volumes.Disk) {
		t.Helper()
		got, _ := s.plan()
		moves := want == volumes.DiskReadable || want == ""
		if disk := volumes.NotesOf(machine).Disk; disk != want || strings.Contains(got, "demo-move-") != moves || volumes.Movable(machine) != moves {
			t.Errorf("want %q, got %q and %s", want, disk, got)
		}
	}
	expect(volumes.DiskUnchecked)
	s.search(false)
	expect(volumes.DiskReadable)
	s.Search.Running, s.Search.Usage = true, nil
	expect(volumes.DiskReadable)
	s.Search.Running = false
	expect(volumes.DiskSilent)
	machine.Status.Conditions[0].Status = metav1.ConditionTrue
	expect("")
}

func TestStoppedPodsOutlastTheirTask(t *testing.T) {
	s := newShop()
	s.add(storagev1.Restore, volumetasks.Record{Step: volumetasks.Failed}, storagev1.PodsNotReadyReason)
	s.Now = start.Add(48 * time.Hour)
	s.Cluster.Status.Conditions = []metav1.Condition{{Type: storagev1.VolumesAvailableCondition, Status: metav1.ConditionFalse}} // of an earlier stop
	if got, next := s.plan(); len(next.Actions) > 0 || !strings.Contains(got, "PodsStopped The Pods of shop/0") ||
		!next.Status.Conditions[0].LastTransitionTime.Time.Equal(start) {
		t.Errorf("got %s", got)
	}
	s.Tasks[0].Status.Conditions = nil
	if got, next := s.plan(); len(next.Status.Conditions) > 0 || !strings.Contains(got, "delete VolumeTask") {
		t.Errorf("after the Pods have returned: %s", got)
	}
}

func TestSizesFollowTheSearch(t *testing.T) {
	s := newShop()
	s.Policy.MoveWithRollouts, s.ConnectedSince = true, start
	for _, want := range []string{"a disk may be missing", "plans name the sizes"} {
		if _, next := s.plan(); len(plan.Validate(next)) > 0 || !strings.Contains(plan.Print(next, s.Now), want) {
			t.Errorf("want %q, got %s %v", want, plan.Print(next, s.Now), plan.Validate(next))
		}
		s.Search.Running = true
	}
}
