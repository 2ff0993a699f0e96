// SPDX-License-Identifier: Apache-2.0

package parts

// AddonsProgram is the binary of all add-ons.
const AddonsProgram = "slipway-addons"

// HostAgentProgram is the binary of the agent of hosts.
const HostAgentProgram = "slipway-host"

const (
	// ImageStoreProgram writes containerd's image store during the build. It is not part of node
	// images.
	ImageStoreProgram = "imagestore"
	// NetworkProgram is the binary of the pod network's agent.
	NetworkProgram = "slipway-network"
)

// Programs that every node has.
var (
	ContainerdPrograms = []string{"containerd", "containerd-shim-runc-v2", "ctr"}
	EtcdTools          = []string{"etcdctl", "etcdutl"}
)

// NetworkPlugins are the CNI plugins in /opt/cni/bin.
var NetworkPlugins = networkPluginsProgram().Files()
