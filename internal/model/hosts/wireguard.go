// SPDX-License-Identifier: Apache-2.0

package hosts

import hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"

const (
	wireGuardModule = "wireguard"
	// withoutWireGuard follows the name of a Host.
	withoutWireGuard = "without the kernel module wireguard, which network.encrypt needs (see slipway host check)"
)

// IsAboutWireGuard selects the warning of a Host whose kernel cannot encrypt the Pod network.
func IsAboutWireGuard(finding hostsv1.Finding) bool {
	return finding.Message == cannotLoad(wireGuardModule)
}
