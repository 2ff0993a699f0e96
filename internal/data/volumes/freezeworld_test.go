// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// init is the application of these tests. It counts through a mapping in one file, and then with a write in another.
func init() {
	first, second, _ := strings.Cut(os.Getenv("SLIPWAY_TEST_COUNT"), " ")
	if first == "" {
		return
	}
	mapped, _ := os.OpenFile(first, os.O_RDWR, 0)
	written, _ := os.OpenFile(second, os.O_RDWR, 0)
	page, err := unix.Mmap(int(mapped.Fd()), 0, 8, unix.PROT_WRITE, unix.MAP_SHARED)
	for ; err == nil; time.Sleep(time.Millisecond) {
		binary.LittleEndian.PutUint64(page, binary.LittleEndian.Uint64(page)+1)
		_, err = written.WriteAt(page, 0)
	}
	panic(err)
}

// systemdRun replaces systemd, which TestVolumeFreeze of package e2e has. It notes the agent's process ID.
const systemdRun = `#!/bin/sh
echo $PPID >"$SLIPWAY_ROOT/agent"
for word; do case $word in --property=ExecStopPost=-*) after=${word#*=-}; shift ;; --*) shift ;; *) break ;; esac; done
setsid sh -c '"$@"; '"$after" - "$@" </dev/null >/dev/null 2>&1 &
`

// frozenWorld has two claims on a disk of their own, and Pods in real cgroups.
type frozenWorld struct {
	*world
	hierarchy, top string
	folders        [2]string
	limit          time.Duration
}

func newFrozenWorld(t *testing.T, system, version string) *frozenWorld {
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("it needs root for mounts and cgroups; set SLIPWAY_TEST_NETNS=1")
	}
	w := &frozenWorld{world: newWorld(t), limit: time.Minute}
	mounts, _ := os.ReadFile("/proc/self/mounts")
	for line := range strings.Lines(string(mounts)) {
		fields := strings.Fields(line)
		freezes := fields[2] == "cgroup2" || fields[2] == "cgroup" && strings.Contains(fields[3], "freezer")
		if freezes && (fields[2] == version || w.hierarchy == "") { // most machines have only one version
			w.hierarchy = fields[1]
		}
	}
	if _, err := exec.LookPath("mkfs." + system); err != nil || w.hierarchy == "" {
		t.Skipf("it needs mkfs.%s and cgroups with a freezer", system)
	}
	disk := w.root + "a" + protocol.VolumeFolder
	w.shell(`truncate -s 512M "$1"; mkfs.$2 -q "$1"; mount -o loop "$1" "$3"`, w.root+"disk", system, disk)
	t.Cleanup(func() { w.must(unix.Unmount(disk, unix.MNT_DETACH)) })
	w.top = w.hierarchy + "/slipway-test-" + rand.Text()
	t.Cleanup(func() { w.shell(`[ ! -d "$1" ] || find "$1" -depth -type d -exec rmdir {} +`, w.top) })
	w.write("a/usr/bin/systemd-run", systemdRun)
	w.must(os.Chmod(w.root+"a/usr/bin/systemd-run", 0o700))
	second := w.record.Volumes[0]
	second.Old.Spec.ClaimRef, second.Old.Spec.Local = &corev1.ObjectReference{Namespace: "shop", Name: "log"}, &corev1.LocalVolumeSource{Path: oldFolder + "2"}
	w.record.Volumes, w.record.Consistency = append(w.record.Volumes, second), storagev1.ConsistencyFreeze
	w.folders = [2]string{w.root + "a" + oldFolder, w.root + "a" + oldFolder + "2"}
	w.write("a"+oldFolder+"/count", string(make([]byte, 8)))
	w.write("a"+oldFolder+"2/sub/count", string(make([]byte, 8)))
	return w
}

