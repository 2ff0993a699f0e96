// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestFrozenBackupIsOfOneMoment(t *testing.T) {
	for _, c := range [][3]string{{"ext4", "cgroup", "systemd"}, {"xfs", "cgroup2", "systemd"}, {"btrfs", "cgroup2", "cgroupfs"}} {
		t.Run(strings.Join(c[:], "-"), func(t *testing.T) {
			w := newFrozenWorld(t, c[0], c[1])
			w.start(c[2], counting)
			// Neither of these can write through a mount of its own.
			w.start(c[2], `mount --bind -o ro "$1" a; echo; exec sleep 1h`)
			w.start("none", `k=a/pods/0b1c2d3e-0000-1111-2222-333344445555/volumes/kubernetes.io~local-volume/pv
mkdir -p $k; mount --bind "$1" $k; mount --bind "$1/.." b; echo; exec sleep 1h`)
			w.expectRunning()
			before, began := w.count(), time.Now()
			result := w.backup()("")
			w.expectMoment(result, before)
			w.expectRunning()
			if !strings.HasPrefix(result.Figures[0], "writes paused for ") || slices.Contains(result.Figures, "copied with reflinks") != (c[0] != "ext4") ||
				result.Saved.Before(began) || result.Saved.After(time.Now()) {
				t.Errorf("got %q and the time %s", result.Figures, result.Saved)
			}
		})
	}
}

func TestFreezeAlwaysEnds(t *testing.T) {
	for _, version := range []string{"cgroup", "cgroup2"} {
		t.Run(version, func(t *testing.T) {
			w := newFrozenWorld(t, "ext4", version)
			pod := w.start("systemd", counting)
			reader := w.start("systemd", `mount --bind -o ro "$1" a; mount --bind "$1/.." b; echo; exec sleep 1h`)
			paused := w.start("cgroupfs", `mount --bind "$1" a; echo; exec sleep 1h`)
			paused.set(true)

			w.limit = time.Hour
			agent, result := w.interrupt(pod)
			if reader.frozen() {
				t.Error("a Pod without a writable mount of its own is frozen")
			}
			w.must(unix.Kill(agent, unix.SIGKILL))
			w.expectRunning()
			result("Machine a")

			w.limit = 3 * time.Second
			agent, result = w.interrupt(pod)
			w.expectRunning()
			w.must(unix.Kill(agent, unix.SIGCONT))
			if figures := result("has not ended within 3s, the limit from the probe of db").Figures; len(figures) != 1 {
				t.Errorf("the failed backup reports its pause as %q", figures)
			}

			w.limit = time.Hour
			agent, result = w.interrupt(pod)
			pod.set(false)
			w.must(unix.Kill(agent, unix.SIGCONT))
			result("another program has thawed")
			if !paused.frozen() {
				t.Error("a freeze that was there before has ended")
			}
		})
	}
}

func TestFreezeFindsOtherWriters(t *testing.T) {
	w := newFrozenWorld(t, "ext4", "cgroup2")
	idle := w.start("systemd", `mount --bind "$1" a; echo; exec perl -e 'utime undef, undef, "a/count" and select undef, undef, undef, 0.1 while 1'`)
	agent, result := w.interrupt(idle)
	w.start("systemd", counting)
	w.expectRunning()
	before := w.count()
	w.must(unix.Kill(agent, unix.SIGCONT))
	w.expectMoment(result(""), before)
	w.expectRunning()

	w.start("none", `echo; SLIPWAY_TEST_COUNT="$2/sub/count $2/sub/count" exec "$0"`)
	w.backup()(`do not stay unchanged while their Pods are frozen (file "./sub/count"`)
	w.start("none", `mount --bind "$2" a; echo; exec sleep 1h`)
	w.backup()("is in no cgroup of a Pod")
}

func TestFreezeKeepsRoom(t *testing.T) {
	w := newFrozenWorld(t, "ext4", "cgroup2")
	w.shell(`fallocate -l 250M "$1/large"; mkdir -p "$2/copy-1-1/0"; touch "$2/0123.files.4"`, w.folders[0], w.root+"a"+protocol.BackupFolder)
	if figures := w.backup()("the backup needs 251 MiB for a local copy, but the disk has room for").Figures; len(figures) > 0 {
		t.Errorf("a backup without a pause reports %q", figures)
	}
	if left := w.shell(`ls -A "$1"`, w.root+"a"+protocol.BackupFolder); left != "" {
		t.Errorf("the copy from before a reboot, or the file of a deleted volume, is left: %s", left)
	}

	w.must(os.Remove(w.folders[0] + "/large"))
	pod := w.start("systemd", counting)
	agent, result := w.interrupt(pod)
	var disk unix.Statfs_t
	w.must(unix.Statfs(w.folders[0], &disk))
	w.shell(`fallocate -l $2 "$1/../other"`, w.folders[0], fmt.Sprint(int64(disk.Bavail-disk.Blocks/7)*disk.Bsize))
	w.must(unix.Kill(agent, unix.SIGCONT))
	result("the disk would fill up")
	w.expectRunning()
}

