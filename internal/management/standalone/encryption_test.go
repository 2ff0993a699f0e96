// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"
)

func TestMissingEncryptionKeyIsNotReplaced(t *testing.T) {
	home := newHome(t)
	if err := os.MkdirAll(home.path("etcd", "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := ensureEncryption(home); err == nil || !strings.Contains(err.Error(), "backup") {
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
	home := newHome(t)
	if err := os.WriteFile(home.encryptionPath(), []byte(older), 0o600); err != nil {
		t.Fatal(err)
	}
	if made, err := ensureEncryption(home); err != nil || made {
		t.Fatal(made, err)
	}
	var got, want map[string]any
	want = map[string]any{}
	if err := yaml.Unmarshal([]byte(older), &want); err != nil {
		t.Fatal(err)
	}
	box := want["resources"].([]any)[1].(map[string]any)
	box["resources"] = []any{"secrets"}
	for _, resource := range encryptedResources[1:] {
		box["resources"] = append(box["resources"].([]any), resource)
	}
	box["providers"] = append(box["providers"].([]any), map[string]any{"identity": map[string]any{}})
	written, err := os.ReadFile(home.encryptionPath())
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(written, &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if _, err := ensureEncryption(home); err != nil {
		t.Fatal(err)
	}
	if again, err := os.ReadFile(home.encryptionPath()); err != nil || string(again) != string(written) {
		t.Errorf("unchanged configuration was written again: %s %v", again, err)
	}
	for _, broken := range []string{"kind: EncryptionConfiguration # secretbox:\n", "resources: [\n"} {
		if err := os.WriteFile(home.encryptionPath(), []byte(broken), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ensureEncryption(home); err == nil || !strings.Contains(err.Error(), "backup") {
			t.Errorf("%q: %v", broken, err)
		}
	}
}
