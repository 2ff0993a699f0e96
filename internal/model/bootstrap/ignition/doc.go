// SPDX-License-Identifier: Apache-2.0

// Package ignition reads and writes the formats of Ignition: Container Linux Configs, and the specifications 2.3 and 3.3.
// Any value in them may be secret, so its messages have positions and causes only.
package ignition

// Names on the machine. They are the same as in Cluster API, because users' commands and drop-ins rely on them.
const (
	// KubeadmUnit runs KubeadmScript while KubeadmConfig exists.
	KubeadmUnit   = "kubeadm.service"
	KubeadmScript = "/etc/kubeadm.sh"
	KubeadmConfig = "/etc/kubeadm.yml"
	// UsedKubeadmConfig is the place of KubeadmConfig after kubeadm has succeeded.
	UsedKubeadmConfig = "/tmp/kubeadm.yml"
	TimeUnit          = "ntpd.service"
	UnitFolder        = "/etc/systemd/system"
	// RootFilesystem is the name that specification 2.3 gives to the file system at /.
	RootFilesystem = "root"
)
