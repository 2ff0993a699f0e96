// SPDX-License-Identifier: Apache-2.0

package protocol

// The paths of the built-in classes that have a meaning on the node (docs/adr/0129-settings-on-the-node.md).
const (
	SysctlFile         = "/etc/sysctl.d/zz-slipway-cluster.conf"
	ModulesFile        = "/etc/modules-load.d/slipway-cluster.conf"
	PatchesFolder      = "/etc/kubernetes/slipway-patches"
	ControlPlaneFolder = "/etc/kubernetes/control-plane"
	// MarkerFile comes with the files from variables. After its first line, it lists the paths of the files from Secrets.
	MarkerFile = "/etc/kubernetes/slipway-cluster-files"
)

// KernelRecord has the state of the kernel from before KernelFiles took effect.
const KernelRecord = "/var/lib/slipway/host/kernel.json"

// SecretsRecord has the contents that updates have given to files from Secrets or taken from them, one in each line, in base64. Journals
// can quote a file long after a rollback or a change.
const SecretsRecord = "/var/lib/slipway/host/secret-files"

// KernelFiles are the only files whose content the agent applies to the kernel.
var KernelFiles = []string{ModulesFile, SysctlFile}

// Kernel has the texts of KernelFiles by their paths.
type Kernel map[string]string
