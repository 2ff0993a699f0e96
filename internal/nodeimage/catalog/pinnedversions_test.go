// SPDX-License-Identifier: Apache-2.0

package catalog

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPinnedVersions(t *testing.T) {
	known, err := Versions("")
	if err != nil || len(known) == 0 {
		t.Fatalf("%v, %v", known, err)
	}
	if diff := cmp.Diff(known, PinnedVersions()); diff != "" {
		t.Error(diff)
	}
	archive := "-- v1.9/go.mod --\n\tk8s.io/kubernetes v1.9.4\n-- v1.36/go.mod --\nrequire (\n\tk8s.io/kubernetes v1.36.10\n\tk8s.io/kubectl v0.0.0\n)\n"
	if diff := cmp.Diff([]string{"v1.36.10", "v1.9.4"}, embeddedVersions([]byte(archive))); diff != "" {
		t.Error(diff)
	}
}
