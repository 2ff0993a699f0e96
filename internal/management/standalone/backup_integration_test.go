// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
	"github.com/slipway-project/slipway/test/programs"
)

func keyPair(t *testing.T) (string, backup.Recipients, backup.Key) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "slipway.key")
	recipient, err := backup.CreateKey(path, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	recipients, err := backup.ParseRecipients([]string{recipient})
	if err != nil {
		t.Fatal(err)
	}
	return recipient, recipients, homes.ReadKeyFile(t, path)
}

func backUp(t *testing.T, home string, recipients backup.Recipients) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "one.age")
	_, err := backups.Create(t.Context(), backups.Options{Home: home, Path: path, Recipients: recipients, Now: time.Now(),
		BinariesDir: func(string) (string, error) { return programs.Binaries(t), nil }})
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// This test needs only etcd. It restores a backup, backs up the stopped cluster, and restores that
// backup again.
func TestEtcdContinuesAfterRestore(t *testing.T) {
	t.Parallel()
	programs.Binaries(t)
	made := newTestBackup(t, nil)
	_, recipients, key := keyPair(t)
	var last int64
	for round := range 3 {
		home := t.TempDir()
		if _, err := backups.Restore(t.Context(), made.options(home)); err != nil {
			t.Fatal(err)
		}
		if _, err := pki.Ensure(datadir.Dir(home), pki.CertificateSpecs(nil), time.Now(), true); err != nil {
			t.Fatal(err)
		}
		made.path, made.key = backUp(t, home, recipients), key
		revision := revisionOf(t, made)
		if revision <= last || revision < time.Now().Add(-time.Hour).UnixMicro() {
			t.Errorf("round %d: revision %d after %d", round, revision, last)
		}
		last = revision
		if state, err := Status(t.Context(), home); err != nil || state.Running {
			t.Errorf("status after the backup of a stopped cluster: %+v, %v", state, err)
		}
	}
}

func revisionOf(t *testing.T, made testBackup) int64 {
	t.Helper()
	var revision int64
	if _, err := backups.ReadBackup(made.path, made.key, func(from io.Reader) error {
		path := filepath.Join(t.TempDir(), "snapshot")
		snapshot, err := io.ReadAll(from)
		if err := errors.Join(err, os.WriteFile(path, snapshot, 0o600)); err != nil {
			return err
		}
		status, err := etcdfiles.Status(path)
		revision = status.Revision
		if status.TotalKey < 20 {
			t.Errorf("%d keys", status.TotalKey)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return revision
}

// restoreDeletedDirectory backs up the cluster, stops it, and restores its deleted data directory. It returns a Secret in the backup,
// and one that was created afterwards.
func restoreDeletedDirectory(t *testing.T, m *ManagementCluster) (kept, lost *corev1.Secret) {
	home, c := string(m.home), clientOf(t, m)
	kept, lost = secret("saved"), secret("lost")
	if err := c.Create(t.Context(), kept); err != nil {
		t.Fatal(err)
	}
	checkAllFilesListed(t, m.home)
	_, recipients, key := keyPair(t)
	path := backUp(t, home, recipients)
	if _, err := backups.Check(path, key); err != nil {
		t.Error(err)
	}
	if err := c.Create(t.Context(), lost); err != nil { // not in the backup
		t.Fatal(err)
	}
	if _, err := backups.Restore(t.Context(), backups.RestoreOptions{Home: home, Path: path, Key: key, Replace: true, Now: time.Now()}); !errors.Is(err,
		datadir.ErrLocked) {
		t.Errorf("restore while the cluster runs: %v", err)
	}
	if err := m.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(home); err != nil {
		t.Fatal(err)
	}

	restored, err := backups.Restore(t.Context(), backups.RestoreOptions{Home: home, Path: path, Key: key, Now: time.Now()})
	if err != nil || len(restored.Notes) > 0 {
		t.Fatalf("%+v, %v", restored, err)
	}
	return kept, lost
}

func testRestored(t *testing.T, m *ManagementCluster, kept, lost *corev1.Secret) {
	home, c := string(m.home), clientOf(t, m)
	found := &corev1.Secret{}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(kept), found); err != nil || found.UID != kept.UID || string(found.Data["word"]) != "open-sesame" || found.ResourceVersion != kept.ResourceVersion {
		t.Errorf("%+v, %v; was %+v", found, err, kept)
	}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(lost), found); !apierrors.IsNotFound(err) {
		t.Errorf("object created after the backup: %v", err)
	}
	checkWatchExpires(t, m, lost.ResourceVersion)
	changed := secret("new")
	if err := c.Create(t.Context(), changed); err != nil {
		t.Fatal(err)
	}
	if len(changed.ResourceVersion) < len(lost.ResourceVersion) || changed.ResourceVersion <= lost.ResourceVersion && len(changed.ResourceVersion) == len(lost.ResourceVersion) {
		t.Errorf("resource version %s is not newer than %s", changed.ResourceVersion, lost.ResourceVersion)
	}
	if since, restored, err := datadir.ReadRestoreRecord(home); err != nil || !restored || since.Compared {
		t.Errorf("restore record: %+v, %t, %v", since, restored, err)
	}
}

// checkAllFilesListed checks that each file of a data directory is either in BackupPaths, or created by
// each start.
func checkAllFilesListed(t *testing.T, home datadir.Dir) {
	t.Helper()
	madeAgain := []string{"etcd", "kubeconfig", "lock", "logs", "state.json", datadir.AuthenticationFile, datadir.EgressFile, datadir.BackupResultFile}
	entries, err := os.ReadDir(string(home))
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if name := entry.Name(); !slices.Contains(datadir.BackupPaths, name) && !slices.Contains(madeAgain, name) && !strings.HasPrefix(name, ".") {
			t.Errorf("%s is neither in backupPaths nor created by a start", name)
		}
	}
}

