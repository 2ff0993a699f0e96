// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"slices"
	"testing"
)

// Packages contain the programs without pinned releases.
func TestPackagedParts(t *testing.T) {
	parts, err := packagedParts("..", "arm64")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, p := range parts {
		names = append(names, p.Name)
	}
	for _, name := range []string{"pause", "imagestore", "network", "addons", "host", "coredns", "crictl", "restic"} {
		if !slices.Contains(names, name) {
			t.Errorf("packages lack %s: %q", name, names)
		}
	}
}