// TestFrozenBackupsAreIncremental changes files without their times. To see which files restic skips, it then hides a change from the
// agent too, with a write to the device.
func TestFrozenBackupsAreIncremental(t *testing.T) {
	w := newFrozenWorld(t, "ext4", "cgroup2")
	w.record.Volumes = w.record.Volumes[:1]
	w.shell(`cd "$1"; mkdir x y; for name in still reset x/file y/file; do printf %-8s $name >$name; touch -d 2020-01-01 $name; done; sleep 2.1`, w.folders[0])
	file, err := os.OpenFile(w.folders[0]+"/count", os.O_RDWR, 0)
	w.must(err)
	defer file.Close()
	page, err := unix.Mmap(int(file.Fd()), 0, 8, unix.PROT_WRITE, unix.MAP_SHARED)
	w.must(err)
	defer func() { w.must(unix.Munmap(page)) }()
	copy(page, "mapped 1")
	if result := w.backup()(""); result.Figures[0] != "no Pod had to pause" {
		t.Errorf("got %q", result.Figures)
	} else {
		w.saved(result, 0, "still") // it makes the draft a snapshot
	}
	copy(page, "mapped 2")
	w.shell(`cd "$1"; printf changed. >reset; touch -d 2020-01-01 reset; mv x z; mv y x; mv z y; sync -f .
block=$(filefrag -v still | awk '$1 == "0:" {print $4 + 0}')
printf hidden.. | dd of="$2" bs=$(stat -f -c %S .) seek=$block conv=notrunc,fsync status=none
dd if=still iflag=nocache count=0 status=none; grep -q hidden still`,
		w.folders[0], w.root+"disk")
	result := w.backup()("")
	for name, want := range map[string]string{"count": "mapped 2", "reset": "changed.", "x/file": "y/file  ", "still": "still   "} {
		if got := w.saved(result, 0, name); string(got) != want {
			t.Errorf("%s has %q; want %q", name, got, want)
		}
	}
	w.shell(`rm "$1"/*/"$2"`, w.root+"store/team/demo/volumes/shop/data", result.Backups[0])
	if got := w.saved(w.backup()(""), 0, "still"); string(got) != "hidden.." {
		t.Errorf("without its parent, the backup has %q", got)
	}
}

func TestFailedCommandHasItsStatusAndOutput(t *testing.T) {
	w := newWorld(t)
	w.write("a/usr/bin/crictl", `#!/bin/sh
seq 100000; echo password; echo 'time="now" level=fatal msg="execing command in container 1: command terminated with exit code 3"' >&2; exit 1`)
	w.must(os.Chmod(w.root+"a/usr/bin/crictl", 0o700))
	w.record.Consistency = storagev1.ConsistencyCommands
	owner := plan.Ref{Namespace: demo.Namespace}
	w.must(w.operator.Operate(t.Context(), volumetasks.Run{
		Owner: owner, Verb: volumetasks.LastPass, Record: w.record, Container: "1", Commands: storagev1.Commands{Before: []string{"dump"}},
		Spec: storagev1.VolumeTaskSpec{ClusterName: demo.Name, Action: storagev1.Backup},
	}))
	w.await("the job ends", func() bool { return !w.operator.Job(owner).Running })
	problem := w.operator.Job(owner).Err
	path := filepath.Join(w.root, "a", regexp.MustCompile(`/var/\S+`).FindString(problem))
	output, err := os.ReadFile(path)
	info, statErr := os.Stat(path)
	if w.must(err, statErr); !strings.Contains(problem, "before the backup has exited with status 3") || strings.Contains(problem, "password") ||
		!strings.Contains(string(output), "password") || len(output) > 64<<10 || info.Mode() != 0o600 {
		t.Errorf("got %q, and %d bytes with the mode %s", problem, len(output), info.Mode())
	}
}
