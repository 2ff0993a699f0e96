// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// LeaveAdvice is the remedy for DependsOnDefaults.
const LeaveAdvice = `add the settings of "Leave Slipway" in docs/concepts/safe-defaults.md to the control plane, and wait for its rollout`

// DependsOnDefaults reports whether new API servers of a control plane would fail under controllers that do not add the defaults.
// The audit log counts too: until their first rollout, kubeadm-config names a policy that they do not write.
func DependsOnDefaults(controlPlane map[string]any) bool {
	mode := ReportedMode(controlPlane)
	if mode == Off {
		return false
	}
	var spec bootstrapv1.KubeadmConfigSpec
	fields, _, _ := unstructured.NestedMap(controlPlane, "spec", "kubeadmConfigSpec")
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &spec) // an unreadable spec has none of the settings
	return getsAuditLog(spec.ClusterConfiguration) || mode == WithKey && !namesKey(spec)
}

// namesKey is false for the user's own EncryptionConfiguration, which gets the cluster's key only at rendering.
func namesKey(spec bootstrapv1.KubeadmConfigSpec) bool {
	return slices.ContainsFunc(spec.Files, func(file bootstrapv1.File) bool {
		from := file.ContentFrom.Secret
		return from.Key == Entry && strings.HasSuffix(from.Name, SecretName("")) &&
			slices.ContainsFunc(spec.ClusterConfiguration.APIServer.ExtraArgs, func(flag bootstrapv1.Arg) bool {
				return flag.Name == encryptionFlag && flag.Value != nil && *flag.Value == file.Path
			})
	})
}
