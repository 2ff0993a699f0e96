// SPDX-License-Identifier: Apache-2.0

package restoration

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/restore"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ManualSteps returns the user's part of a restore on machines that Slipway cannot reach, as lines.
func ManualSteps(tree clustertree.Tree, proposal restore.Proposal) []string {
	name, namespace, dataDir := tree.Cluster.Name, operations.NamespaceFlag(tree.Cluster.Namespace), ""
	if tree.ControlPlane != nil {
		dataDir, _, _ = unstructured.NestedString(tree.ControlPlane.Object, "spec", "kubeadmConfigSpec", "clusterConfiguration", "etcd", "local", "dataDir")
	}
	fetch := shell.Command("     slipway snapshot verify %s%s --from %s --key KEY --output-file etcd.db",
		name, namespace, cmp.Or(proposal.SnapshotName(), "SNAPSHOT"))
	start := shell.Command("     slipway snapshot restore %s%s --from %s --manual", name, namespace, proposal.SnapshotName())
	data := []string{"2. Decrypt and check the snapshot:", fetch}
	if proposal.Snapshot == nil {
		start = shell.Command("     slipway recover cluster %s%s --manual", name, namespace)
		data = []string{
			"2. Copy " + cmp.Or(dataDir, restore.DefaultDataDir) + "/member/snap/db from each of them. Keep the copy with the highest revision as etcd.db:",
			"     etcdutl snapshot status etcd.db --write-out table", "   If none has survived, decrypt a snapshot:", fetch,
		}
	}
	if len(proposal.Lost) > 0 {
		start += shell.Command(" --fenced %s", strings.Join(proposal.Lost, ","))
	}
	old := slices.DeleteFunc(tree.ControlPlaneMachines(), func(m clusterv1.Machine) bool { return !slices.Contains(proposal.Lost, m.Name) })
	return slices.Concat([]string{
		"Run these steps as root on the machines. They need etcdutl 3.6 or newer.",
		"1. Stop the control plane on each of these machines, and switch off the ones that you cannot reach: " + describe(old),
		"     systemctl stop kubelet; mv /etc/kubernetes/manifests /etc/kubernetes/fenced; pkill -KILL -f '^(kube-apiserver|etcd) '",
	}, data, []string{
		"3. Let Slipway delete these machines with their disks, and create a new one, whose bootstrap waits for the data:", start,
		"4. Copy etcd.db to the new machine, and run there, with its own ADDRESS:",
		"     peer=https://ADDRESS:2380 name=$(hostname) now=$(date +%s) revision=$(etcdutl snapshot status etcd.db | cut -d , -f 2)",
		"     etcdutl snapshot restore etcd.db --skip-hash-check --data-dir " + restore.Folder + "/data --name $name --initial-cluster $name=$peer \\",
		"       --initial-advertise-peer-urls $peer --initial-cluster-token restore-$now --bump-revision $((now * 1000000 - revision)) --mark-compacted &&",
		"       touch " + restore.Folder + "/installed",
		"   If etcd had an alarm, clear it with etcdctl alarm disarm as soon as etcd runs.",
		"5. When the API answers, restart the kubelet within an hour on: " + describe(tree.WorkerMachines()),
		"     systemctl restart kubelet",
	})
}

func describe(list []clusterv1.Machine) string {
	var all []string
	for _, machine := range list {
		text := machine.Name
		if at := slices.IndexFunc(machine.Status.Addresses, func(a clusterv1.MachineAddress) bool { return a.Type == clusterv1.MachineInternalIP }); at >= 0 {
			text += fmt.Sprintf(" (%s)", machine.Status.Addresses[at].Address)
		}
		all = append(all, text)
	}
	return cmp.Or(strings.Join(all, ", "), "none")
}
