// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"text/template"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/debianimage"
	"github.com/slipway-project/slipway/test/long"
)

var databasesImage = debianimage.Image{Name: "databases", Options: append([]string{"--include=sqlite3"}, soakImage.Options...)}

// frozenApp is an application in testdata/freeze, whose Pod has the same name.
type frozenApp struct {
	name, writer string
	claims       []string
	// check prints the number of rows, if the restored claims are sound and no row is missing before the last one.
	check string
}

var (
	postgresApp = frozenApp{"postgres", "client", []string{"data", "wal"}, `export PATH=/usr/lib/postgresql/15/bin:$PATH PGHOST=/tmp PGUSER=postgres
rm /data/15/postmaster.pid
setpriv --reuid=65534 --regid=65534 --clear-groups pg_ctl -D /data/15 -o "-h '' -k /tmp -c fsync=off" -t 300 start >&2
pg_amcheck --install-missing --heapallindexed --parent-check --schema=public postgres >&2
psql -Atc "select count(*) from rows having count(*) = max(id) and count(*) = (select sum(count) from pages)"`}
	sqliteApp = frozenApp{"sqlite", "sqlite", []string{"sqlite"}, `test -s /sqlite/sub/db-shm
test "$(sqlite3 /sqlite/sub/db 'pragma integrity_check')" = ok
sqlite3 /sqlite/sub/db 'select count(*) from rows having count(*) = max(id)'`}
)

// databases is a cluster of one node.
type databases struct {
	*workloadCluster
	node, store string
}

func startDatabases(t *testing.T) databases {
	long.Case(t)
	m, folder := startManagementCluster(t), t.TempDir()
	m.must(databasesImage.Ensure(t.Context(), repoRoot))
	m.must(os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o600))
	m.mustSlipway("create", "cluster", "demo", "--kubernetes-version", version, "--worker-machine-count", "0", "--wait=9m")
	w := m.waitForCluster(keyOf("demo"), 1, 0)
	m.mustSlipway("image", "load", databasesImage.String(), "--cluster", "demo")
	return databases{w, w.nodes(t)[0].Name, folder}
}

func (d databases) applyRules(rules string) {
	d.management.applyVolumePolicy(`backups: {store: {folder: "` + d.store + `"}, schedule: {every: 365d}, claims: [` + rules + `]}`)
}

// start returns the manifest. A page has 8 KiB.
func (d databases) start(t *testing.T, db frozenApp, pages int, probes bool) string {
	var text strings.Builder
	values := map[string]any{"Image": databasesImage, "Pages": pages, "Probes": probes}
	d.management.must(template.Must(template.ParseFiles("testdata/freeze/"+db.name+".yaml")).Execute(&text, values))
	d.mustKubectl(t, text.String(), "apply", "-f", "-")
	d.expectWrites(t, db)
	return text.String()
}

// acknowledged returns the last row before a time, and the longest wait for one from another time on.
func (d databases) acknowledged(db frozenApp, from, until time.Time) (row int, wait time.Duration) {
	var last time.Time
	for line := range strings.Lines(d.kubectl("", "logs", db.writer, "--container=writer", "--timestamps").stdout) {
		stamp, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		at, _ := time.Parse(time.RFC3339Nano, stamp)
		if id, err := strconv.Atoi(text); err == nil && id == row+1 && at.Before(until) { // pragmas print numbers too
			if at.After(from) && !last.IsZero() {
				wait = max(wait, at.Sub(last))
			}
			row, last = id, at
		}
	}
	return row, wait
}

func (d databases) expectWrites(t *testing.T, db frozenApp) {
	t.Helper()
	before, _ := d.acknowledged(db, time.Now(), time.Now())
	eventually(t, 8*time.Minute, db.name+" acknowledges rows", func() string {
		if row, _ := d.acknowledged(db, time.Now(), time.Now()); row > before {
			return ""
		}
		time.Sleep(2 * time.Second)
		return d.kubectl("", "get", "pods").stdout + d.kubectl("", "logs", db.name, "--all-containers", "--tail=10").stdout
	})
}

func (d databases) backup(db frozenApp) result {
	return d.management.slipway("volume", "backup", db.claims[0], "--cluster", "demo")
}

