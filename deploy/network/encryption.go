// SPDX-License-Identifier: Apache-2.0

package network

import (
	_ "embed"
	"fmt"
	"strings"
)

const (
	// EncryptionImage is the series of the Pod network's agent that can encrypt, and serve load balancers on the nodes' addresses.
	EncryptionImage = "slipway.dev/network:v0.3"
	// EncryptionFlag precedes the agent's mode of encryption.
	EncryptionFlag = "--encryption="
	// KeysName is the name of the objects that let each agent publish its key.
	KeysName = "slipway-network-keys"
)

//go:embed encryption.yaml
var keysManifest string

// WithEncryption returns the objects named KeysName, and Manifest's objects with an agent in a mode of encryption.
// It gets the ranges of Pods and Services.
func WithEncryption(mode string, pods, services []string, policies bool) string {
	// Clusters that encrypt from the start get no other manifest, so this one has all mounts.
	base, args := strings.Replace(manifest, Image(), EncryptionImage, 1), ""
	mounts := [][2]string{{"state", "/var/lib/cni/slipway-network"}, {"wireguard-go", "/run/wireguard"}, {"run", "/run/slipway-network"}}
	if policies {
		base, args = policyNeeds.Replace(base), PoliciesFlag+", "
	}
	args += fmt.Sprintf("%s%s, %q", EncryptionFlag, mode, "--pod-ranges="+strings.Join(pods, ","))
	if len(services) > 0 {
		args += fmt.Sprintf(", %q", "--service-ranges="+strings.Join(services, ","))
	}
	base = strings.Replace(base, "\n        env:\n", "\n        args: ["+args+"]\n        env:\n", 1)
	for _, mount := range mounts {
		base = withMount(base, mount[0], mount[1], "")
	}
	return keysManifest + "---\n" + base
}
