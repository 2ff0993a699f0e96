// SPDX-License-Identifier: Apache-2.0

package servers

import (
	"context"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/test/programs"
)

// starting allows one start at a time. Starts need the processors, so together they would end no earlier, and come near their timeouts.
var starting sync.Mutex

// StartManagement starts a management cluster with these objects and without controllers, and stops it with the test.
func StartManagement(t testing.TB, objects ...client.Object) *standalone.ManagementCluster {
	t.Helper()
	return StartManagementFrom(t, programs.BinariesWithoutFsync(t), objects...)
}

// StartManagementFrom is StartManagement with another folder of binaries.
func StartManagementFrom(t testing.TB, binaries string, objects ...client.Object) *standalone.ManagementCluster {
	t.Helper()
	starting.Lock()
	defer starting.Unlock()
	running, err := standalone.Start(t.Context(), standalone.Options{Home: filepath.Join(t.TempDir(), "home"), BinariesDir: binaries, Objects: objects})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := running.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return running
}

// CRDs returns Slipway's CRDs of these kinds, or all of them. The API server needs longer for all CRDs than for its start.
func CRDs(t testing.TB, kinds ...string) []client.Object {
	t.Helper()
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	var objects []client.Object
	for _, definition := range definitions {
		if len(kinds) == 0 || slices.Contains(kinds, definition.Spec.Names.Kind) {
			objects = append(objects, definition)
		}
	}
	if len(objects) < len(kinds) {
		t.Fatalf("only %d of the kinds %v have a CRD", len(objects), kinds)
	}
	return objects
}
