// SPDX-License-Identifier: Apache-2.0

package protocol

import "time"

// Parts is the answer to "heal inspect". Package healing describes the fields.
type Parts struct {
	Busy, Starting, FullDisk string
	Stopped, Missing         []string
	Kept                     string
	Expiry, AuthorityExpiry  time.Time
	Etcd                     EtcdMember
	Damage                   Damage
	NeedsBundle, TestsPods   bool
}

// EtcdMember is the state of a machine's own member.
type EtcdMember struct {
	Name, PeerURL, Damage, Obstacle string
	Parked                          bool
	Room                            int64

	Err           string
	ID, ClusterID uint64
	Size          int64
	Members       []EtcdPeer
	Corrupt       []uint64
	Hash          string
}

// EtcdPeer is an entry of the member list.
type EtcdPeer struct {
	ID       uint64
	Name     string
	PeerURLs []string
	Learner  bool
}
