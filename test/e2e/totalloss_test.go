// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// ledger marks each start on an empty volume. The claims of cache and old are for a volume without a backup, and a backup without a volume.
// That of young is newer than the snapshot.
const ledger = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: db
        image: slipway.dev/busybox:v1
        command: [sh, -c, "for f in /data/rows /wal/rows; do test -e $f || echo empty >$f; done; sleep 86400"]
        volumeMounts: [{name: data, mountPath: /data}, {name: wal, mountPath: /wal}]
  volumeClaimTemplates:
  - {metadata: {name: data}, spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  - {metadata: {name: wal}, spec: *claim}
`

const podWithClaim = `
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %[1]s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s}
spec:
  terminationGracePeriodSeconds: 1
  containers: [{name: a, image: "slipway.dev/busybox:v1", command: [sleep, "86400"], volumeMounts: [{name: a, mountPath: /a}]}]
  volumes: [{name: a, persistentVolumeClaim: {claimName: %[1]s}}]
`

// totalLoss is a cluster of which only the folder safe and the key in the user's folder remain.
type totalLoss struct {
	hostCluster
	folder, safe string
	// page has the three sections of the manual's page.
	page []string
}

func newTotalLoss(t *testing.T, edit func(*clusterFile), controlPlanes int, hosts ...*testhosts.Host) totalLoss {
	l := totalLoss{hostCluster: hostCluster{hostPool: newHostPool(t, hosts...)}, folder: t.TempDir(), safe: t.TempDir()}
	text, err := os.ReadFile(filepath.Join(repoRoot, "docs/guides/total-loss.md"))
	l.must(err)
	l.page = regexp.MustCompile(`(?m)^## \d\. `).Split(string(text), -1)[1:]
	l.add(nil, hosts...)
	file := l.productionFile(version)
	edit(file)
	file.apply()
	l.w = l.waitForCluster(keyOf("prod"), controlPlanes, len(hosts)-controlPlanes)

	recipient := regexp.MustCompile(`age1\w+`).FindString(l.mustSlipway("backup", "key", filepath.Join(l.folder, "slipway.key")))
	l.must(os.WriteFile(filepath.Join(l.safe, store.Marker), nil, 0o600))
	l.mustKubectl(fmt.Sprintf(snapshotPolicy, recipient, fmt.Sprintf("{folder: %q}", l.safe)), "apply", "-f", "-")
	l.applyVolumePolicy(fmt.Sprintf(`moveWithRollouts: true, allowOutage: true, backups: {store: {folder: %q},
  claims: [{match: default/cache, skip: true}, {match: default/old}, {match: default/young}, {match: "*/*", consistency: Stop}]}`, l.safe))
	l.mustKubectl("", "wait", "--for=create", "secret/"+volumetasks.KeyName("prod"), "--timeout=2m")
	return l
}

func (l totalLoss) saveManagement() { l.mustSlipway("backup", filepath.Join(l.safe, "newest.age")) }

// install waits for the policy's first backups, which would meet the writes of the test.
func (l totalLoss) install(manifests string, saved ...string) {
	l.w.mustKubectl(l.t, manifests, "apply", "-f", "-")
	eventually(l.t, creationTimeout, "the policy has saved the claims", func() string {
		if got := l.slipway("volume", "backups", "prod").String(); !containsAll(got, saved) {
			return got
		}
		return ""
	})
}

func (l totalLoss) awaitApplication() {
	eventually(l.t, creationTimeout, "the application runs", func() string {
		return unless(l.w.kubectl("", "exec", "db-0", "--", "sh", "-c", "test -s /wal/rows && echo -n ok").stdout, "ok")
	})
}

func (l totalLoss) write(row string) {
	l.awaitApplication()
	l.w.mustKubectl(l.t, "", "exec", "db-0", "--", "sh", "-c", fmt.Sprintf("echo %[1]s >>/data/rows; echo %[1]s >>/wal/rows", row))
}

func (l totalLoss) expectRows(rows string) {
	l.t.Helper()
	l.awaitApplication()
	got := l.w.kubectl("", "exec", "db-0", "--", "sh", "-c", "echo $(cat /data/rows) / $(cat /wal/rows)")
	if want := rows + " / " + rows; strings.TrimSpace(got.stdout) != want {
		l.t.Errorf("the claims have %s\nwant %s", got, want)
	}
}

// loseManagement comes first, so that no controller sees the hosts fail.
func (l totalLoss) loseManagement() {
	l.kill()
	l.mustSlipway("down")
	l.must(os.RemoveAll(l.home))
}

