// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/homes"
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
		home := homes.New(t)
		dir := fakeBinaries(t, map[string]string{supervisor.APIServerName: "echo Kubernetes v1.37.1", supervisor.EtcdName: "echo '" + printed + "'" + trace})
		_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: dir})
		if !errors.As(err, new(*datadir.DamageError)) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "some.go") {
			t.Errorf("%s: %v", printed, err)
		}
		if state, err := Status(t.Context(), string(home)); err != nil || !strings.Contains(state.Message, want) {
			t.Errorf("status: %+v, %v", state, err)
		}
	}
}

func TestDamagedFilesAreReportedAndUnchanged(t *testing.T) {
	whole := homes.New(t)
	dir := fakeBinaries(t, map[string]string{supervisor.APIServerName: "echo Kubernetes v1.37.1", supervisor.EtcdName: "exit 1"})
	start := func(home datadir.Dir) error {
		_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: dir})
		return err
	}
	if err := start(whole); !strings.Contains(err.Error(), "it printed nothing") {
		t.Fatal(err)
	}
	if err := os.MkdirAll(whole.Path("etcd", "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		damage func(datadir.Dir) error
		want   string
	}{
		"empty settings":                {func(d datadir.Dir) error { return os.Truncate(d.SettingsPath(), 0) }, "slipway up --kubernetes-version"},
		"invalid settings":              {func(d datadir.Dir) error { return os.WriteFile(d.SettingsPath(), []byte("{\x00"), 0o600) }, "mv "},
		"no encryption key":             {func(d datadir.Dir) error { return os.Remove(d.EncryptionPath()) }, "move the data directory away"},
		"empty encryption key":          {func(d datadir.Dir) error { return os.Truncate(d.EncryptionPath(), 0) }, "slipway restore FILE"},
		"truncated encryption key":      {func(d datadir.Dir) error { return os.Truncate(d.EncryptionPath(), 90) }, "slipway restore FILE"},
		"authority without key":         {func(d datadir.Dir) error { return os.Remove(d.KeyPath(pki.AuthorityFile)) }, d("pki/ca.crt")},
		"empty authority":               {func(d datadir.Dir) error { return os.Truncate(d.CertificatePath(pki.EtcdAuthorityFile), 0) }, d("pki/etcd-ca.crt")},
		"truncated service account key": {func(d datadir.Dir) error { return os.Truncate(d.KeyPath(pki.ServiceAccountFile), 10) }, "delete it"},
	} {
		t.Run(name, func(t *testing.T) {
			home := copyOf(t, whole)
			if err := os.Remove(home.Path(datadir.OwnerFile)); err != nil {
				t.Fatal(err)
			}
			if err := c.damage(home); err != nil {
				t.Fatal(err)
			}
			keep := func() map[string]string {
				files := homes.Content(t, string(home))
				for path := range files {
					if name := filepath.Base(path); name == datadir.OwnerFile || name == filepath.Base(home.StatePath()) ||
						name == filepath.Base(home.LockPath()) || strings.Contains(path, "/logs/") {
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
