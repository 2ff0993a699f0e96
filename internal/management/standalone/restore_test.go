// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"path/filepath"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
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

func (b testBackup) options(home string) backups.RestoreOptions {
	return backups.RestoreOptions{Home: home, Path: b.path, Key: b.key, Now: time.Now()}
}
