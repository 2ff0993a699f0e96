// SPDX-License-Identifier: Apache-2.0

// Package protocol has the paths and the JSON messages that the controllers share with the agent. Both are always of one version.
package protocol

const (
	// Name begins the file name of the agent. Under such a name, slipway is the agent too.
	Name = "slipway-host"
	// Program is the agent that the controllers have sent last. The release of a Host removes it, like the folders below.
	Program = "/opt/slipway-host/agent/" + Name
	// UpdateFolder has the files of the present attempt to update a machine.
	UpdateFolder = "/var/lib/slipway/host/update/new"
	UpdateUnit   = "slipway-update.service"
	// Ahead is the ID of the attempt that only holds programs for the next one.
	Ahead = "ahead"
	// UnitFile and UnitLink exist during an update.
	UnitFile = "/etc/systemd/system/" + UpdateUnit
	UnitLink = "/etc/systemd/system/multi-user.target.wants/" + UpdateUnit
	// RestoreFolder has the markers of restores, and the data for a new machine.
	RestoreFolder = "/var/lib/slipway/host/restore"
)

// Facts are the answer to "update begin".
type Facts struct {
	State string
	// Endpoint is that of the local API server.
	Endpoint string
	// Kubelet is the configuration of kubelets.
	Kubelet string
	// KubeletIsOwn is true if that is the node's own, with its patches, because the API has not answered.
	KubeletIsOwn bool
	// Staged is true if the attempt has taken over the programs of Ahead.
	Staged bool
	// QuickProbes is true if the static Pods have the patches of cloudconfig.WithQuickStaticPods.
	QuickProbes bool
}

// Work is the input of "update finish". The node stores it, and a later version of the agent may read it there.
type Work struct {
	NodeName string
	// Previous is the version of Kubernetes before the update.
	Previous string
	// Programs is true if the provider has staged programs and images.
	Programs bool
	// Staged is true if these are from Ahead, so that containerd has their layers.
	Staged bool
	// Components are the static Pods of kubeadm, in the order of their start.
	Components []string
	// Certificates is the folder of kubeadm's certificates, if they are to be renewed.
	Certificates string
	// Names is true if the certificate of the API server in that folder gets the names in Kubeadm. A renewal alone keeps the old ones.
	Names bool
	// Minor is true if a control plane gets another minor version.
	Minor bool
	// Kubeadm is kubeadm's configuration. Files is the part of a bootstrap that writes files, for sh.
	Kubeadm, Files string
	// Owned are all files of the user. The update changes Written and Removed.
	Owned, Written, Removed []string
	// Kernel has the files of Written that the agent writes itself.
	Kernel Kernel `json:",omitempty"`
	// Secrets are the contents of the new files from Secrets, and SecretPaths the paths of the old ones. No message may quote them.
	Secrets     [][]byte `json:",omitempty"`
	SecretPaths []string `json:",omitempty"`
}

// Progress is the answer to "update progress".
type Progress struct {
	State, Detail string
	// Staged is true if Ahead is complete.
	Staged bool
	// Forward and Backward are the failures of the update and of its rollback: a problem, and then lines of a log, which may have secrets.
	Forward, Backward string
}

// Etcd is the answer to "restore inspect".
type Etcd struct {
	HasData bool
	// Neither Running nor Stopped is true if containerd does not answer.
	Running, Stopped      bool
	FencedBy, InstalledBy int64
	Name, PeerURLs        string
}

// The modes of "restore upload" and "restore install".
const (
	// Fenced replaces the data of a fenced machine, and keeps its database. Undo keeps that of the last restore instead.
	Fenced = "fenced"
	Undo   = "undo"
	// New leaves the data for the bootstrap.
	New = "new"
)
