// SPDX-License-Identifier: Apache-2.0

package machineimage

import (
	"fmt"
	"slices"
	"testing"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func TestImagesInUse(t *testing.T) {
	var stored [][]byte
	for name, spec := range map[string]string{"plain": `{}`, "own": `{"backend":{"docker":{"customImage":"a:1"}}}`, "memory": `{"backend":{"inMemory":{}}}`} {
		stored = append(stored,
			fmt.Appendf(nil, `{"kind":"Machine","spec":{"version":"v1.36.%d","infrastructureRef":{"kind":"DevMachine","name":%q}}}`, len(name), name),
			fmt.Appendf(nil, `{"apiVersion":%q,"kind":"DevMachine","metadata":{"name":%q},"spec":%s}`, infrav1.GroupVersion.String(), name, spec))
	}
	if _, images, err := InUse(stored); err != nil || !slices.Equal(images, []string{"a:1", containers.NodeImage("v1.36.5")}) {
		t.Errorf("got %v, %v", images, err)
	}
}
