// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The output of the processes explains full disks and damage that only they detect, whatever the exit
// code and the length of the stack trace.
func TestKnownCausesInOutput(t *testing.T) {
	trace := `; i=0; while [ $i -lt 200 ]; do echo "	server/some.go:$i"; i=$((i+1)); done; exit 0`
	for printed, want := range map[string]string{
		`{"level":"panic","msg":"failed to save","error":"write etcd/member/wal/0.tmp: no space left on device"}`: "is full: free some space",
		`panic: assertion failed: Page expected to be: 411, but self identifies as 18446744073709551204`:          "slipway restore FILE",
		`{"level":"error","msg":"both meta pages are invalid, meta0: invalid database"}`:                          "slipway restore FILE",
		`{"level":"fatal","error":"read etcd/member/snap/db: input/output error"}`:                                "dmesg",
	} {
		home := newHome(t)
		dir := fakeBinaries(t, map[string]string{apiServerName: "echo Kubernetes v1.37.1", etcdName: "echo '" + printed + "'" + trace})
		_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: dir})
		if !errors.As(err, new(*DamageError)) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "some.go") {
			t.Errorf("%s: %v", printed, err)
		}
		if state, err := Status(t.Context(), string(home)); err != nil || !strings.Contains(state.Message, want) {
			t.Errorf("status: %+v, %v", state, err)
		}
	}
}

func TestDamagedFilesAreReportedAndUnchanged(t *testing.T) {
	whole := newHome(t)
	dir := fakeBinaries(t, map[string]string{apiServerName: "echo Kubernetes v1.37.1", etcdName: "exit 1"})
	start := func(home dataDir) error {
		_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: dir})
		return err
	}
	if err := start(whole); !strings.Contains(err.Error(), "it printed nothing") {
		t.Fatal(err)
	}
	if err := os.MkdirAll(whole.path("etcd", "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		damage func(dataDir) error
		want   string
	}{
		"empty settings":                {func(d dataDir) error { return os.Truncate(d.settingsPath(), 0) }, "slipway up --kubernetes-version"},
		"invalid settings":              {func(d dataDir) error { return os.WriteFile(d.settingsPath(), []byte("{\x00"), 0o600) }, "mv "},
		"no encryption key":             {func(d dataDir) error { return os.Remove(d.encryptionPath()) }, "move the data directory away"},
		"empty encryption key":          {func(d dataDir) error { return os.Truncate(d.encryptionPath(), 0) }, "slipway restore FILE"},
		"truncated encryption key":      {func(d dataDir) error { return os.Truncate(d.encryptionPath(), 90) }, "slipway restore FILE"},
		"authority without key":         {func(d dataDir) error { return os.Remove(d.keyPath(authorityFile)) }, d("pki/ca.crt")},
		"empty authority":               {func(d dataDir) error { return os.Truncate(d.certificatePath(etcdAuthorityFile), 0) }, d("pki/etcd-ca.crt")},
		"truncated service account key": {func(d dataDir) error { return os.Truncate(d.keyPath(serviceAccountFile), 10) }, "delete it"},
	} {
		t.Run(name, func(t *testing.T) {
			home := copyOf(t, whole)
			if err := os.Remove(home.path(ownerFile)); err != nil {
				t.Fatal(err)
			}
			if err := c.damage(home); err != nil {
				t.Fatal(err)
			}
			keep := func() map[string]string {
				files := content(t, string(home))
				for path := range files {
					if name := filepath.Base(path); name == ownerFile || name == filepath.Base(home.statePath()) || name == filepath.Base(home.lockPath()) || strings.Contains(path, "/logs/") {
						delete(files, path)
					}
				}
				return files
			}
			before := keep()
			if err := start(home); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("start: %v", err)
			}
			if diff := cmp.Diff(before, keep()); diff != "" {
				t.Errorf("changed: %s", diff)
			}
		})
	}
}

func d(path string) string { return "/" + path }

func TestDataDirectoryOfAnotherUser(t *testing.T) {
	home := newHome(t)
	if err := os.WriteFile(home.settingsPath(), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() != 0 {
		if err := os.Chmod(home.settingsPath(), 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := asNobody(home.checkAccess); !errors.As(err, new(*DamageError)) || !strings.Contains(err.Error(), "sudo chown -R") || !strings.Contains(err.Error(), string(home)) {
		t.Errorf("got %v", err)
	}
	if err := home.checkAccess(); os.Getuid() == 0 && err != nil {
		t.Errorf("owner has no access: %v", err)
	}
}
