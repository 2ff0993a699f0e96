// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// versionedSide has no objects.
type versionedSide struct {
	client.Client
	old bool
}

func (s versionedSide) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	if s.old && list.GetObjectKind().GroupVersionKind().Group == windows.PolicyKind.Group {
		return &meta.NoKindMatchError{}
	}
	return nil
}

func TestCareOfHostsNeedsACurrentTarget(t *testing.T) {
	for source, inCare := range map[string]bool{
		`Cluster a {metadata: {annotations: {slipway.dev/reboot: '{"id":"a","ended":"2026-01-01T00:00:00Z"}'}}}`: false,
		`Cluster a {metadata: {annotations: {slipway.dev/reboot: '{"id":"a"}'}}}`:                                true,
		"Cluster a\nMachine m <Cluster/a {metadata: {annotations: {slipway.dev/host-care: '{}'}}}":               true,
		"Host free {metadata: {annotations: {slipway.dev/maintenance: 'true'}}}":                                 true,
	} {
		for _, old := range []bool{false, true} {
			target, err := load(t.Context(), versionedSide{old: old}, []Kind{{GroupVersionKind: windows.PolicyKind}}, "")
			if err != nil {
				t.Fatal(err)
			}
			m := &mover{source: graphOf(t, source), target: target}
			if err := m.checkEffects(t.Context(), m.source.units[0]); (err != nil) != (old && inCare) {
				t.Errorf("%s, to an old target %t: got %v", source, old, err)
			}
		}
	}
}
