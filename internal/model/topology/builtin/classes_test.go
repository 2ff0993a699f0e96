// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
)

// A name must mean the same class on all management clusters. For a change, add a version.
func TestReleasedClassesStay(t *testing.T) {
	text, err := json.Marshal(slices.Concat(Objects("a", HostsV1), Objects("a", ContainersV1), Objects("a", MemoryV1)))
	if got := fmt.Sprintf("%.8x", sha256.Sum256(text)); err != nil || got != "4c9b6df26b524888" {
		t.Errorf("the classes of v1 have the hash %s: %v", got, err)
	}
}
