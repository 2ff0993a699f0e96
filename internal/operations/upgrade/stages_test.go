// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"strings"
	"testing"
)

func TestUpgradePath(t *testing.T) {
	known := []string{"v1.37.3", "v1.36.8", "v1.36.10", "v1.35.12"}
	for _, test := range []struct{ from, to, want string }{
		{"v1.36.3", "v1.37.1", "v1.37.1"},
		{"v1.36.3", "v1.36.8", "v1.36.8"},
		{"v1.35.4", "v1.37.1", "v1.36.10 v1.37.1"},
		{"v1.34.0", "v1.37.1", "v1.35.12 v1.36.10 v1.37.1"},
		{"v1.33.0", "v1.37.1", "v1.37.1"}, // v1.34 is not known
		{"v1.37.1", "v1.35.0", "v1.35.0"},
		{"v1.35.0", "v2.0.0", "v2.0.0"},
		{"", "v1.37.1", "v1.37.1"},
	} {
		if got := strings.Join(upgradePath(test.from, test.to, known), " "); got != test.want {
			t.Errorf("from %q to %s: %s, want %s", test.from, test.to, got, test.want)
		}
	}
}
