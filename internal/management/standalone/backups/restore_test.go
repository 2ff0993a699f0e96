// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
)

// testBackup is a backup without a management cluster.
type testBackup struct {
	path, keyFile string
	key           backup.Key
}

func newTestBackup(t testing.TB, more map[string]string) testBackup {
	t.Helper()
	folder := t.TempDir()
	made := testBackup{path: filepath.Join(folder, "one.age"), keyFile: filepath.Join(folder, "slipway.key")}
	recipient, err := backup.CreateKey(made.keyFile, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	recipients, err := backup.ParseRecipients([]string{recipient})
	if err != nil {
		t.Fatal(err)
	}
	made.key = homes.ReadKeyFile(t, made.keyFile)
	kept := map[string][]byte{"settings.json": []byte(`{"managementClusterID":"new"}`), "encryption.yaml": []byte("x"), "pki/ca.key": []byte("x")}
	for path, content := range more {
		kept[path] = []byte(content)
	}
	contents := backup.Contents{Manifest: backup.Manifest{Created: time.Now(), ManagementClusterID: "new"}, Files: kept,
		Snapshot: bytes.NewReader(homes.SmallSnapshot(t))}
	if _, err := backup.Create(made.path, recipients, contents, nil); err != nil {
		t.Fatal(err)
	}
	return made
}

func (b testBackup) options(home string) RestoreOptions {
	return RestoreOptions{Home: home, Path: b.path, Key: b.key, Now: time.Now()}
}

// newHomeWithOldData returns a data directory with the data of another management cluster.
func newHomeWithOldData(t testing.TB) datadir.Dir {
	t.Helper()
	home := datadir.Dir(t.TempDir())
	for path, content := range map[string]string{
		"lock": "", "settings.json": `{"managementClusterID":"old"}`, "encryption.yaml": "old", "etcd/member/snap/db": "old",
		"pki/ca.key": "old", "logs/etcd.log": "line",
	} {
		if err := os.MkdirAll(filepath.Dir(home.Path(path)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(home.Path(path), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return home
}

// dataOwner returns whose complete data is in a folder: "old", "new" or nothing.
func dataOwner(folder datadir.Dir) string {
	recorded, err := folder.ReadSettings()
	key, keyErr := os.ReadFile(folder.Path("pki", "ca.key"))
	if err != nil || keyErr != nil || !folder.HasData() || !datadir.Exists(folder.EncryptionPath()) ||
		(recorded.ManagementClusterID == "old") != (string(key) == "old") {
		return ""
	}
	return recorded.ManagementClusterID
}

// checkRestored checks that the new data is active, and that one folder has all old data.
func checkRestored(t *testing.T, home datadir.Dir) {
	t.Helper()
	if got := dataOwner(home); got != "new" || home.CheckNoUnfinishedRestore() != nil {
		t.Errorf("active data is %q, %v", got, home.CheckNoUnfinishedRestore())
	}
	if datadir.Exists(home.Path(datadir.StagingFolder)) {
		t.Error("staging folder still exists")
	}
	folders, _ := filepath.Glob(home.Path(datadir.PreviousDataPrefix + "*"))
	kept := 0
	for _, folder := range folders {
		if dataOwner(datadir.Dir(folder)) == "old" {
			kept++
		}
	}
	if kept != 1 {
		t.Errorf("found the old data %d times in %v", kept, folders)
	}
}

func TestRestoreNeedsReplaceForExistingData(t *testing.T) {
	made, home := newTestBackup(t, nil), newHomeWithOldData(t)
	options := made.options(string(home))
	if _, err := Restore(t.Context(), options); err == nil || !strings.Contains(err.Error(), "--replace") {
		t.Errorf("directory with data: %v", err)
	}
	if got := dataOwner(home); got != "old" {
		t.Errorf("active data is %q", got)
	}
	options.Replace = true
	restored, err := Restore(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	checkRestored(t, home)
	if dataOwner(datadir.Dir(restored.PreviousData)) != "old" {
		t.Errorf("old data is not in %q", restored.PreviousData)
	}
	empty := filepath.Join(t.TempDir(), "new", "home")
	if restored, err := Restore(t.Context(), made.options(empty)); err != nil || dataOwner(datadir.Dir(empty)) != "new" || restored.PreviousData != "" {
		t.Errorf("new directory: %+v, %v", restored, err)
	}
	foreign := t.TempDir()
	if err := os.WriteFile(filepath.Join(foreign, "thesis.txt"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Restore(t.Context(), made.options(foreign)); err == nil {
		t.Error("restored to a folder with other files")
	}
	if held, err := datadir.LockForCluster(t.Context(), home, 0); err != nil {
		t.Error(err)
	} else {
		defer held.Release()
		if _, err := Restore(t.Context(), options); !errors.Is(err, datadir.ErrLocked) {
			t.Errorf("running management cluster: %v", err)
		}
	}
}

func TestDamagedBackupWritesNothing(t *testing.T) {
	made := newTestBackup(t, nil)
	whole, err := os.ReadFile(made.path)
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(t.TempDir(), "home")
	for name, content := range map[string][]byte{"cut": whole[:len(whole)-1],
		"flipped": append(bytes.Clone(whole[:1000]), append([]byte{whole[1000] ^ 1}, whole[1001:]...)...), "other": []byte("x")} {
		if err := os.WriteFile(made.path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Restore(t.Context(), made.options(home)); err == nil || datadir.Exists(home) {
			t.Errorf("%s: %v; directory created: %t", name, err, datadir.Exists(home))
		}
		if _, err := Check(made.path, made.key); err == nil {
			t.Errorf("%s is accepted by CheckBackup", name)
		}
	}
}

// TestRestoreAfterInterruption repeats a restore after each state in which ActivateRestoredData can be
// interrupted.
func TestRestoreAfterInterruption(t *testing.T) {
	made := newTestBackup(t, nil)
	entries := []string{"encryption.yaml", "etcd", "pki", "settings.json"}
	const aside = datadir.PreviousDataPrefix + "20261201T000000Z"
	for moved := range len(entries) + 1 {
		for _, stage := range []string{"moving old data", "activating new data"} {
			home := newHomeWithOldData(t)
			if err := errors.Join(os.Mkdir(home.Path(aside), 0o700), os.Mkdir(home.Path(datadir.StagingFolder), 0o700),
				datadir.WriteJSON(home.Path(datadir.UnfinishedRestoreFile),
					datadir.UnfinishedRestore{PreviousData: aside, Moved: stage == "activating new data"})); err != nil {
				t.Fatal(err)
			}
			for i, name := range entries {
				if stage == "activating new data" || i < moved {
					if err := os.Rename(home.Path(name), home.Path(aside, name)); err != nil {
						t.Fatal(err)
					}
				}
				if stage == "activating new data" && i < moved { // partly activated data must not be kept as old data
					if err := os.WriteFile(home.Path(name), []byte("half"), 0o600); err != nil {
						t.Fatal(err)
					}
				}
			}
			what := fmt.Sprintf("%s, %d of %d", stage, moved, len(entries))
			if err := home.CheckNoUnfinishedRestore(); err == nil || !strings.Contains(err.Error(), "slipway restore") {
				t.Errorf("%s: can be started: %v", what, err)
			}
			if _, err := Restore(t.Context(), made.options(string(home))); err != nil {
				t.Errorf("%s: %v", what, err)
				continue
			}
			checkRestored(t, home)
		}
	}
}

// asRestore is the argument that makes the test binary a restore which tests can kill.
const asRestore = "as-restore"

func TestMain(m *testing.M) {
	if len(os.Args) != 2 || os.Args[1] != asRestore {
		os.Exit(m.Run())
	}
	if err := restoreFromEnvironment(context.Background()); err != nil {
		fmt.Println("Error:", err)
		os.Exit(1)
	}
}

// TestRestoreKilled kills a restore at random moments and repeats it.
func TestRestoreKilled(t *testing.T) {
	t.Parallel()
	made := newTestBackup(t, nil)
	restore := func(home datadir.Dir) *exec.Cmd {
		command := exec.Command(os.Args[0], asRestore)
		command.Env = append(os.Environ(), datadir.HomeVariable+"="+string(home), "BACKUP="+made.path, "KEY="+made.keyFile)
		if err := command.Start(); err != nil {
			t.Fatal(err)
		}
		return command
	}
	began := time.Now()
	if err := restore(newHomeWithOldData(t)).Wait(); err != nil {
		t.Fatal(err)
	}
	whole := time.Since(began)
	random := rand.New(rand.NewPCG(7, 0))
	seen := map[string]int{}
	for turn := range 15 {
		home := newHomeWithOldData(t)
		command := restore(home)
		if turn%3 == 0 {
			time.Sleep(time.Duration(random.Int64N(int64(whole))))
		} else { // activating the data takes only a moment
			deadline := time.Now().Add(eventually.Limit)
			for !datadir.Exists(home.Path(datadir.UnfinishedRestoreFile)) && !datadir.Exists(home.Path(datadir.RestoreRecordFile)) && time.Now().Before(deadline) {
				time.Sleep(200 * time.Microsecond)
			}
			time.Sleep(time.Duration(random.Int64N(int64(8 * time.Millisecond))))
		}
		_ = command.Process.Signal(syscall.SIGKILL)
		_ = command.Wait()
		state := dataOwner(home)
		if home.CheckNoUnfinishedRestore() != nil {
			state = "refused"
		}
		if state == "" {
			t.Error("partly restored directory can be started")
		}
		seen[state]++
		again := made.options(string(home))
		again.Replace = true
		if _, err := Restore(t.Context(), again); err != nil {
			t.Errorf("repeated restore: %v", err)
		}
		checkRestored(t, home)
	}
	t.Logf("active data after SIGKILL: %v", seen)
}

// restoreFromEnvironment runs in the process that TestRestoreKilled kills.
func restoreFromEnvironment(ctx context.Context) error {
	file, err := os.Open(os.Getenv("KEY"))
	if err != nil {
		return err
	}
	key, err := backup.ReadKey(file)
	if err != nil {
		return err
	}
	_, err = Restore(ctx, RestoreOptions{Path: os.Getenv("BACKUP"), Key: key, Replace: true, Now: time.Now()})
	return err
}

// This test needs root to mount a small file system.
func TestBackupOnFullDisk(t *testing.T) {
	folder := t.TempDir()
	if err := syscall.Mount("none", folder, "tmpfs", 0, "size=8k,mode=0700"); err != nil {
		t.Skipf("mounting a small file system needs root: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(folder, 0); err != nil {
			t.Error(err)
		}
	})
	from := bytes.NewReader(homes.SmallSnapshot(t))
	if _, checked, err := checkSnapshotIfSpace(datadir.Dir(folder), from, new(keySelection).wants); err != nil || checked || from.Len() > 0 {
		t.Errorf("checked: %t, %v; %d unread bytes", checked, err, from.Len())
	}
	damaged := bytes.Repeat([]byte{7}, 1<<16)
	_, _, err := checkSnapshotIfSpace(datadir.Dir(t.TempDir()), bytes.NewReader(damaged), new(keySelection).wants)
	if !errors.Is(err, localetcd.ErrDamagedSnapshot) {
		t.Errorf("damaged database: %v", err)
	}
}

func TestRestoreKeepsAvailableAddress(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	taken := listener.Addr().(*net.TCPAddr).Port
	for name, test := range map[string]struct {
		address  string
		port     int
		want     datadir.Settings
		wantNote string
	}{
		"free":    {"127.0.0.1", 1, datadir.Settings{ListenAddress: "127.0.0.1", APIServerPort: 1}, ""},
		"taken":   {"127.0.0.1", taken, datadir.Settings{ListenAddress: "127.0.0.1"}, "in use"},
		"foreign": {"203.0.113.7", 24000, datadir.Settings{APIServerPort: 24000}, "does not have the API server's address"},
	} {
		if name == "free" { // a free port
			free, err := ports.Choose(net.IPv4(127, 0, 0, 1), "x")
			if err != nil {
				t.Fatal(err)
			}
			test.port, test.want.APIServerPort = free, free
		}
		text, err := json.Marshal(datadir.Settings{ListenAddress: test.address, APIServerPort: test.port})
		if err != nil {
			t.Fatal(err)
		}
		home := t.TempDir()
		restored, err := Restore(t.Context(), newTestBackup(t, map[string]string{"settings.json": string(text)}).options(home))
		if err != nil {
			t.Fatal(err)
		}
		got, err := datadir.Dir(home).ReadSettings()
		if err != nil || got.ListenAddress != test.want.ListenAddress || got.APIServerPort != test.want.APIServerPort {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, test.want)
		}
		if notes := strings.Join(restored.Notes, " "); (notes == "") != (test.wantNote == "") || !strings.Contains(notes, test.wantNote) {
			t.Errorf("%s: notes %q; want %q", name, notes, test.wantNote)
		}
	}
}

func TestRevisionBump(t *testing.T) {
	now := time.Now()
	old := int64(5000)
	first := old + int64(etcdfiles.RevisionBump(old, now))
	written := first + 1_000_000
	again := old + int64(etcdfiles.RevisionBump(old, now.Add(time.Minute)))
	if again <= written {
		t.Errorf("the second restore continues at revision %d, but revision %d was in use", again, written)
	}
	if ahead := now.Add(time.Hour).UnixMicro(); etcdfiles.RevisionBump(ahead, now) == 0 {
		t.Error("no new revision after the clock was set back")
	}
}
