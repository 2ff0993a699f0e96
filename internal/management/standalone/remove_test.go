// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
)

func homeToRemove(t *testing.T, names ...string) datadir.Dir {
	t.Helper()
	d := homes.New(t)
	for _, name := range names {
		if err := errors.Join(os.MkdirAll(filepath.Dir(d.Path(name)), 0o700), os.WriteFile(d.Path(name), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(d.WriteSettings(datadir.Settings{ManagementClusterID: "one"}), d.Migrate(datadir.Migrations, datadir.Format),
		d.Claim(t.Context(), false)); err != nil {
		t.Fatal(err)
	}
	return d
}

func proceed() error { return nil }

// TestRemoveKnowsAllFiles finds the names in the code of these packages, because many files exist only after a certain command.
func TestRemoveKnowsAllFiles(t *testing.T) {
	paths, _ := filepath.Glob("*.go")
	below, _ := filepath.Glob("*/*.go")
	var code string
	for _, path := range append(paths, below...) {
		if !strings.HasSuffix(path, "_test.go") {
			code += homes.Content(t, path)[path]
		}
	}
	names := map[string]bool{}
	for _, use := range regexp.MustCompile(`\b(?:d|dir|home)\.Path\((?:"([^"]+)"|(?:datadir\.)?(\w+))`).FindAllStringSubmatch(code, -1) {
		if use[1] != "" {
			names[use[1]] = true
		} else if constant := regexp.MustCompile(`\b` + use[2] + ` += "([^"]+)"`).FindStringSubmatch(code); constant != nil {
			names[constant[1]] = true
		}
	}
	for _, name := range datadir.OwnFiles {
		if !names[name] {
			t.Errorf("found no use of %s", name)
		}
		delete(names, name)
	}
	if len(names) > 0 {
		t.Errorf("slipway reset would keep %v: add them to ownFiles or replacedFiles", names)
	}
}

func TestRemoveAfterEachInterruption(t *testing.T) {
	for limit, done := 0, false; !done; limit++ {
		d := homeToRemove(t, "lock", "etcd/member/snap/db", "pki/ca.crt", "state.json", ".state.json.123", "replaced-20261201T000000Z-2/pki/ca.key")
		calls := 0
		done = d.RemoveFiles("one", func(path string) error {
			if calls++; calls > limit {
				return errors.New("killed")
			}
			return os.RemoveAll(path)
		}) == nil
		left, err := ReadContents(string(d))
		if err != nil || left.ID == "" && !done && !slices.Equal(left.Files, []string{"lock"}) || limit > 0 && d.HasData() {
			t.Errorf("after %d removals: %+v, %v", limit, left, err)
		}
		if err := Remove(t.Context(), string(d), proceed); err != nil || !done && datadir.Exists(string(d)) {
			t.Errorf("the repetition after %d removals leaves the directory: %v", limit, err)
		}
	}
}

func TestRemoveKeepsOtherFiles(t *testing.T) {
	const previous, unknown = "replaced-20261201T000000Z", "replaced-20261202T000000Z"
	d := homeToRemove(t, ".kubeconfig.swp", "backup.age", previous+"/format", unknown+"/etcd/member/snap/db", "replaced-parts", "slipway.key")
	if err := errors.Join(datadir.Dir(d.Path(previous)).WriteSettings(datadir.Settings{ManagementClusterID: "two"}),
		Remove(t.Context(), string(d), proceed)); err != nil {
		t.Fatal(err)
	}
	left, err := ReadContents(string(d))
	want := []string{".kubeconfig.swp", "backup.age", previous, unknown, "replaced-parts", "slipway.key"}
	if left.Exists() || !slices.Equal(left.OtherFiles, want) {
		t.Errorf("left %+v, %v", left, err)
	}
}

func TestRemoveKeepsTheTargetOfALink(t *testing.T) {
	d, link := homeToRemove(t), filepath.Join(t.TempDir(), "link")
	if err := errors.Join(os.Symlink(string(d), link), Remove(t.Context(), link, proceed)); err != nil || datadir.Exists(d.SettingsPath()) {
		t.Fatalf("not removed: %v", err)
	}
	if _, err := datadir.Dir(link).Create(); err != nil {
		t.Error(err)
	}
}

func TestRemoveExcludesOtherCommands(t *testing.T) {
	synctest.Test(t, testRemoveExcludesOtherCommands) // it waits for the lock
}

func testRemoveExcludesOtherCommands(t *testing.T) {
	d := homeToRemove(t)
	restore, err := datadir.AcquireLock(t.Context(), d, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := Remove(t.Context(), string(d), proceed); err == nil || !datadir.Exists(d.SettingsPath()) {
		t.Fatalf("removed a locked directory: %v", err)
	}
	restore.Release()

	started := make(chan error, 1)
	err = Remove(t.Context(), string(d), func() error {
		go func() {
			_, err := datadir.LockForCluster(t.Context(), d, localetcd.ReadyTimeout)
			started <- err
		}()
		eventually.True(t, "the start waits for the lock", func() bool {
			return len(slices.DeleteFunc(process.OpenFiles(os.Getpid()), func(path string) bool { return path != d.LockPath() })) == 2
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := <-started; err == nil || !strings.Contains(err.Error(), "was removed") {
		t.Errorf("a start got the deleted lock: %v", err)
	}
}
