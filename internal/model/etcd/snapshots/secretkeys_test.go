// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"crypto/rand"
	"strings"
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
)

func TestSnapshotsNeedTheClusterKey(t *testing.T) {
	var spec bootstrapv1.KubeadmConfigSpec
	identity := func(entry []byte, _ error) Identity {
		got, _ := NewIdentity("demo", spec, func(name string) (map[string][]byte, error) {
			return map[string]map[string][]byte{"demo-sa": {hardening.Entry: entry}}[name], nil
		})
		return got
	}
	plain, one, other := identity(nil, nil), identity(hardening.NewEntry(spec, rand.Reader)), identity(hardening.NewEntry(spec, rand.Reader))
	if got := one.mismatch(one) + plain.mismatch(one); got != "" {
		t.Errorf("a readable snapshot %s", got)
	}
	for _, present := range []Identity{plain, other} {
		if got := one.mismatch(present); !strings.Contains(got, "secretbox/slipway/") {
			t.Errorf("with the keys %v: %q", present.SecretKeys, got)
		}
	}
}
