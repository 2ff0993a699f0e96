// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ManualSteps returns the user's part of a restore on machines that Slipway cannot reach, as lines. It leaves out the steps before one that has begun.
func ManualSteps(tree clustertree.Tree, proposal restore.Proposal, begun bool) []string {
	lines := []string{"These steps need root on the machines, and etcdutl 3.6 or newer from https://github.com/etcd-io/etcd/releases."}
	if !begun {
		lines = append(lines, preparation(tree, proposal)...)
	}
	return append(lines,
		"4. While that command waits, copy etcd.db and etcdutl to the new machine, whose ADDRESS it shows. Run there:",
		"     peer=https://ADDRESS:2380 name=$(hostname) now=$(date +%s) revision=$(etcdutl snapshot status etcd.db | cut -d , -f 2)",
		"     etcdutl snapshot restore etcd.db --skip-hash-check --data-dir "+restore.Folder+"/data --name $name --initial-cluster $name=$peer \\",
		"       --initial-advertise-peer-urls $peer --initial-cluster-token restore-$now --bump-revision $((now * 1000000 - revision)) --mark-compacted &&",
		"       touch "+restore.Folder+"/installed",
		"   If etcd had an alarm, clear it as soon as etcd runs; etcdctl is in the same release as etcdutl:",
		"     pki=/etc/kubernetes/pki/etcd; etcdctl alarm disarm --cacert $pki/ca.crt --cert $pki/healthcheck-client.crt --key $pki/healthcheck-client.key",
		"5. When the API answers, restart the kubelet within an hour on: "+describe(tree.WorkerMachines()),
		"     systemctl restart kubelet",
		"6. Delete the copies of etcd.db, which contain all Secrets.")
}

// preparation checks a snapshot before anything stops. The database of a member can be copied only afterwards.
func preparation(tree clustertree.Tree, proposal restore.Proposal) []string {
	name, namespace, dataDir, fenced := tree.Cluster.Name, operations.NamespaceFlag(tree.Cluster.Namespace), "", ""
	if tree.ControlPlane != nil {
		dataDir, _, _ = unstructured.NestedString(tree.ControlPlane.Object, "spec", "kubeadmConfigSpec", "clusterConfiguration", "etcd", "local", "dataDir")
	}
	if len(proposal.Lost) > 0 {
		fenced = shell.Command(" --fenced %s", strings.Join(proposal.Lost, ","))
	}
	if restore.InProgress(tree.Cluster) {
		fenced += " --again"
	}
	const (
		stop    = "     systemctl stop kubelet; mv /etc/kubernetes/manifests /etc/kubernetes/fenced; pkill -KILL -f '^(kube-apiserver|etcd) '"
		replace = "3. On your own machine, make Slipway delete these machines with their disks, and create a new one that waits for the data:"
	)
	fence := "Run this on each old control plane, and switch off the ones that you cannot reach: " + describe(tree.ControlPlaneMachines())
	snapshot := cmp.Or(proposal.SnapshotName(), "SNAPSHOT")
	fetch := shell.Command("     slipway snapshot verify %s%s --from %s --key KEYFILE --output-file etcd.db", name, namespace, snapshot)
	if proposal.Snapshot != nil {
		return []string{
			"1. On your own machine, decrypt and check the snapshot:", fetch, "2. " + fence, stop,
			replace, shell.Command("     slipway snapshot restore %s%s --from %s --manual", name, namespace, snapshot) + fenced,
		}
	}
	return []string{
		"1. " + fence, stop,
		"2. Copy " + cmp.Or(dataDir, restore.DefaultDataDir) + "/member/snap/db from each to your own machine. Keep the one with the highest revision as etcd.db:",
		"     etcdutl snapshot status etcd.db --write-out table", "   If none has survived, decrypt a snapshot:", fetch,
		replace, shell.Command("     slipway recover cluster %s%s --manual", name, namespace) + fenced,
	}
}

func describe(list []clusterv1.Machine) string {
	var all []string
	for i := range list {
		all = append(all, restore.WithAddress(&list[i]))
	}
	return cmp.Or(strings.Join(all, ", "), "none")
}
