// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestDocumentedSettingsEndTheDependence(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/concepts/safe-defaults.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Leave Slipway")
	advice := strings.TrimPrefix(strings.Split(section, "```")[1], "yaml")
	for _, test := range []struct {
		mode    Mode
		without string
		want    bool
	}{
		{WithKey, "nothing", false}, {WithKey, "audit-log-path", true}, {WithKey, encryptionFlag, true}, {WithKey, "demo-sa", true},
		{WithoutKey, "demo-sa", false}, {WithoutKey, "audit-log-path", true}, {Off, "audit-log-path", false},
	} {
		var spec map[string]any
		if err := yaml.Unmarshal([]byte(strings.ReplaceAll(advice, test.without, "other")), &spec); err != nil {
			t.Fatal(err)
		}
		condition := map[string]any{"type": SafeDefaultsCondition, "status": "True", "reason": string(test.mode)}
		controlPlane := map[string]any{"spec": map[string]any{"kubeadmConfigSpec": spec}, "status": map[string]any{"conditions": []any{condition}}}
		if got := DependsOnDefaults(controlPlane); got != test.want {
			t.Errorf("mode %q, without %s: got %t", test.mode, test.without, got)
		}
	}
}
