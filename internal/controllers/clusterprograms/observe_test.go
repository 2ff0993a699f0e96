// SPDX-License-Identifier: Apache-2.0

package clusterprograms

import (
	"testing"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
)

func TestHeldPatchNeedsTheImageThatTheGroupWouldGet(t *testing.T) {
	group := &controlplanev1.KubeadmControlPlane{}
	group.Spec.Version = "v1.36.3"
	group.Status.UpToDateReplicas, group.Status.ReadyReplicas = new(int32(1)), new(int32(1))
	demands := groupDemands(group, []string{"v1.36.8"})
	if len(demands) != 1 || demands[0].version != "v1.36.8" {
		t.Fatalf("got %+v, want only the patch", demands)
	}
	// The default image is no substitute for one of the user, so it must not be built.
	for present, want := range map[string]string{"": "", "slipway/node:v1.36.3": "slipway/node:v1.36.8", "example.com/node:v1.36.3": "example.com/node:v1.36.8"} {
		if got := demands[0].image(present); got != want {
			t.Errorf("%q becomes %q, want %q", present, got, want)
		}
	}
}
