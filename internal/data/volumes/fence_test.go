// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"os"
	"strings"
	"testing"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// leftByKubelet is the mount that a dead kubelet has prepared for a Pod.
const leftByKubelet = `k=a/pods/0b1c2d3e-0000-1111-2222-333344445555/volumes/kubernetes.io~local-volume/pv
mkdir -p $k; mount --bind "$1" $k; echo; exec sleep 1h`

// mock adds a program to the source, which notes its arguments.
func (w *world) mock(name, script string) {
	w.write("a/usr/bin/"+name, "#!/bin/sh\necho "+name+` "$@" >>"$SLIPWAY_ROOT/calls"`+"\n"+script+"\n")
	w.must(os.Chmod(w.root+"a/usr/bin/"+name, 0o700))
}

func (p testPod) runs() bool {
	processes, _ := os.ReadFile(string(p) + "/container/cgroup.procs")
	return len(processes) > 0
}

func TestMoveWithoutAKubelet(t *testing.T) {
	for _, version := range []string{"cgroup", "cgroup2"} {
		t.Run(version, func(t *testing.T) {
			w := newFrozenWorld(t, "ext4", version)
			w.record.Volumes[1].Folder += "2"
			writer, reader := w.start("systemd", counting), w.start("cgroupfs", `mount --bind -o ro "$1" a; echo; exec sleep 1h`)
			monitor := w.start("systemd", leftByKubelet)
			id := strings.Repeat("ab", 32)
			w.must(os.Mkdir(string(writer)+"/cri-containerd-"+id+".scope", 0o755))
			w.mock("crictl", "exit 1") // containerd is dead too

			w.mock("systemctl", `[ "$1" = show ] && echo 812`)
			w.run(storagev1.Move, volumetasks.Fence, "restart the kubelet")
			w.expectRunning()

			w.must(os.Remove(w.root + "a/calls"))
			w.mock("systemctl", `[ "$1" = show ] && echo 0`) // it cannot start, but has stopped
			reader.set(true)
			w.run(storagev1.Move, volumetasks.Fence, "")
			w.expect("a/calls", "systemctl try-restart kubelet.service\nsystemctl show --property=MainPID --value kubelet.service\ncrictl stop --timeout=0 "+id+"\n")
			w.await("both Pods have ended", func() bool { return !writer.runs() && !reader.runs() })
			if !monitor.runs() {
				t.Error("a Pod that only sees the kubelet's mounts was ended")
			}
			w.record.Fenced = true
			w.run(storagev1.Move, volumetasks.LastPass, "")
			last, err := os.ReadFile(w.folders[1] + "/sub/count")
			w.must(err)
			w.expect("b"+newFolder+"2/sub/count", string(last))
		})
	}
}

func TestSilenceIsNoAnswer(t *testing.T) {
	w := newWorld(t)
	w.must(os.RemoveAll(w.root + "a" + oldFolder))
	if w.run(storagev1.Move, volumetasks.Prepare, "Machine a").Silent {
		t.Error("a machine that reports a problem counts as silent")
	}
	w.run(storagev1.Restore, volumetasks.SaveOld, "") // a missing folder needs no backup
	w.unready = true
	w.run(storagev1.Restore, volumetasks.SaveOld, "check that its disk is mounted")
	w.record.Source.Machine = "gone"
	for _, verb := range []volumetasks.Verb{volumetasks.Prepare, volumetasks.Fence, volumetasks.SaveOld} {
		if !w.run(storagev1.Move, verb, "Machine gone").Silent {
			t.Errorf("%s: a machine without an answer does not count as silent", verb)
		}
	}
}

func TestReplacedDataReturnsOnlyByItsID(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("it needs root for mounts; set SLIPWAY_TEST_NETNS=1")
	}
	w := newWorld(t)
	w.record.Saved, w.record.Stopped = time.Now().Add(-time.Hour), time.Now()
	w.record.Volumes[0].Backup = w.run(storagev1.Backup, volumetasks.LastPass, "").Backups[0]
	w.run(storagev1.Backup, volumetasks.Publish, "")
	w.write("a"+oldFolder+"/rows", "newer")
	saved := w.run(storagev1.Restore, volumetasks.SaveOld, "")
	if _, list, err := Find(t.Context(), w.objects, demo, ""); len(list) != 2 || !list[0].Replaced || !strings.Contains(saved.Figures[0], list[0].ID[:8]) {
		t.Fatalf("the store has %+v, and the job says %q: %v", list, saved.Figures, err)
	}
	w.run(storagev1.Restore, volumetasks.FirstPass, "")
	w.expect("b"+newFolder+"/rows", "1")
	if drill := w.run(storagev1.Drill, volumetasks.Drill, ""); !strings.Contains(drill.Figures[0], w.record.Volumes[0].Backup[:8]) {
		t.Errorf("the drill has not taken the good backup: %q", drill.Figures)
	}
	w.record.Volumes[0].Folder, w.record.Volumes[0].From = newFolder+"2", saved.Backups[0]
	w.run(storagev1.Restore, volumetasks.FirstPass, "")
	w.expect("b"+newFolder+"2/rows", "newer")
}
