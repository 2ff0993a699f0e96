// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"testing"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestDeletionHooks(t *testing.T) {
	const prefix = clusterv1.PreTerminateDeleteHookAnnotationPrefix
	for name, test := range map[string]struct {
		annotations []string
		want        string
	}{
		"others":        {[]string{prefix + "/b", prefix, prefix + "/slipway-docker"}, "waiting for others to remove their annotations: " + prefix + ", " + prefix + "/b"},
		"control plane": {[]string{controlplanev1.PreTerminateHookCleanupAnnotation, prefix + "/slipway-docker"}, "the control plane keeps the host until its etcd member is removed"},
		"provider":      {[]string{prefix + "/slipway-docker"}, "waiting for Slipway to finish its work and to remove its annotations: " + prefix + "/slipway-docker"},
		"none":          {[]string{prefix + "s/b", clusterv1.PreDrainDeleteHookAnnotationPrefix}, ""},
	} {
		machine := &clusterv1.Machine{}
		machine.Annotations = map[string]string{}
		for _, key := range test.annotations {
			machine.Annotations[key] = ""
		}
		got := ""
		if own, others := DeletionHooks(machine, prefix); len(own)+len(others) > 0 {
			got = DeletionHooksMessage(own, others)
		}
		if got != test.want {
			t.Errorf("%s: message %q, want %q", name, got, test.want)
		}
	}
}
