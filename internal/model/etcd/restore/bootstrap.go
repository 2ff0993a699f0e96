// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/bootstrap/ignition"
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
	// The data has the objects of these phases, with the user's changes.
	spec.InitConfiguration.SkipPhases = append(spec.InitConfiguration.SkipPhases, "upload-config", "bootstrap-token", "addon", "show-join-command")
	follow := followRestoredData
	if spec.Format == bootstrapv1.Ignition {
		follow = strings.NewReplacer("/run/kubeadm/kubeadm.yaml", ignition.UsedKubeadmConfig, "/run/kubeadm/", "/run/cluster-api/").Replace(follow)
	}
	spec.PostKubeadmCommands = slices.Insert(spec.PostKubeadmCommands, 0, follow)
	return spec
}

// followRestoredData gives the kubelet the cluster's configuration, as a join does. It is a script because the machines of other providers
// have no agent. Its failures do not fail the machine, which has the only API server.
//
// A kubelet does not start with the state of another policy for processors or memory. cluster-info is written only if its authorities
// differ: with a snapshot from a rotation, new nodes would trust the old one again.
const followRestoredData = `[ -e ` + bootstrap.SentinelPath + ` ] || exit 1
(
  umask 077
  admin=/etc/kubernetes/admin.conf config=/run/kubeadm/kubeadm.yaml merged=/run/kubeadm/restored.yaml
  entry() {
    for _ in 1 2 3 4 5 6; do
      kubectl --kubeconfig=$admin --cache-dir=/run/kubeadm/cache --request-timeout=10s -n "$1" get configmap "$2" -o "jsonpath={.data.$3}" && return
      sleep 5
    done
    return 1
  }
  entry kube-public cluster-info kubeconfig | grep -qxF "$(grep certificate-authority-data: $admin)" ||
    kubeadm init phase bootstrap-token --config $config --skip-token-print || echo "cluster-info keeps the authorities of the snapshot"
  { sed 's/^---/\x00---/' $config | grep -azv 'kind:.*KubeletConfiguration' | tr -d '\000'; printf '\n---\n'; } >$merged &&
    entry kube-system kubelet-config kubelet >>$merged && systemctl stop kubelet &&
    rm -f /var/lib/kubelet/cpu_manager_state /var/lib/kubelet/memory_manager_state &&
    kubeadm init phase kubelet-start --config $merged || echo "the kubelet keeps kubeadm's defaults"
  systemctl start kubelet || true
)`
