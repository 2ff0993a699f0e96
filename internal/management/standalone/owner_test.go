// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/system/shell"
)

// newClaimedHome returns a data directory with data that was started once.
func newClaimedHome(t *testing.T) dataDir {
	t.Helper()
	home := newHome(t)
	if err := os.MkdirAll(home.path("etcd", "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := home.claim(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	return home
}

func copyOf(t *testing.T, home dataDir) dataDir {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	run(t, "cp", "-a", string(home), to)
	return dataDir(to)
}

// checkRejected checks that all functions that start or stop a cluster reject the directory as a copy
// and do not change it.
func checkRejected(t *testing.T, home dataDir, parts ...string) {
	t.Helper()
	before := content(t, string(home))
	for name, use := range map[string]func() error{
		"start": func() error {
			_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: fakeBinaries(t, map[string]string{apiServerName: "exit 1"})})
			return err
		},
		"detach": func() error { _, err := Detach(t.Context(), Options{Home: string(home)}, nil); return err },
		"down":   func() error { _, err := Down(t.Context(), string(home)); return err },
	} {
		err := use()
		if !errors.As(err, new(*CopyError)) {
			t.Errorf("%s of %s: %v", name, home, err)
			continue
		}
		for _, part := range append(parts, string(home), "--"+FlagTakeOver) {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s: %q is missing in: %v", name, part, err)
			}
		}
	}
	if state, err := Status(t.Context(), string(home)); err != nil || state.Running || state.CopyOf == "" {
		t.Errorf("status %+v, %v", state, err)
	}
	if diff := cmp.Diff(before, content(t, string(home))); diff != "" {
		t.Errorf("changed: %s", diff)
	}
}

func checkAccepted(t *testing.T, home dataDir) {
	t.Helper()
	if err := home.check(false); err != nil {
		t.Errorf("%s is rejected: %v", home, err)
	}
	if err := home.claim(t.Context(), false); err != nil {
		t.Errorf("%s cannot be claimed: %v", home, err)
	}
}

func TestCopyIsRejectedUntilTakeover(t *testing.T) {
	original := newClaimedHome(t)
	copied := copyOf(t, original)
	checkRejected(t, copied, "is a copy of "+string(original), "still exists")
	checkAccepted(t, original)

	if err := copied.claim(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkAccepted(t, copied)
	checkRejected(t, original, "was replaced by its copy "+string(copied))

	// The original can replace its copy again.
	if err := original.claim(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkAccepted(t, original)
	checkRejected(t, copied, "was replaced by its copy "+string(original))
	now, _, err := original.readOwner()
	before, _, copyErr := copied.readOwner()
	if err := errors.Join(err, copyErr); err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(now.Claims[:len(now.Claims)-1], before.currentClaim()) {
		t.Errorf("claims %v do not replace %v", now.Claims, before.Claims)
	}
}

func TestCopyOfCopy(t *testing.T) {
	original := newClaimedHome(t)
	second := copyOf(t, copyOf(t, original))
	checkRejected(t, second, "is a copy of "+string(original))
}

func TestRenamedDirectoryIsAccepted(t *testing.T) {
	home := newClaimedHome(t)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(string(home), link); err != nil {
		t.Fatal(err)
	}
	if err := CheckHome(link, false); err != nil {
		t.Errorf("through a link: %v", err)
	}
	to := dataDir(string(home) + "-renamed")
	if err := os.Rename(string(home), string(to)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(string(to)) })
	checkAccepted(t, to)
	if o, _, err := to.readOwner(); err != nil || o.Path != string(to) {
		t.Errorf("recorded %+v, %v", o, err)
	}
}

// Other copies of restored files may exist, so the user must confirm.
func TestRestoredFilesNeedTakeover(t *testing.T) {
	home := newClaimedHome(t)
	saved := copyOf(t, home)
	if err := os.Rename(string(home), string(home)+"-old"); err != nil { // so that no inode is reused
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(string(home) + "-old") })
	run(t, "cp", "-a", string(saved), string(home))
	checkRejected(t, home, "maybe from a backup")
	if err := home.claim(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkAccepted(t, home)
}

func TestCopyOfDeletedOriginalIsRejected(t *testing.T) {
	home := newClaimedHome(t)
	copied := copyOf(t, home)
	if err := os.Rename(string(home), string(home)+"-gone"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(string(home) + "-gone") })
	checkRejected(t, copied, "no longer exists")
}

