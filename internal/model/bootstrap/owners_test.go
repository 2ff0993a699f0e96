// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

func TestArrangeFiles(t *testing.T) {
	users := []bootstrapv1.User{{Name: "ann", Groups: "wheel, dev"}, {Name: "bob", PrimaryGroup: "staff", HomeDir: "/srv/bob/"}, {Name: "root", HomeDir: "/"}}
	for _, test := range []struct {
		file     file
		deferred bool
	}{
		{file{path: "/a"}, false},
		{file{path: "/a", owner: "root:root"}, false},
		{file{path: "/a", owner: "daemon"}, false},
		{file{path: "/a", owner: "ann"}, true},
		{file{path: "/a", owner: "root:dev"}, true},
		{file{path: "/a", owner: "1000:staff"}, true},
		{file{path: "/home/ann/.profile"}, true},
		{file{path: "/home/annabel/.profile"}, false},
		{file{path: "/srv//bob/x"}, true},
	} {
		files := []file{test.file}
		if arrangeFiles(files, users); files[0].deferred != test.deferred {
			t.Errorf("%+v: deferred is %t", test.file, files[0].deferred)
		}
	}
	files := []file{{path: "/a", owner: "ann", permissions: "0600"}, {path: "//a", append: true}, {path: "/a", append: true, owner: "bob"}}
	arrangeFiles(files, users)
	want := []file{
		{path: "/a", owner: "ann", permissions: "0600", deferred: true},
		{path: "//a", append: true, owner: "ann", permissions: "0600", deferred: true},
		{path: "/a", append: true, owner: "bob", permissions: "0600", deferred: true},
	}
	if diff := cmp.Diff(want, files, cmp.AllowUnexported(file{})); diff != "" {
		t.Errorf("appended entries (-want +got):\n%s", diff)
	}
}

func TestFileCommands(t *testing.T) {
	got := fileCommands([]file{
		{path: "/plain", owner: "root:root", permissions: "0644"},
		{path: "/a", owner: "1000:1000"},
		{path: "/b", owner: "1000"},
		{path: "/b", owner: "ann", append: true},
		{path: "/it's $HOME", owner: "root:7", permissions: "4755"},
		{path: "/x {{ ds.meta_data['local_hostname'] }}", owner: "7"},
		{path: "/shared", permissions: "02770"},
		{path: "/sticky", permissions: "1777"},
	})
	want := []string{
		"chown 1000:1000 /a",
		`chown root:7 '/it'\''s $HOME' && chmod 4755 '/it'\''s $HOME'`,
		`chown 7 "/x {{ ds.meta_data['local_hostname'] }}"`,
		"chmod 2770 /shared",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Owners are set after the deferred files are written.
func TestFileCommandsWithDeferredFiles(t *testing.T) {
	got := fileCommands([]file{{path: "/a", owner: "1000"}, {path: "/home/ann/b", owner: "1000", deferred: true}})
	if diff := cmp.Diff([]string{writeDeferredFiles, "chown 1000 /a", "chown 1000 /home/ann/b"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
