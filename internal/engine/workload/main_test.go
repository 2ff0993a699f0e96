// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"os"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// realServer has no garbage collector, and its Nodes and Pods no namespace of a test. So each test uses names of its own.
var realServer = servers.Shared[servers.Bare]{Start: func(t testing.TB) *servers.Bare { return servers.StartBare(t) }}

func TestMain(m *testing.M) { os.Exit(realServer.Run(m, 4)) }

// directClient returns a client that does not depend on the connections under test.
func directClient(t *testing.T, server *servers.Bare) client.Client {
	t.Helper()
	c, err := client.New(server.Config(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// createUntilCleanup removes the object with the test, so that a repeated test can use its name.
func createUntilCleanup(t *testing.T, c client.Client, object client.Object) {
	t.Helper()
	eventually.NoError(t, "create "+object.GetName(), func() error { return c.Create(t.Context(), object) })
	t.Cleanup(func() { _ = c.Delete(context.Background(), object, client.GracePeriodSeconds(0)) }) // a full etcd refuses it
}
