// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"slices"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// NamesDiffer reports whether two configurations have different names for the certificate of the API server.
func NamesDiffer(a, b bootstrapv1.KubeadmConfigSpec) bool {
	names := func(spec bootstrapv1.KubeadmConfigSpec) []string {
		return slices.Sorted(slices.Values(spec.ClusterConfiguration.APIServer.CertSANs))
	}
	return !slices.Equal(names(a), names(b))
}

// OnlyNamesDiffer reports whether those names are the only difference.
func OnlyNamesDiffer(a, b bootstrapv1.KubeadmConfigSpec) bool {
	renamed := a
	renamed.ClusterConfiguration.APIServer.CertSANs = b.ClusterConfiguration.APIServer.CertSANs
	return NamesDiffer(a, b) && SameEffect(renamed, b)
}