func TestCompareLocations(t *testing.T) {
	there := location{Path: "/data", Inode: 7, Handle: "1:ab", Machine: "m1", Host: "one"}
	for name, c := range map[string]struct {
		change func(*location)
		want   string
	}{
		"same":                         {func(*location) {}, ""},
		"renamed host":                 {func(p *location) { p.Host = "two" }, ""},
		"renamed":                      {func(p *location) { p.Path = "/other" }, ""},
		"container without machine ID": {func(p *location) { p.Machine, p.Path = "", "/mounted" }, ""},
		"file system without handles":  {func(p *location) { p.Handle = "" }, ""},
		"reused inode":                 {func(p *location) { p.Handle = "1:cd" }, "maybe from a backup"},
		"clone with a new machine ID":  {func(p *location) { p.Machine = "m2" }, "on another machine, one"},
		"copied to another machine":    {func(p *location) { p.Machine, p.Inode = "m2", 8 }, "on another machine, one"},
		"copied, original deleted":     {func(p *location) { p.Path, p.Inode = "/other", 8 }, "no longer exists"},
	} {
		here := there
		c.change(&here)
		err := compareLocations(owner{Claims: []string{"a"}, location: there}, here)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Directories of format 1 have no owner.json. The first start claims them. The lock file identifies a
// copy of a running one.
func TestDirectoryWithoutOwner(t *testing.T) {
	home := newHome(t)
	held, err := lockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	copied := copyOf(t, home)
	checkRejected(t, copied, "is a copy of "+string(home), "slipway down --home "+string(home))
	if err := copied.check(true); !errors.As(err, new(*CopyError)) {
		t.Errorf("takeover from a running original: %v", err)
	}
	held.release()
	checkAccepted(t, home)
}

func TestNoTakeoverFromRunningOriginal(t *testing.T) {
	home := newClaimedHome(t)
	copied := copyOf(t, home)
	held, err := lockForCluster(t.Context(), home, 0) // started after the copy
	if err != nil {
		t.Fatal(err)
	}
	defer held.release()
	before := content(t, string(copied))
	if err := copied.claim(t.Context(), true); err == nil || !strings.Contains(err.Error(), "slipway down --home "+string(home)) {
		t.Errorf("takeover from a running original: %v", err)
	}
	if diff := cmp.Diff(before, content(t, string(copied))); diff != "" {
		t.Errorf("changed: %s", diff)
	}
}

// After an interrupted takeover, neither copy starts until one takes over.
func TestInterruptedTakeover(t *testing.T) {
	home := newClaimedHome(t)
	copied := copyOf(t, home)
	recorded, _, err := copied.readOwner()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := copied.markOtherReplaced(t.Context(), string(home), recorded); err != nil {
		t.Fatal(err)
	}
	checkRejected(t, home, "was replaced")
	checkRejected(t, copied, "is a copy of")
	if err := copied.claim(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkAccepted(t, copied)
}

func TestInvalidOwnerFile(t *testing.T) {
	home := newClaimedHome(t)
	for _, text := range []string{"", "{}", `{"claims": 3}`} {
		if err := os.WriteFile(home.path(ownerFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := home.check(false); err == nil || !strings.Contains(err.Error(), "delete the file") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestShellQuote(t *testing.T) {
	for path, want := range map[string]string{"/a/b-c_1.x": "/a/b-c_1.x", "/a b": "'/a b'", "/it's": `'/it'\''s'`, "": "''", "/ä": "'/ä'"} {
		if got := shell.Quote(path); got != want {
			t.Errorf("%q: %s, want %s", path, got, want)
		}
	}
}
