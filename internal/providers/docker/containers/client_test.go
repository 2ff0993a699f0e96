// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"github.com/slipway-project/slipway/internal/system/containerengine"
	"strings"
	"testing"
)

func TestNewErrors(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("DOCKER_HOST", "unix://"+dir+"/none.sock")
	_, err := New(t.Context(), Options{ManagementID: "x"})
	var unavailable *EngineUnavailableError
	if !errors.As(err, &unavailable) || !unavailable.HostConfigured || !strings.Contains(err.Error(), dir+"/none.sock") || !strings.Contains(err.Error(), "DOCKER_HOST") {
		t.Errorf("error is %v", err)
	}
	t.Setenv("DOCKER_HOST", "")
	t.Setenv("XDG_RUNTIME_DIR", dir)
	hosts, given := containerengine.Addresses("")
	if given || len(hosts) != 4 || hosts[0] != "unix:///var/run/docker.sock" || hosts[2] != "unix://"+dir+"/podman/podman.sock" {
		t.Errorf("candidates are %q", hosts)
	}
	if _, err := New(t.Context(), Options{}); err == nil || !strings.Contains(err.Error(), "management cluster ID") {
		t.Errorf("without an id the error is %v", err)
	}
	t.Setenv(IsolatedVariable, "perhaps")
	if _, err := IsolatedFromEnvironment(); err == nil || !strings.Contains(err.Error(), IsolatedVariable) {
		t.Errorf("error is %v", err)
	}
}
