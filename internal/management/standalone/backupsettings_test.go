// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBackupFolderInDataDirectoryIsRejected(t *testing.T) {
	home := newHomeWithOldData(t)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(home.path("logs"), link); err != nil {
		t.Fatal(err)
	}
	for _, folder := range []string{string(home), home.path("backups"), link} {
		if err := WriteBackupSettings(string(home), BackupSettings{Schedule: &Schedule{Folder: folder}}); err == nil || !strings.Contains(err.Error(), "elsewhere") {
			t.Errorf("%s: %v", folder, err)
		}
	}
	if err := WriteBackupSettings(string(home), BackupSettings{Schedule: &Schedule{Folder: string(home) + "-backups"}}); err != nil {
		t.Error(err)
	}
}
