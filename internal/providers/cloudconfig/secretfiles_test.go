// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestOutputQuotesNoFileFromASecret(t *testing.T) {
	root := t.TempDir()
	if err := os.MkdirAll(filepath.Dir(root+protocol.MarkerFile), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		protocol.MarkerFile: "A heading\n/etc/login\n/etc/missing\n", "/etc/login": "# /etc/login\nhorse-battery\n", "/etc/plain": "harmless",
	} {
		if err := os.WriteFile(root+name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	command := exec.Command("/bin/sh", "-c", SecretFilesScript)
	command.Env = append(os.Environ(), "SLIPWAY_ROOT="+root)
	printed, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	state, err := parseState("unit=failed\nstarted=1\nexit=1\n" + string(printed) + "output:\n/etc/login: cannot parse `horse-b...`, which is harmless\n")
	if want := "/etc/login: cannot parse `[redacted]...`, which is harmless"; err != nil || state.Output != want {
		t.Errorf("got %q, %v; want %q", state.Output, err, want)
	}
}
