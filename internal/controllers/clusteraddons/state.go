// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// maxQueueTime ends the wait for a Node that may never come.
const maxQueueTime = 2 * time.Minute

const controlPlaneLabel = "node-role.kubernetes.io/control-plane"

// hold returns the decision for a Cluster whose workload cluster is left alone. Other controllers report if that lasts too long.
func hold(cluster *clusterv1.Cluster) *plan.Decision {
	switch paused, why := lifecycle.Paused(cluster, cluster); {
	case !addons.Managed(cluster):
		return new(plan.Converge(addons.NoneReason))
	case cluster.DeletionTimestamp != nil:
		return new(plan.Converge(clusterv1.DeletingReason))
	case paused:
		return new(plan.Wait(clusterv1.PausedReason, why))
	case restore.InProgress(cluster):
		return new(plan.Wait(clusterv1.RestoringEtcdReason, "the add-ons are checked after the restore").AsPlanned())
	case !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false):
		return new(plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason, "the API server of the workload cluster has not answered yet").AsPlanned())
	}
	return nil
}

// hasLostRecord is true after kubectl replace, if parts run that only the record selects. They would otherwise be removed before it returns.
func hasLostRecord(s Snapshot) bool {
	onNodeAddresses := slices.ContainsFunc(s.Addons[addons.LoadBalancer].Objects, func(object metav1.PartialObjectMetadata) bool {
		return object.Name == addons.NodeBalancer
	})
	return s.Cluster.Annotations[keys.AppliedAnnotation] == "" && (s.Addons[addons.Policies].Agents.Mode == addons.EncryptionRequired || onNodeAddresses)
}

// due returns the add-ons to work on.
func due(s Snapshot) (names []string) {
	report := addons.ReportOf(s.Cluster)
	begun := slices.ContainsFunc(addons.Optional, func(name string) bool { return cmp.Or(report.Addons[name].State, addons.Queued) != addons.Queued })
	for _, name := range addons.All {
		// A restore may bring back an add-on that the report has forgotten.
		if name == addons.Policies || begun || nodesHaveStarted(s) {
			names = append(names, name)
		}
	}
	return names
}

// nodesHaveStarted is false while the Pods of add-ons would take processor time from joining Nodes. Hosts share no processors, so there
// the first worker is enough.
func nodesHaveStarted(s Snapshot) bool {
	var count int32
	for _, node := range s.Nodes {
		ready := readiness(node)
		if ready.Status != corev1.ConditionTrue {
			continue
		}
		count++
		_, isControlPlane := node.Labels[controlPlaneLabel]
		isWorkerHost := !isControlPlane && strings.HasPrefix(node.Spec.ProviderID, hosts.ProviderIDPrefix)
		if isWorkerHost || count >= desiredNodes(s.Cluster) || s.Now.Sub(ready.LastTransitionTime.Time) > maxQueueTime {
			return true
		}
	}
	return false
}

func desiredNodes(cluster *clusterv1.Cluster) (count int32) {
	if controlPlane := cluster.Status.ControlPlane; controlPlane != nil {
		count += ptr.Deref(controlPlane.DesiredReplicas, 0)
	}
	if workers := cluster.Status.Workers; workers != nil {
		count += ptr.Deref(workers.DesiredReplicas, 0)
	}
	return count
}

func readiness(node corev1.Node) corev1.NodeCondition {
	for _, condition := range node.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition
		}
	}
	return corev1.NodeCondition{}
}

// oldestVersion changes when the last Node has been upgraded.
func oldestVersion(nodes []corev1.Node) (oldest string) {
	for _, node := range nodes {
		if version := node.Status.NodeInfo.KubeletVersion; oldest == "" || versions.IsOlder(version, oldest) {
			oldest = version
		}
	}
	return oldest
}

// announcers returns the host names of the Nodes in the subnet of the addresses; nil means all.
func announcers(s Snapshot) (names []string) {
	subnet, _ := netip.ParsePrefix(effective.Of(s.Cluster).Subnet.Value) // the zero value contains no address
	for _, node := range s.Nodes {
		if slices.ContainsFunc(node.Status.Addresses, func(a corev1.NodeAddress) bool {
			address, err := netip.ParseAddr(a.Address)
			return err == nil && subnet.Contains(address)
		}) {
			names = append(names, cmp.Or(node.Labels[corev1.LabelHostname], node.Name))
		}
	}
	if len(names) == len(s.Nodes) {
		return nil
	}
	return names
}

func runsPods(kind string) bool { return kind == "Deployment" || kind == "DaemonSet" }

func (f Found) runs() bool {
	return slices.ContainsFunc(f.Objects, func(object metav1.PartialObjectMetadata) bool { return runsPods(object.Kind) })
}
