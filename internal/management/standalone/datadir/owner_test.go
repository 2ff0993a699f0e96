// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/system/shell"
)

// newClaimedHome returns a data directory with data that was started once.
func newClaimedHome(t *testing.T) Dir {
	t.Helper()
	home := newHome(t)
	if err := os.MkdirAll(home.Path("etcd", "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := home.Claim(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	return home
}

func copyOf(t *testing.T, home Dir) Dir {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	run(t, "cp", "-a", string(home), to)
	return Dir(to)
}

func checkAccepted(t *testing.T, home Dir) {
	t.Helper()
	if err := home.Check(false); err != nil {
		t.Errorf("%s is rejected: %v", home, err)
	}
	if err := home.Claim(t.Context(), false); err != nil {
		t.Errorf("%s cannot be claimed: %v", home, err)
	}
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
	to := Dir(string(home) + "-renamed")
	if err := os.Rename(string(home), string(to)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(string(to)) })
	checkAccepted(t, to)
	if o, _, err := to.ReadOwner(); err != nil || o.Path != string(to) {
		t.Errorf("recorded %+v, %v", o, err)
	}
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
		err := compareLocations(Owner{Claims: []string{"a"}, location: there}, here)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNoTakeoverFromRunningOriginal(t *testing.T) {
	home := newClaimedHome(t)
	copied := copyOf(t, home)
	held, err := LockForCluster(t.Context(), home, 0) // started after the copy
	if err != nil {
		t.Fatal(err)
	}
	defer held.Release()
	before := content(t, string(copied))
	if err := copied.Claim(t.Context(), true); err == nil || !strings.Contains(err.Error(), "slipway down --home "+string(home)) {
		t.Errorf("takeover from a running original: %v", err)
	}
	if diff := cmp.Diff(before, content(t, string(copied))); diff != "" {
		t.Errorf("changed: %s", diff)
	}
}

func TestInvalidOwnerFile(t *testing.T) {
	home := newClaimedHome(t)
	for _, text := range []string{"", "{}", `{"claims": 3}`} {
		if err := os.WriteFile(home.Path(OwnerFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := home.Check(false); err == nil || !strings.Contains(err.Error(), "delete the file") {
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