// followSections runs the page with other servers. The commands before the first controller get the variables.
func (l totalLoss) followSections(sections []string, variables string, flags []string, hosts ...*testhosts.Host) {
	const recoverCommand = "slipway recover cluster prod --key slipway.key"
	l.followText(strings.Join(sections, "\n"), l.folder,
		"/mnt/safe/backups/NEWEST.age", filepath.Join(l.safe, "newest.age"), "/mnt/safe/backups", l.safe,
		"$ slipway restore", "$ "+variables+"slipway restore",
		"$ slipway up", "$ "+variables+"slipway up --kubernetes-version "+version,
		"host add admin@10.0.0.11 admin@10.0.0.12 admin@10.0.0.13 --key ~/.ssh/fleet", strings.Join(l.addArguments(flags, hosts...), " "),
		"$ "+recoverCommand, "$ script -qec '"+recoverCommand+" >recover.log 2>&1' /dev/null <<<yes >/dev/null || { cat recover.log; false; }; cat recover.log")
}

// TestTotalLossSameAddresses installs the three servers again, and kills the command and the controllers in each phase of the recovery.
func TestTotalLossSameAddresses(t *testing.T) {
	long.Case(t)
	hosts := []*testhosts.Host{{Name: "server-1"}, {Name: "server-2"}, {Name: "server-3"}}
	l := newTotalLoss(t, func(*clusterFile) {}, 3, hosts...)
	l.install(ledger+fmt.Sprintf(podWithClaim, "cache"), "default/wal-db-0")
	l.write("1")
	eventually(t, reportTimeout, "the Machines list the volumes", func() string {
		return unless(fmt.Sprint(strings.Count(l.mustSlipway("volume", "list", "prod"), "Guarded")), "3")
	})
	l.saveManagement()
	l.write("2")
	l.w.volume(t, "backup", "data-db-0")
	l.mustSlipway("snapshot", "create", "prod")
	l.write("unsaved")

	l.loseManagement()
	var keys []string
	for _, host := range hosts {
		l.must(host.Reinstall(t.Context()))
		keys = append(keys, "--host-key", strings.Fields(l.on(host, "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub"))[1])
	}
	command := []string{"recover", "cluster", "prod", "--key", filepath.Join(l.folder, "slipway.key"), "--yes"}
	l.followSections(l.page[:1], "", nil)
	l.expectRefusal(l.slipway(command...), "new SSH keys", "slipway host add")
	l.followSections(l.page[1:2], "", keys, hosts...)
	l.expectNoAdviceAgainstBackups("slipway recover cluster prod")

	var first *restore.Record
	plan := l.killWhen(command, func() bool {
		first = l.restoreRecord()
		return first != nil
	})
	expectParts(t, plan, "management cluster", "snapshot 2", "default/data-db-0, default/wal-db-0", "LOST: it has no backup", "server-1, server-2, server-3")
	l.killWhen(command, func() bool { return l.restoreRecord().Step == restore.Done })
	l.killWhen(command, func() bool {
		return slices.ContainsFunc(l.restoreTasks(), func(task storagev1.VolumeTask) bool { return volumetasks.RecordOf(&task).Switched })
	})
	l.write("3")
	got := l.slipway(command...)
	logf(t, "%s", got)
	expectParts(t, got.String(), "exit code 1", "Lost without a backup: default/cache.", "is restored after", "but without the data of default/cache;")
	l.expectRows("empty 1 2 3")
	l.expectRefusal(l.slipway(command...), "its API answers")
	if last := l.restoreRecord(); last.ID != first.ID {
		t.Errorf("etcd was restored again: %+v", last)
	}
	succeeded := slices.DeleteFunc(l.restoreTasks(), func(task storagev1.VolumeTask) bool {
		return !meta.IsStatusConditionTrue(task.Status.GetConditions(), storagev1.SucceededCondition)
	})
	if len(succeeded) != 1 {
		t.Errorf("%d tasks have restored the volumes; want one", len(succeeded))
	}
	l.waitForCluster(keyOf("prod"), 3, 0).expectVoters(t, 3)
}

