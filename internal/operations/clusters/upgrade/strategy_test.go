// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"fmt"
	"testing"

	"github.com/slipway-project/slipway/internal/model/inplace"
)

func TestWorkersGetOnlyTheirStrategyAhead(t *testing.T) {
	edit := Edit{From: "v1", To: "v2", OldTemplate: "a", NewTemplate: "b", Strategy: inplace.Only, setsStrategy: true, versionPath: []string{"version"}}
	edits := Plan{ControlPlane: edit, Workers: []Edit{edit, {Strategy: inplace.Replace, setsStrategy: true}, {Strategy: inplace.Only}}}.strategiesOfWorkers()
	if len(edits) != 1 || fmt.Sprint(edits[0].Patch()) != "map[metadata:map[annotations:map[slipway.dev/update-strategy:InPlaceOnly]] version:v1]" {
		t.Errorf("got %+v", edits)
	}
}
