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

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/homes"
)

// newClaimedHome returns a data directory with data that was started once.
func newClaimedHome(t *testing.T) datadir.Dir {
	t.Helper()
	home := homes.New(t)
	if err := os.MkdirAll(home.Path("etcd", "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := home.Claim(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	return home
}

func copyOf(t *testing.T, home datadir.Dir) datadir.Dir {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	homes.Run(t, "cp", "-a", string(home), to)
	return datadir.Dir(to)
}

// checkRejected checks that all functions that start or stop a cluster reject the directory as a copy
// and do not change it.
func checkRejected(t *testing.T, home datadir.Dir, parts ...string) {
	t.Helper()
	before := homes.Content(t, string(home))
	for name, use := range map[string]func() error{
		"start": func() error {
			_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: fakeBinaries(t, map[string]string{supervisor.APIServerName: "exit 1"})})
			return err
		},
		"detach": func() error { _, err := Detach(t.Context(), Options{Home: string(home)}, nil); return err },
		"down":   func() error { _, err := Down(t.Context(), string(home)); return err },
	} {
		err := use()
		if !errors.As(err, new(*datadir.CopyError)) {
			t.Errorf("%s of %s: %v", name, home, err)
			continue
		}
		for _, part := range append(parts, string(home), "--"+datadir.FlagTakeOver) {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s: %q is missing in: %v", name, part, err)
			}
		}
	}
	if state, err := Status(t.Context(), string(home)); err != nil || state.Running || state.CopyOf == "" {
		t.Errorf("status %+v, %v", state, err)
	}
	if diff := cmp.Diff(before, homes.Content(t, string(home))); diff != "" {
		t.Errorf("changed: %s", diff)
	}
}

func checkAccepted(t *testing.T, home datadir.Dir) {
	t.Helper()
	if err := home.Check(false); err != nil {
		t.Errorf("%s is rejected: %v", home, err)
	}
	if err := home.Claim(t.Context(), false); err != nil {
		t.Errorf("%s cannot be claimed: %v", home, err)
	}
}

func TestCopyIsRejectedUntilTakeover(t *testing.T) {
	original := newClaimedHome(t)
	copied := copyOf(t, original)
	checkRejected(t, copied, "is a copy of "+string(original), "still exists")
	checkAccepted(t, original)

	if err := copied.Claim(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkAccepted(t, copied)
	checkRejected(t, original, "was replaced by its copy "+string(copied))

	// The original can replace its copy again.
	if err := original.Claim(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkAccepted(t, original)
	checkRejected(t, copied, "was replaced by its copy "+string(original))
	now, _, err := original.ReadOwner()
	before, _, copyErr := copied.ReadOwner()
	if err := errors.Join(err, copyErr); err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(now.Claims[:len(now.Claims)-1], before.CurrentClaim()) {
		t.Errorf("claims %v do not replace %v", now.Claims, before.Claims)
	}
}

func TestCopyOfCopy(t *testing.T) {
	original := newClaimedHome(t)
	second := copyOf(t, copyOf(t, original))
	checkRejected(t, second, "is a copy of "+string(original))
}

// Other copies of restored files may exist, so the user must confirm.
func TestRestoredFilesNeedTakeover(t *testing.T) {
	home := newClaimedHome(t)
	saved := copyOf(t, home)
	if err := os.Rename(string(home), string(home)+"-old"); err != nil { // so that no inode is reused
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(string(home) + "-old") })
	homes.Run(t, "cp", "-a", string(saved), string(home))
	checkRejected(t, home, "maybe from a backup")
	if err := home.Claim(t.Context(), true); err != nil {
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

// Directories of format 1 have no owner.json. The first start claims them. The lock file identifies a
// copy of a running one.
func TestDirectoryWithoutOwner(t *testing.T) {
	home := homes.New(t)
	held, err := datadir.LockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	copied := copyOf(t, home)
	checkRejected(t, copied, "is a copy of "+string(home), "slipway down --home "+string(home))
	if err := copied.Check(true); !errors.As(err, new(*datadir.CopyError)) {
		t.Errorf("takeover from a running original: %v", err)
	}
	held.Release()
	checkAccepted(t, home)
}

// After an interrupted takeover, neither copy starts until one takes over.
func TestInterruptedTakeover(t *testing.T) {
	home := newClaimedHome(t)
	copied := copyOf(t, home)
	recorded, _, err := copied.ReadOwner()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := copied.MarkOtherReplaced(t.Context(), string(home), recorded); err != nil {
		t.Fatal(err)
	}
	checkRejected(t, home, "was replaced")
	checkRejected(t, copied, "is a copy of")
	if err := copied.Claim(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkAccepted(t, copied)
}