// TestTotalLossOtherAddresses follows the whole page with a worker, an empty cache of bundles, and a backup of the management cluster that
// is older than the application. One new server has the name of an old one.
func TestTotalLossOtherAddresses(t *testing.T) {
	long.Case(t)
	old := []*testhosts.Host{{Name: "server-1"}, {Name: "server-2"}}
	l := newTotalLoss(t, func(f *clusterFile) {
		f.replace("      replicas: 3\n", "      replicas: 1\n    workers:\n      machineDeployments: [{name: md, class: worker, replicas: 1}]\n")
	}, 1, old...)
	l.saveManagement()
	l.install(ledger+fmt.Sprintf(podWithClaim, "old"), "default/wal-db-0", "default/old")
	l.write("1")
	l.w.mustKubectl(t, "", "delete", "pod/old", "pvc/old")
	l.mustSlipway("snapshot", "create", "prod")
	l.install(fmt.Sprintf(podWithClaim, "young"), "default/young")
	l.w.volume(t, "backup", "data-db-0")

	l.loseManagement()
	for _, host := range old {
		l.must(host.Destroy(t.Context()))
		delete(l.hosts, host.Name)
	}
	hosts := []*testhosts.Host{{Name: "server-1"}, {Name: "spare"}}
	l.must(l.network.Start(t.Context(), hosts...))
	for _, host := range hosts {
		l.hosts[host.Name] = host
	}
	cache, began := cacheWithoutBundles(t), time.Now()
	l.followSections(l.page, "SLIPWAY_CACHE="+cache+" ", nil, hosts...)
	logf(t, "the page took %.0f s", time.Since(began).Seconds())

	l.expectRows("empty 1")
	if claims := l.w.kubectl("", "get", "pvc", "-o=jsonpath={.items[*].metadata.name}").stdout; claims != "data-db-0 wal-db-0 young" {
		t.Errorf("the cluster has the claims %q; a deleted one must not return, and one that is newer than the snapshot must", claims)
	}
	end, err := os.ReadFile(filepath.Join(l.folder, "recover.log"))
	l.must(err)
	expectParts(t, string(end), "Restored default/young", "has no such claim: default/old.")
	if built, err := bundles.List(cache); len(built) != 1 {
		t.Errorf("the new cache has the bundles %v (%v); want one", built, err)
	}
}

// cacheWithoutBundles links the compiled programs, so that a bundle costs only its assembly.
func cacheWithoutBundles(t *testing.T) string {
	shared, err := bundles.CacheDir("")
	if err != nil {
		t.Fatal(err)
	}
	own := t.TempDir()
	const script = `cd "$1" && for name in *; do case $name in hosts | locks | build.lock) ;; *) cp -al "$name" "$2" || cp -an "$name" "$2" ;; esac; done`
	if output, err := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", shared, own).CombinedOutput(); err != nil {
		t.Fatalf("copy the cache: %v\n%s", err, output)
	}
	return own
}

func (l totalLoss) expectNoAdviceAgainstBackups(want string) {
	eventually(l.t, reportTimeout, "why leads to "+want, func() string {
		got := l.slipway("why", "cluster/prod").String()
		if !strings.Contains(got, want) || regexp.MustCompile(`kubectl delete|volume discard`).MatchString(got) {
			return got
		}
		return ""
	})
}

func (l totalLoss) restoreRecord() *restore.Record {
	cluster := &clusterv1.Cluster{}
	l.must(l.api.Get(l.t.Context(), keyOf("prod"), cluster))
	record, err := restore.RecordOf(cluster)
	l.must(err)
	return record
}

func (l totalLoss) restoreTasks() []storagev1.VolumeTask {
	list := &storagev1.VolumeTaskList{}
	l.must(l.api.List(l.t.Context(), list))
	return slices.DeleteFunc(list.Items, func(task storagev1.VolumeTask) bool { return task.Spec.Action != storagev1.Restore })
}

// killWhen runs a command up to a moment, kills it and the controllers, and starts these again. It returns the command's output.
func (l totalLoss) killWhen(arguments []string, moment func() bool) string {
	var output bytes.Buffer
	command, ended := exec.CommandContext(l.t.Context(), slipwayPath, arguments...), make(chan error, 1)
	command.Env, command.Stdout, command.Stderr = commandEnv(l.home), &output, &output
	l.must(command.Start())
	go func() { ended <- command.Wait() }()
	for deadline := time.Now().Add(creationTimeout); !moment(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			_ = command.Process.Kill()
		}
		select {
		case err := <-ended:
			l.t.Fatalf("the command has ended before the moment: %v\n%s", err, &output)
		default:
		}
	}
	l.must(command.Process.Kill())
	<-ended
	logf(l.t, "killed after:\n%s", &output)
	if l.process == nil { // the page has started the controllers in the background
		l.mustSlipway("down")
	} else {
		l.kill()
	}
	l.startForeground()
	l.waitUntilReady()
	return output.String()
}
