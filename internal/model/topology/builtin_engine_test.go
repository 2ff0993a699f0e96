// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func TestOnlyControlPlanesMountTheEngine(t *testing.T) {
	const path = "spec.template.spec"
	objects := mustCompute(t, builtinInput(t, builtin.Containers, `engineSocket: "/run/a: b.sock", image: mine`, ""))
	want := `{"customImage":"mine","extraMounts":[{"containerPath":"/docker.sock","hostPath":"/run/a: b.sock"}]}`
	if got := textAt(objects.ControlPlaneMachines, path); got != want {
		t.Errorf("control planes: got %s", got)
	}
	if got := textAt(objects.Workers[0].Infrastructure, path); got != `{"customImage":"mine"}` {
		t.Errorf("workers: got %s", got)
	}
	if got := textAt(mustCompute(t, builtinInput(t, builtin.Containers, "", "")).ControlPlaneMachines, path); got != "{}" {
		t.Errorf("without the variable: got %s", got)
	}
	for _, value := range []string{"/", "/etc", "docker.sock", "/run/docker.sock/..", ""} {
		if _, err := compute(t, builtinInput(t, builtin.Containers, fmt.Sprintf("engineSocket: %q", value), "")); !strings.Contains(fmt.Sprint(err), "engineSocket") {
			t.Errorf("%q: got %v", value, err)
		}
	}
}