// checkWatchExpires checks that a client that has seen newer versions than the backup's must list
// again, so that it misses no changes.
func checkWatchExpires(t *testing.T, m *ManagementCluster, version string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	watching, err := client.NewWithWatch(m.AdminConfig(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	events, err := watching.Watch(ctx, &corev1.SecretList{}, &client.ListOptions{Namespace: "default", Raw: &metav1.ListOptions{ResourceVersion: version}})
	if err == nil {
		defer events.Stop()
		event := <-events.ResultChan()
		err = apierrors.FromObject(event.Object)
	}
	if !apierrors.IsResourceExpired(err) && !apierrors.IsGone(err) {
		t.Errorf("watch from version %s of the lost cluster: %v", version, err)
	}
}

func testScheduledBackups(t *testing.T, m *ManagementCluster) {
	home, folder := string(m.home), t.TempDir()
	recipient, _, key := keyPair(t)
	schedule := &backups.Schedule{Folder: folder, Every: backups.Duration(time.Hour), Keep: 2, Series: backup.NewSeriesID()}
	if err := backups.WriteSettings(home, backups.Settings{Recipients: []string{recipient}, Schedule: schedule}); err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	due := func(at time.Time) backups.State {
		t.Helper()
		state, _, _ := backups.RunScheduled(t.Context(), home, "v1", at, time.Time{})
		return state
	}
	for hour := range 4 {
		due(now.Add(time.Duration(hour) * time.Hour))
		due(now.Add(time.Duration(hour)*time.Hour + time.Minute)) // not due
	}
	state, err := backups.ReadState(home)
	if err != nil || state.Result.Problem != "" || state.Result.Kept != 2 {
		t.Fatalf("%+v, %v", state, err)
	}
	series := backup.Series{Folder: folder, ID: schedule.Series}
	names, err := series.List()
	if want := []string{series.Name(now.Add(2 * time.Hour)), series.Name(now.Add(3 * time.Hour))}; err != nil || !slices.Equal(names, want) {
		t.Errorf("kept %v, %v; want %v", names, err, want)
	}
	if _, err := backups.Check(state.Result.Last, key); err != nil {
		t.Error(err)
	}

	testEarlyBackups(t, m, series, now.Add(3*time.Hour))

	if err := os.Rename(folder, folder+"-gone"); err != nil {
		t.Fatal(err)
	}
	if state := due(now.Add(5 * time.Hour)); !strings.Contains(state.Result.Problem, "mount") {
		t.Errorf("missing folder: %+v", state.Result)
	}
	if state, err := backups.ReadState(home); err != nil || state.Result.Problem == "" || state.Result.Last == "" {
		t.Errorf("state after a failed backup: %+v, %v", state, err)
	}
	// The folder is empty if its file system is not mounted.
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if state := due(now.Add(6 * time.Hour)); state.Result.Problem != "" || !strings.Contains(state.Result.Warning, "mounted") {
		t.Errorf("empty folder: %+v", state.Result)
	}
}

// testEarlyBackups continues an hourly series that keeps two backups, and has made its last one at regular.
func testEarlyBackups(t *testing.T, m *ManagementCluster, series backup.Series, regular time.Time) {
	minute := func(n int) time.Time { return regular.Add(time.Duration(n) * time.Minute) }
	for _, step := range []struct {
		now, keysChanged int
		kept             []int
	}{
		{5, -1, []int{-60, 0}},
		{10, 7, []int{-60, 0, 10}},
		{15, 7, []int{-60, 0, 10}},
		{20, 17, []int{-60, 0, 20}},
		{25, 500, []int{-60, 0, 20}}, // the clock was set back
		{60, 17, []int{0, 60}},
	} {
		if _, _, err := backups.RunScheduled(t.Context(), string(m.home), "v1", minute(step.now), minute(step.keysChanged)); err != nil {
			t.Fatal(err)
		}
		var want []string
		for _, at := range step.kept {
			path := series.Path(minute(at))
			if at%60 != 0 {
				path = series.EarlyPath(minute(at))
			}
			want = append(want, path)
		}
		if names, err := filepath.Glob(filepath.Join(series.Folder, "*")); err != nil || !slices.Equal(names, want) {
			t.Errorf("minute %d: kept %v, %v; want %v", step.now, names, err, want)
		}
	}
}
