// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
)

// DeletionHooks returns the sorted annotations with the given prefix that delay the deletion of a Machine. Slipway's own
// controllers remove their annotations when they are done.
func DeletionHooks(machine metav1.Object, prefix string) (own, others []string) {
	for key := range machine.GetAnnotations() {
		rest, found := strings.CutPrefix(key, prefix)
		switch {
		case !found || (rest != "" && rest[0] != '/'):
		case key == controlplanev1.PreTerminateHookCleanupAnnotation || strings.HasPrefix(rest, "/slipway"):
			own = append(own, key)
		default:
			others = append(others, key)
		}
	}
	slices.Sort(own)
	slices.Sort(others)
	return own, others
}

// DeletionHooksMessage explains why a deletion with these hooks is blocked.
func DeletionHooksMessage(own, others []string) string {
	switch {
	case len(others) > 0:
		return "waiting for others to remove their annotations: " + strings.Join(others, ", ")
	case slices.Contains(own, controlplanev1.PreTerminateHookCleanupAnnotation):
		return "the control plane keeps the host until its etcd member is removed"
	default:
		return "waiting for Slipway to finish its work and to remove its annotations: " + strings.Join(own, ", ")
	}
}
