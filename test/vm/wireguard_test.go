// SPDX-License-Identifier: Apache-2.0

package vm_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/vm"
)

// TestWireGuard runs the tests of the encrypted Pod network on the kernel's module, which the machines of other tests may lack.
func TestWireGuard(t *testing.T) {
	if os.Getenv(versionVariable) == "" {
		t.Skip("runs an emulated machine: run make e2e-long SHARD=vm-wireguard")
	}
	tests := filepath.Join(t.TempDir(), "network.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-c", "-o", tests, ".")
	build.Dir, build.Env = "../../internal/podnetwork", append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("compile the agent's tests: %v\n%s", err, output)
	}
	machine := vm.Start(t, vm.Options{Packages: []string{"nftables"}, Files: map[string]string{"network.test": tests}})
	output := machine.Run("uname -r && SLIPWAY_TEST_NETNS=1 ./network.test -test.v -test.run '^TestNetnsEncryption$'")
	if !strings.Contains(output, "WireGuard in the kernel: true") || !strings.Contains(output, "--- PASS: TestNetnsEncryption") {
		t.Error("the test has not run on the kernel's module")
	}
}
