// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"errors"
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/providers/access"
)

type refusingUpdater struct{ access.Updater }

var errRefused = errors.New("files are not allowed")

func (refusingUpdater) CheckFiles(context.Context) error { return errRefused }

// The operator has no clients, so the refusal has to come before any other work.
func TestPreparationAsksForThePermissionFirst(t *testing.T) {
	on := target{machine: &clusterv1.Machine{}, node: access.Node{Updater: refusingUpdater{}}}
	prepare := inplace.Prepare{New: bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{{Path: "/a"}, {Path: nodefiles.Marker}}}}
	if err := (Operator{}).prepare(t.Context(), on, prepare); !errors.Is(err, errRefused) {
		t.Errorf("got %v", err)
	}
}
