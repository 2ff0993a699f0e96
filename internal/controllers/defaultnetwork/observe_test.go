// SPDX-License-Identifier: Apache-2.0

package defaultnetwork

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/slipway-project/slipway/deploy/network"
)

func TestExistingManifestGetsNoMounts(t *testing.T) {
	const released = "f0eaf796836d7a9ec6704fd165a22368f8534ecddef04da7b55dab3ae11e0c07"
	first := manifestFor("edited")
	if fmt.Sprintf("%x", sha256.Sum256([]byte(first))) != released || manifestFor(first) != first {
		t.Errorf("the manifest of earlier versions has changed:\n%s", first)
	}
	if second := network.WithoutStartupProbe(); manifestFor(second) != second || second == network.Manifest() {
		t.Error("an existing ConfigMap gets a probe")
	}
	if third := network.WithoutReach(); manifestFor(third) != third || third == network.Manifest() {
		t.Error("an existing ConfigMap gets a role")
	}
	if manifestFor(network.Manifest()) != network.Manifest() {
		t.Error("a new ConfigMap loses its mounts")
	}
}