// TestVolumeFreeze saves two databases under writes, with liveness probes of all kinds that allow a pause of 12 seconds.
func TestVolumeFreeze(t *testing.T) {
	d := startDatabases(t)
	m, all := d.management, []frozenApp{postgresApp, sqliteApp}
	for _, db := range all {
		d.start(t, db, 1000, true)
	}
	pods := func() string {
		return d.kubectl("", "get", "pods", "-o", "jsonpath={.items[*].metadata.uid} {.items[*].status.containerStatuses[*].restartCount}").stdout
	}
	before := pods()
	m.step("failed command", d.testFailedCommand)
	d.applyRules(`{match: "*/*", consistency: Freeze}`)
	eventually(t, 5*time.Minute, "the schedule has saved each claim", func() string {
		time.Sleep(time.Second)
		if list := m.slipway("volume", "backups", "demo").stdout; strings.Count(list, "Freeze") < 3 {
			return list
		}
		return ""
	})
	m.mustKubectl("", "wait", "cluster/demo", "--for=condition=VolumeBackupsCurrent", "--timeout=5m")
	for _, db := range all {
		m.step(db.name+" with a killed agent", func(t *testing.T) { d.interruptPause(t, db, "KILL") })
		m.step(db.name+" with a hanging agent", func(t *testing.T) { d.interruptPause(t, db, "STOP") })
	}
	m.step("twenty backups", func(t *testing.T) {
		var both sync.WaitGroup
		for _, db := range all {
			both.Go(func() { t.Run(db.name, func(t *testing.T) { d.testBackups(t, db, 20) }) })
		}
		both.Wait()
	})
	if after := pods(); after != before || !strings.HasSuffix(after, " 0 0 0 0 0") {
		t.Errorf("the Pods and their restarts were %s, and are %s", before, after)
	}
	m.mustSlipway("delete", "cluster", "demo", "--wait=5m")
}

func (d databases) testFailedCommand(t *testing.T) {
	d.applyRules(`{match: "*/*", skip: true, consistency: Commands, commands: {before: [sh, -c, "echo private$((6*7)); exit 3"]}}`)
	got := d.backup(sqliteApp)
	d.management.expectRefusal(got, "has exited with status 3")
	output, err := d.exec(t, d.node, "cat "+regexp.MustCompile(`/var/\S+\.log`).FindString(got.stderr))
	if !strings.Contains(output, "private42") || strings.Contains(got.String(), "private42") {
		t.Errorf("the file has %q (%v) after %s", output, err, got)
	}
}

// interruptPause sends a signal to the agent while a Pod is frozen. A large file that keeps changing makes the pause long enough for that.
func (d databases) interruptPause(t *testing.T, db frozenApp, signal string) {
	pod := &corev1.Pod{}
	d.management.must(d.api.Get(t.Context(), keyOf(db.name), pod))
	_, folder := d.placeOf(t, db.claims[0])
	ended := make(chan result, 1)
	if _, err := d.exec(t, d.node, "head -c 400M /dev/zero >"+folder+"/large"); err != nil {
		t.Fatal(err)
	}
	go func() { ended <- d.backup(db) }()
	output, err := d.exec(t, d.node, fmt.Sprintf(`set -e; groups=$(find /sys/fs/cgroup -type d -name '*pod%s.slice')
frozen() { grep -qsE 'FROZEN|frozen 1' $(printf '%%s/freezer.state ' $groups) $(printf '%%s/cgroup.events ' $groups); }
until frozen; do [ $SECONDS -lt 200 ]; touch %[2]s/large; sleep 0.02; done
agent=$(awk '/FLOCK/ && $6 ~ /:'$(stat -c %%i /run/slipway/freeze)'$/ {print $5}' /proc/locks)
kill -%[3]s $agent; began=$SECONDS; [ %[3]s = KILL ] || frozen
while frozen; do [ $((SECONDS - began)) -lt 60 ]; sleep 0.05; done
echo "thawed after $((SECONDS - began)) s"; rm %[2]s/large; [ %[3]s = KILL ] || kill -CONT $agent`,
		strings.ReplaceAll(string(pod.UID), "-", "_"), folder, signal))
	got := <-ended
	if logf(t, "%s%s", output, got); err != nil {
		t.Fatal(err)
	}
	if signal == "STOP" {
		d.management.expectRefusal(got, "has not ended within 12s", "probe", "maxFreezeSeconds")
	}
	d.expectWrites(t, db)
	eventually(t, time.Minute, "no copy and no unit is left", func() string {
		left, _ := d.exec(t, d.node, "ls -d /var/lib/slipway-volumes/.backups/copy-*; systemctl list-units --all --no-legend 'slipway-thaw-*' 'slipway-cleanup-*'")
		return left
	})
}

