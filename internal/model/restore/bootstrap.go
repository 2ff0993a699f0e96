// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Folder has the files of restores on a machine. The release of a Host removes it.
const Folder = "/var/lib/slipway/host/restore"

// DefaultDataDir is kubeadm's data directory for etcd.
const DefaultDataDir = "/var/lib/etcd"

// InitSpec returns the configuration of a machine that runs kubeadm init on restored data.
//
// The data moves into place after the user's commands, which may mount a disk there. Without it kubeadm must not run: the kubelets would
// find an empty cluster, and stop all Pods.
func InitSpec(spec bootstrapv1.KubeadmConfigSpec) bootstrapv1.KubeadmConfigSpec {
	spec = *spec.DeepCopy()
	dataDir := cmp.Or(spec.ClusterConfiguration.Etcd.Local.DataDir, DefaultDataDir)
	spec.PreKubeadmCommands = append(spec.PreKubeadmCommands, fmt.Sprintf(
		"until [ -e %[1]s/installed ]; do sleep 1; done; mkdir -p -m 0700 %[2]s && mv -T %[1]s/data/member %[2]s/member || exit 1",
		Folder, shell.Quote(dataDir)))
	ignored := &spec.InitConfiguration.NodeRegistration.IgnorePreflightErrors
	if !slices.Contains(*ignored, "all") {
		*ignored = append(*ignored, "DirAvailable-"+strings.ReplaceAll(dataDir, "/", "-"))
	}
	// The data has the add-ons, with the user's changes.
	spec.InitConfiguration.SkipPhases = append(spec.InitConfiguration.SkipPhases, "addon")
	return spec
}
