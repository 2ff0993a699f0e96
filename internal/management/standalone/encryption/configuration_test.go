// SPDX-License-Identifier: Apache-2.0

package encryption

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/test/homes"
)

func TestMissingEncryptionKeyIsNotReplaced(t *testing.T) {
	home := homes.New(t)
	if err := os.MkdirAll(home.Path("etcd", "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Ensure(home); err == nil || !strings.Contains(err.Error(), "backup") {
		t.Errorf("missing key: %v", err)
	}
}

// The configuration of an older slipway keeps its keys and encrypts more resources.
func TestMissingResourcesAreEncrypted(t *testing.T) {
	const older = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources:
  - events
  providers:
  - identity: {}
- resources:
  - secrets
  providers:
  - secretbox:
      keys:
      - name: key-2
        secret: bmV3
      - name: key-1
        secret: b2xk
  - aescbc:
      keys: []
`
	home := homes.New(t)
	if err := os.WriteFile(home.EncryptionPath(), []byte(older), 0o600); err != nil {
		t.Fatal(err)
	}
	if made, err := Ensure(home); err != nil || made {
		t.Fatal(made, err)
	}
	var got, want map[string]any
	want = map[string]any{}
	if err := yaml.Unmarshal([]byte(older), &want); err != nil {
		t.Fatal(err)
	}
	box := want["resources"].([]any)[1].(map[string]any)
	box["resources"] = []any{"secrets"}
	for _, resource := range Resources[1:] {
		box["resources"] = append(box["resources"].([]any), resource)
	}
	box["providers"] = append(box["providers"].([]any), map[string]any{"identity": map[string]any{}})
	written, err := os.ReadFile(home.EncryptionPath())
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(written, &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if _, err := Ensure(home); err != nil {
		t.Fatal(err)
	}
	if again, err := os.ReadFile(home.EncryptionPath()); err != nil || string(again) != string(written) {
		t.Errorf("unchanged configuration was written again: %s %v", again, err)
	}
	for _, broken := range []string{"kind: EncryptionConfiguration # secretbox:\n", "resources: [\n"} {
		if err := os.WriteFile(home.EncryptionPath(), []byte(broken), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Ensure(home); err == nil || !strings.Contains(err.Error(), "backup") {
			t.Errorf("%q: %v", broken, err)
		}
	}
}

func TestFilesAreOnlyReadableByOwner(t *testing.T) {
	home := homes.New(t)
	if _, err := pki.Ensure(home, pki.CertificateSpecs(nil), time.Now(), true); err != nil {
		t.Fatal(err)
	}
	if made, err := Ensure(home); err != nil || !made {
		t.Fatal(made, err)
	}
	if made, err := Ensure(home); err != nil || made {
		t.Fatal(made, err)
	}
	if err := pki.WriteKubeconfig(home, "https://127.0.0.1:1"); err != nil {
		t.Fatal(err)
	}
	files := []string{home.KubeconfigPath(), home.EncryptionPath(), string(home), home.PKIPath()}
	for _, name := range allFiles {
		files = append(files, home.KeyPath(name))
	}
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", file, info.Mode())
		}
	}
}