func (d databases) testBackups(t *testing.T, db frozenApp, count int) {
	began := time.Now()
	for range count {
		if got := d.backup(db); got.exitCode != 0 || !strings.Contains(got.stdout, "writes paused for") {
			t.Fatal(got)
		}
	}
	_, wait := d.acknowledged(db, began, time.Now())
	logf(t, "the writer has waited at most %s", wait)
	key := &corev1.Secret{}
	d.management.must(d.management.api.Get(t.Context(), keyOf("demo-volume-key"), key))
	moments := map[time.Time][]volumetasks.Backup{}
	for _, claim := range db.claims {
		files, _ := filepath.Glob(filepath.Join(d.store, "default/demo", volumetasks.DescriptionsFolder, "default", claim, "*.json"))
		for _, file := range files {
			var backup volumetasks.Backup
			if text, _ := os.ReadFile(file); json.Unmarshal(text, &backup) == nil && backup.Time.After(began) {
				moments[backup.Time] = append(moments[backup.Time], backup)
			}
		}
	}
	if len(moments) != count {
		t.Errorf("the store has backups of %d moments", len(moments))
	}
	for moment, backups := range moments {
		if len(backups) != len(db.claims) {
			t.Fatalf("the backups of one moment are %+v", backups)
		}
		rows := d.restoreAndCheck(t, db, backups, string(key.Data["password"]))
		if want, _ := d.acknowledged(db, moment, moment); rows < want || want == 0 {
			t.Errorf("the backup of %s has %d rows; want at least %d", moment, rows, want)
		} else {
			logf(t, "%d rows, of which %d were acknowledged before the backup's time", rows, want)
		}
	}
}

// restoreAndCheck uses the stock restic.
func (d databases) restoreAndCheck(t *testing.T, db frozenApp, backups []volumetasks.Backup, password string) int {
	folder, run := t.TempDir(), []string{"run", "--rm", "--network=none"}
	defer os.RemoveAll(folder)
	for _, backup := range backups {
		target := filepath.Join(folder, backup.Claim)
		got := d.management.run([]string{"RESTIC_PASSWORD=" + password}, "", "restic", "--no-cache", "--no-lock", "restore", backup.ID, "--target", target,
			"--repo", filepath.Join(d.store, "default/demo/volumes", backup.Claim))
		if got.exitCode != 0 {
			t.Fatal(got)
		}
		run = append(run, "--volume="+target+"/data:/"+filepath.Base(backup.Claim))
	}
	got := d.management.run(nil, "", "docker", append(run, databasesImage.String(), "sh", "-ec", db.check)...)
	rows, err := strconv.Atoi(strings.TrimSpace(got.stdout))
	if got.exitCode != 0 || err != nil {
		t.Errorf("the backup %s fails its check: %s", backups[0].ID, got)
	}
	return rows
}

// TestFreezeSpeed measures the pause that a client of PostgreSQL sees. docs/development/benchmarks.md has the method.
func TestFreezeSpeed(t *testing.T) {
	long.Benchmark(t, "bench-freeze")
	d := startDatabases(t)
	// Only the small claim has a schedule, without which it would not be saved with the other.
	d.applyRules(`{match: default/wal, consistency: Freeze}, {match: default/data, skip: true, consistency: Freeze, maxFreezeSeconds: 300}`)
	for _, name := range []string{"1GiB", "1GiB-xfs", "10GiB-ext4", "10GiB-xfs"} {
		d.management.step(name, func(t *testing.T) {
			size, system, _ := strings.Cut(name, "GiB")
			gib, _ := strconv.Atoi(size)
			if system != "" {
				d.mountDisk(t, system[1:], 3*gib+1)
				defer func() { _, _ = d.exec(t, d.node, "umount --lazy /var/lib/slipway-volumes") }() // the node's end does it too
			}
			manifest := d.start(t, postgresApp, gib<<17, false)
			var waits []time.Duration
			for range 3 {
				began, got := time.Now(), d.backup(postgresApp)
				_, wait := d.acknowledged(postgresApp, began, time.Now())
				if logf(t, "the client has waited %s in %s: %s", wait, time.Since(began), got.stdout); got.exitCode != 0 {
					t.Fatal(got)
				}
				waits = append(waits, wait)
			}
			t.Logf("%-10s median %s of %s", name, slices.Sorted(slices.Values(waits))[1], waits)
			d.mustKubectl(t, manifest, "delete", "-f", "-")
			d.expectFolders(t, 0)
		})
	}
	d.management.mustSlipway("delete", "cluster", "demo", "--wait=5m")
}

// mountDisk gives the node a disk for its volumes. A backup keeps a tenth of a disk free, which on the machine's own can be much.
func (d databases) mountDisk(t *testing.T, system string, gib int) {
	got := d.management.run(nil, "", "sh", "-ec", `truncate -s $1G "$0"; mkfs.$2 -q "$0"; losetup --find --show --direct-io=on "$0"`,
		t.TempDir()+"/disk", strconv.Itoa(gib), system)
	if got.exitCode != 0 {
		t.Skipf("it needs root and mkfs.%s: %s", system, got)
	}
	device := strings.TrimSpace(got.stdout)
	_, err := d.exec(t, d.node, "mkdir -p /var/lib/slipway-volumes; mknod /dev/volumes b 7 "+strings.TrimPrefix(device, "/dev/loop")+
		" && mount -o discard /dev/volumes /var/lib/slipway-volumes; rm /dev/volumes; mountpoint /var/lib/slipway-volumes")
	d.management.run(nil, "", "losetup", "--detach", device) // it takes effect at the unmount
	if err != nil {
		t.Fatal(err)
	}
}
