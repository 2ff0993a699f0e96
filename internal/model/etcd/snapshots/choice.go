// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// Choose returns the snapshot with a name from a list, newest first; for an empty name the newest one of this Cluster.
//
// Other tools move and restore a Cluster without its UID, so a snapshot with its authorities counts if none has the UID.
func Choose(list []Info, name string, cluster metav1.Object, identity Identity) (Info, error) {
	isOwn := func(info Info) bool { return info.ClusterUID == lifecycle.FirstUID(cluster) }
	at := slices.IndexFunc(list, func(info Info) bool { return info.Name == name || name == "" && isOwn(info) })
	if at < 0 && name == "" {
		at = slices.IndexFunc(list, func(info Info) bool { return info.Identity.otherAuthority(identity) == "" })
	}
	switch {
	case at < 0 && name == "":
		return Info{}, errors.New("the store has no snapshot of the Cluster")
	case at < 0:
		return Info{}, fmt.Errorf("the store has no snapshot %.100q; see slipway snapshot list %s", name, cluster.GetName())
	}
	info := list[at]
	if purpose := info.Identity.otherAuthority(identity); purpose != "" && !isOwn(info) {
		return Info{}, fmt.Errorf("snapshot %s is of another Cluster named %s (UID %.36s), and needs that Cluster's CAs, which Secret %s lacks; "+
			"bring that Cluster back from a backup of the management cluster first: see \"A deleted cluster\" in docs/guides/recovery.md",
			info.Name, cluster.GetName(), info.ClusterUID, credentials.SecretName(cluster.GetName(), purpose))
	}
	return info, nil
}
