// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
)

func export(keys ...*openpgp.Entity) string {
	var exported bytes.Buffer
	for _, key := range keys {
		must(0, key.Serialize(&exported))
	}
	return exported.String()
}

// keyringOf2021 returns the keys that Ubuntu 22.04 has of Debian 11.
func keyringOf2021() string {
	return export(slices.DeleteFunc(must(trustedKeys("", "")), func(e *openpgp.Entity) bool { return e.PrimaryKey.CreationTime.Year() > 2021 })...)
}

func TestTrustedKeys(t *testing.T) {
	armored := func(key *openpgp.Entity) string {
		return through(export(key), func(w io.Writer) (io.WriteCloser, error) { return armor.Encode(w, openpgp.PublicKeyType, nil) }) + "\n"
	}
	one, two := newKey(0), newKey(0)
	dir := writeFiles(t, t.TempDir(), map[string]string{
		"old": keyringOf2021(), "damaged": "x", "binary": export(one, two), "armored": "ours:\n" + strings.ReplaceAll(armored(one)+armored(two), "\n", "\r\n"),
	})
	has := func(keys openpgp.EntityList, fingerprint string) bool {
		return slices.ContainsFunc(keys, func(e *openpgp.Entity) bool { return fmt.Sprintf("%X", e.PrimaryKey.Fingerprint) == fingerprint })
	}
	for _, ofHost := range []string{"missing", "old", "damaged"} {
		keys := must(trustedKeys(dir+"/"+ofHost, ""))
		// The keys of Debian 12 for the archive, for security fixes and for stable releases.
		for _, want := range []string{"B8B80B5B623EAB6AD8775C45B7C5D7D6350947F8", "05AB90340C0C5E797F44A8C8254CF3B5AEC0A8F0", "4D64FEC119C2029067D6E791F8D2585B8783D481"} {
			if !has(keys, want) {
				t.Errorf("a host whose keyring is %s does not trust %s", ofHost, want)
			}
		}
	}
	for _, files := range [][2]string{{dir + "/binary", ""}, {"", dir + "/binary"}, {"", dir + "/armored"}} {
		if keys := must(trustedKeys(files[0], files[1])); len(keys.KeysById(one.PrimaryKey.KeyId)) != 1 || len(keys.KeysById(two.PrimaryKey.KeyId)) != 1 {
			t.Errorf("the keys in %q are not trusted", files)
		}
	}
}

// TestInEmptyRoot runs itself in a root that has only this program, a mirror, and an old keyring.
func TestInEmptyRoot(t *testing.T) {
	if os.Args[0] == "/program" {
		a := must(Open(t.Context(), Options{Architecture: "amd64", Work: "/work", Downloads: "/debs", Notice: t.Errorf}))
		fmt.Println(filesOfTool(t, a))
		return
	}
	program := must(os.ReadFile(must(os.Executable())))
	if must(elf.NewFile(bytes.NewReader(program))).Section(".interp") != nil {
		t.Skip("needs a static test program: set CGO_ENABLED=0")
	}
	m := newTestMirror()
	root := writeFiles(t, t.TempDir(), map[string]string{"program": string(program), hostKeyring: keyringOf2021(), "key": export(m.key)})
	writeFiles(t, root+"/debian", m.files)
	writeFiles(t, root+"/debian-security", m.files)
	child := exec.Command("/program", "-test.run", t.Name())
	child.Dir, child.Env = "/", []string{MirrorEnvironment + "=file:///debian", KeyringEnvironment + "=/key"}
	child.SysProcAttr = &syscall.SysProcAttr{Chroot: root}
	if os.Getuid() != 0 {
		child.SysProcAttr.Cloneflags = syscall.CLONE_NEWUSER
		child.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
	}
	output, err := child.CombinedOutput()
	if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.ENOSPC) {
		t.Skipf("needs root or user namespaces: %v", err)
	}
	if err != nil || !strings.Contains(string(output), "files of 1:1.0+fix") {
		t.Errorf("%v\n%s", err, output)
	}
}
