// SPDX-License-Identifier: Apache-2.0

package nodelogs

import (
	"context"
	"encoding/base64"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// nodeWith runs the scripts in a folder with these files. Its journalctl prints the file /journal.
func nodeWith(t *testing.T, files map[string]string) access.Node {
	t.Helper()
	root := t.TempDir()
	files["/bin/journalctl"] = "#!/bin/sh\ncat \"$SLIPWAY_ROOT/journal\"\n"
	for path, content := range files {
		if err := os.MkdirAll(filepath.Dir(root+path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(root+path, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return access.Node{Stream: func(ctx context.Context, argv []string, _ io.Reader, output io.Writer) ([]byte, int, error) {
		command := exec.CommandContext(ctx, argv[0], argv[1:]...)
		command.Env, command.Stdout = []string{"SLIPWAY_ROOT=" + root, "PATH=" + root + "/bin:/usr/bin:/bin"}, output
		return nil, 0, command.Run()
	}}
}

func TestJournalsQuoteNoFileFromASecret(t *testing.T) {
	const (
		present = "apiVersion: apiserver.config.k8s.io/v1\nserver: https://example.org\nname: containerd\nkey: Zm9vYmFy1234567890abcXYZ\npin: x7$q\n"
		broken  = "login: correct horse\nphrase: swordfish\nlantern\nword: horse-battery\n"
		common  = `containerd[7]: the server has no name or apiVersion, see https://sigs.k8s.io/yaml msg="containerd is correct"`
	)
	for line, want := range map[string]string{
		common: common,
		"/etc/login: bad Zm9vYmFy1234567890abcXYZ": "/etc/login: bad[redacted]",
		"it begins with=Zm9vYmFy12":                "it begins with=[redacted]",
		"the pin is x7$q":                          "the pin is [redacted]",
		"cannot unmarshal !!str `swordfi...`":      "cannot unmarshal !!str `[redacted]...`",
		`err="unknown \"swordfish\""`:              `err="unknown \"[redacted]\""`,
		"at 1|login: correct horse":                "at 1|[redacted]",
		"unknown lantern":                          "unknown [redacted]",
		"GET /v2/horse-battery/tags":               "GET /v2/[redacted]/tags",
	} {
		const start = "2026-01-02T10:00:00+0000 "
		files := map[string]string{"/journal": start + line + "\n", "/etc/login": present}
		expect := func(want string) {
			got := read(t.Context(), nodeWith(t, files), Request{Sources: []string{Containerd}, Tail: 5})
			if len(got.Parts) != 1 || string(got.Parts[0].Text) != start+want+"\n" {
				t.Errorf("got %+v for %q; want %q", got, line, want)
			}
		}
		expect(line)
		files[protocol.MarkerFile], files[protocol.SecretsRecord] = "A heading\n/etc/login\n", base64.StdEncoding.EncodeToString([]byte(broken))+"\n"
		expect(want)
	}
}
