// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

func TestBootstrapDataWithFilesNeedsThePermission(t *testing.T) {
	h := newHost(t)
	h.bootstrapData = render(t, bootstrap.JoinWorker, "v1.37.1", "files: [{path: "+nodefiles.Marker+", content: x}]")
	on, before := claimed("c.1"), h.tree()
	on.Host = "h1"
	h.refuses(StartBootstrap{On: on, Secret: "m1", Hostname: "h1"}, hostsv1.FilesNotAllowedReason, "slipway host allow-files h1")
	if after := h.tree(); after != before {
		t.Errorf("the host has changed:\n%s", after)
	}
}
