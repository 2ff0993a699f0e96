// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
)

// An apply of the printed changes removes the fields that only the last one had.
func TestUpgradeKeepsStrategy(t *testing.T) {
	objects := upgradableCluster(t, func(*creation.Request) {})
	controlPlane := objectOfKind(t, objects, "KubeadmControlPlane")
	controlPlane.SetAnnotations(map[string]string{inplace.StrategyAnnotation: string(inplace.Only)})
	for value, want := range map[string]string{"": "InPlaceOnly", "never": "Replace", "if-possible": "InPlaceIfPossibleInPlaceIfPossible", "yes": ""} {
		flags, got := upgradeFlags{request: upgrade.Request{Version: "v1.37.1"}, inPlace: value}, ""
		var edits upgrade.Plan
		err := flags.validate(false)
		if err == nil {
			edits, err = planEditsOf(t, flags.request, objects)
		}
		for _, object := range edits.Objects() {
			got += object.GetAnnotations()[inplace.StrategyAnnotation]
		}
		if got != want || (err != nil) != (want == "") {
			t.Errorf("--in-place=%s: got %q (%v), want %q", value, got, err, want)
		}
	}
	if _, _, err := rollout.Restart(controlPlane, nil, time.Now()); !strings.Contains(fmt.Sprint(err), "allows only updates in place") {
		t.Errorf("a restart: got %v", err)
	}
}
