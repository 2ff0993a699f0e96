// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"testing"
)

func TestCheckKubernetesVersion(t *testing.T) {
	for _, c := range []struct {
		wrote, now string
		refused    bool
	}{{"", "v1.37.1", false}, {"v1.37.1", "v1.37.0", false}, {"v1.36.3", "v1.37.1", false}, {"v1.37.1", "v1.36.3", true}, {"v1.37.1", "unknown", false}} {
		if err := CheckKubernetesVersion(c.wrote, c.now); (err != nil) != c.refused {
			t.Errorf("%s then %s: %v", c.wrote, c.now, err)
		}
	}
}
