// SPDX-License-Identifier: Apache-2.0

// Package needs describes the things outside its objects that a cluster needs from the process of the controllers. A move collects them, and
// the target's controllers try them.
package needs

// Override ends a refusal that the user may overrule.
const Override = "to move it regardless, add --accept-changes"

// Needs leaves out the things that are known to fail before the move.
type Needs struct {
	// Policy is the EtcdSnapshotPolicy, whose store is a Folder or at the URL of a BucketServer.
	Policy       string `json:"policy,omitempty"`
	Folder       string `json:"folder,omitempty"`
	BucketServer string `json:"bucketServer,omitempty"`
	// HasSnapshots is true if the store has snapshots of the cluster.
	HasSnapshots bool `json:"hasSnapshots,omitempty"`
	// Volumes is the store of the backups of its volumes.
	Volumes Store `json:"volumes,omitzero"`
	// Bundles are for the successors of its machines on hosts.
	Bundles []Bundle `json:"bundles,omitempty"`
	// SSHServers have the HOST:PORT of its hosts, or of their jump hosts.
	SSHServers []string `json:"sshServers,omitempty"`
}

// Store is a folder or a bucket. Policy has the kind and the name.
type Store struct {
	Policy       string `json:"policy"`
	Folder       string `json:"folder,omitempty"`
	BucketServer string `json:"bucketServer,omitempty"`
	// HasVolumes is true if it has backups of the cluster's volumes.
	HasVolumes bool `json:"hasVolumes,omitempty"`
}

// Snapshots returns the store of etcd's snapshots.
func (n *Needs) Snapshots() Store {
	return Store{"EtcdSnapshotPolicy " + n.Policy, n.Folder, n.BucketServer, false}
}

// Bundle names the programs for hosts.
type Bundle struct {
	Version      string `json:"version"`
	Architecture string `json:"architecture"`
}
