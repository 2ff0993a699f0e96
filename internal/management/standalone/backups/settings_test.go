// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBackupFolderInDataDirectoryIsRejected(t *testing.T) {
	home := newHomeWithOldData(t)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(home.Path("logs"), link); err != nil {
		t.Fatal(err)
	}
	for _, folder := range []string{string(home), home.Path("backups"), link} {
		if err := WriteSettings(string(home), Settings{Schedule: &Schedule{Folder: folder}}); err == nil || !strings.Contains(err.Error(), "elsewhere") {
			t.Errorf("%s: %v", folder, err)
		}
	}
	if err := WriteSettings(string(home), Settings{Schedule: &Schedule{Folder: string(home) + "-backups"}}); err != nil {
		t.Error(err)
	}
}