func (w *world) shell(script string, args ...string) string {
	w.Helper()
	output, err := exec.Command("sh", append([]string{"-ec", script, "-"}, args...)...).CombinedOutput()
	if err != nil {
		w.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

// testPod is the folder of a cgroup.
type testPod string

// start runs a container. Its script has a mount namespace, the empty folders a and b, and the claims' folders as arguments.
func (w *frozenWorld) start(driver, script string) testPod {
	id := fmt.Sprintf("%.16x", rand.Text())
	pod := w.top + map[string]string{
		"cgroupfs": "/kubepods/burstable/pod" + id[:8] + "-" + id[8:],
		"systemd":  "/kubepods.slice/kubepods-besteffort.slice/kubepods-besteffort-pod" + id[:8] + "_" + id[8:] + ".slice",
		"none":     "/system.slice/" + id,
	}[driver]
	container := exec.Command("sh", "-ec", `echo $$ >"$0/cgroup.procs"; exec unshare -m sh -ec "$@"`,
		pod+"/container", script, os.Args[0], w.folders[0], w.folders[1])
	container.Dir = w.TempDir()
	w.must(os.MkdirAll(pod+"/container", 0o755), os.Mkdir(container.Dir+"/a", 0o700), os.Mkdir(container.Dir+"/b", 0o700))
	output, err := container.StdoutPipe()
	w.must(err, container.Start())
	w.Cleanup(func() {
		testPod(pod).set(false)
		_, _ = container.Process.Kill(), container.Wait()
	})
	_, err = output.Read(make([]byte, 1))
	w.must(err)
	return testPod(pod)
}

// counting has the second claim as a subPath.
const counting = `mount --bind "$1" a; mount --bind "$2/sub" b; echo; SLIPWAY_TEST_COUNT="a/count b/count" exec "$0"`

func (p testPod) set(frozen bool) {
	_ = os.WriteFile(string(p)+"/freezer.state", []byte(map[bool]string{true: "FROZEN", false: "THAWED"}[frozen]), 0)
	_ = os.WriteFile(string(p)+"/cgroup.freeze", []byte(map[bool]string{true: "1", false: "0"}[frozen]), 0)
}

func (p testPod) frozen() bool {
	v1, _ := os.ReadFile(string(p) + "/freezer.state")
	v2, _ := os.ReadFile(string(p) + "/cgroup.events")
	return string(v1) == "FROZEN\n" || strings.Contains(string(v2), "frozen 1")
}

func (w *world) await(what string, done func() bool) {
	w.Helper()
	for began := time.Now(); !done(); time.Sleep(200 * time.Microsecond) {
		if time.Since(began) > 2*time.Minute {
			w.Fatalf("it does not happen that %s", what)
		}
	}
}

// backup starts a job. The function waits for its end, and expects a problem or none.
func (w *frozenWorld) backup() func(problem string) volumetasks.Result {
	owner := plan.Ref{Namespace: demo.Namespace, Name: rand.Text()}
	w.must(w.operator.Operate(context.Background(), volumetasks.Run{
		Owner: owner, Verb: volumetasks.LastPass, Record: w.record, FreezeFor: w.limit, FreezeLimit: "the probe of db",
		Spec: storagev1.VolumeTaskSpec{ClusterName: demo.Name, Claim: "shop/data", Action: storagev1.Backup},
	}))
	return func(problem string) volumetasks.Result {
		w.Helper()
		w.await("the job ends", func() bool { return !w.operator.Job(owner).Running })
		job := w.operator.Job(owner)
		if (job.Err == "") != (problem == "") || !strings.Contains(job.Err, problem) {
			w.Fatalf("got %q; want %q", job.Err, problem)
		}
		w.await("the copy is removed", func() bool {
			copies, _ := filepath.Glob(w.root + "a" + protocol.BackupFolder + "/copy-*")
			return len(copies) == 0
		})
		return job.Result
	}
}

// interrupt stops the agent in the middle of a pause, which a large file that has just changed makes long enough.
func (w *frozenWorld) interrupt(pod testPod) (agent int, result func(string) volumetasks.Result) {
	w.must(os.Truncate(w.folders[0]+"/count", 8), os.RemoveAll(w.root+"a/run/slipway/freeze/next"))
	w.shell(`head -c 96M /dev/zero >>"$1"`, w.folders[0]+"/count")
	result = w.backup()
	w.await("the Pod is frozen", pod.frozen)
	text, _ := os.ReadFile(w.root + "a/agent")
	agent, err := strconv.Atoi(strings.TrimSpace(string(text)))
	w.must(err)
	// Before the copy begins, the agent may still repeat its request to freeze, and so undo a thaw that does no harm.
	for pod.frozen() && !hasOpen(agent, "/count") {
		time.Sleep(time.Millisecond)
	}
	w.must(unix.Kill(agent, unix.SIGSTOP))
	if !pod.frozen() {
		w.must(unix.Kill(agent, unix.SIGCONT))
		result("")
		return w.interrupt(pod)
	}
	return agent, result
}

func hasOpen(process int, suffix string) bool {
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", process))
	return slices.ContainsFunc(descriptors, func(descriptor string) bool {
		file, _ := os.Readlink(descriptor)
		return strings.HasSuffix(file, suffix)
	})
}

// saved returns the start of a file in the draft of a claim.
func (w *frozenWorld) saved(result volumetasks.Result, claim int, name string) []byte {
	w.Helper()
	program, err := w.operator.FindRestic(w.Context(), runtime.GOARCH, nil)
	w.must(err)
	repository := filepath.Join(w.root, "store", demo.String(), "volumes", w.record.Volumes[claim].Claim())
	return []byte(w.shell(`mkdir -p "$2/snapshots"; cp "$2/drafts/$3" "$2/snapshots/"
RESTIC_PASSWORD=secret "$1" --quiet --no-cache --no-lock --repo "$2" dump "$3" "/data/$4" | head -c 8`, program, repository, result.Backups[claim], name))
}

func (w *frozenWorld) count() uint64 {
	file, err := os.Open(w.folders[1] + "/sub/count")
	w.must(err)
	defer file.Close()
	var count uint64
	w.must(binary.Read(file, binary.LittleEndian, &count))
	return count
}

// expectMoment checks that a backup has both counters of one moment, which is not before a count.
func (w *frozenWorld) expectMoment(result volumetasks.Result, least uint64) {
	w.Helper()
	first, second := binary.LittleEndian.Uint64(w.saved(result, 0, "count")), binary.LittleEndian.Uint64(w.saved(result, 1, "sub/count"))
	if first-second > 1 || second < least {
		w.Errorf("the backup has the counts %d and %d; want the same, from %d on", first, second, least)
	}
}

func (w *frozenWorld) expectRunning() {
	w.Helper()
	before := w.count()
	w.await("the Pod runs", func() bool { return w.count() > before })
}
