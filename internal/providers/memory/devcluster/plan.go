// SPDX-License-Identifier: Apache-2.0

package devcluster

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
	"github.com/slipway-project/slipway/internal/providers/memory/operations"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

const (
	name = "devcluster"

	// defaultPort is the port of all endpoints, which have different addresses. It is below the
	// ephemeral ports, and unusual for API servers.
	defaultPort = 20443

	// releaseRecheck replaces events of DevMachines, which are ignored until the Cluster is deleted.
	releaseRecheck = 500 * time.Millisecond
)

var (
	kind        = infrav1.GroupVersion.WithKind(infrav1.DevClusterKind)
	clusterKind = clusterv1.GroupVersion.WithKind("Cluster")
)

// Plan returns the plan for a DevCluster.
func Plan(s Snapshot) plan.Plan[infrav1.DevClusterStatus] {
	decision := decide(s)
	return plan.New(decision, status(s, decision.Outcome))
}

func decide(s Snapshot) plan.Decision {
	if mustRelease(s) {
		return planRelease(s)
	}
	if paused, why := lifecycle.Paused(s.Cluster, s.DevCluster); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.DevCluster.DeletionTimestamp != nil {
		return planDeletion(s)
	}
	if s.Cluster == nil {
		return plan.Wait("WaitingForCluster", "no Cluster refers to this DevCluster; create one whose spec.infrastructureRef names it")
	}
	endpoint, problem := desiredEndpoint(s)
	if problem != "" {
		return plan.Block("InvalidEndpoint", problem)
	}
	var actions []plan.Action
	if !slices.Contains(s.DevCluster.Finalizers, infrav1.DevClusterFinalizer) || s.DevCluster.Spec.ControlPlaneEndpoint != asAPIEndpoint(endpoint) {
		intent := plan.IntentFor(kind, s.DevCluster)
		intent.SetFinalizers([]string{infrav1.DevClusterFinalizer})
		intent.Object["spec"] = map[string]any{"controlPlaneEndpoint": map[string]any{"host": endpoint.Addr().String(), "port": int64(endpoint.Port())}}
		actions = append(actions, plan.Apply{Object: intent, Reason: "reserve the endpoint until the DevCluster is deleted"})
	}
	if s.Endpoint != (clusters.Endpoint{Open: true, UID: lifecycle.FirstUID(s.DevCluster), Address: endpoint.Addr(), Port: int32(endpoint.Port())}) {
		actions = append(actions, plan.Operate{System: operations.System, Operation: openOperation(s, endpoint), Reason: "the endpoint is not open", NoEvent: true})
	}
	if len(actions) > 0 {
		return plan.Act("OpeningEndpoint", "", actions...)
	}
	return plan.Converge(clusterv1.ProvisionedReason)
}

func asAPIEndpoint(endpoint netip.AddrPort) infrav1.APIEndpoint {
	return infrav1.APIEndpoint{Host: endpoint.Addr().String(), Port: int32(endpoint.Port())}
}

// desiredEndpoint returns the endpoint of the DevCluster, or else an address in the spec of the Cluster,
// or else an unused address. problem explains why the user's endpoint is impossible.
func desiredEndpoint(s Snapshot) (endpoint netip.AddrPort, problem string) {
	network, requested := fixed.Network(s.Cluster), s.Cluster.Spec.ControlPlaneEndpoint
	port := cmp.Or(network.APIServerPort, int32(defaultPort))
	current, field := s.DevCluster.Spec.ControlPlaneEndpoint, "spec.controlPlaneEndpoint.host"
	if address, err := netip.ParseAddr(requested.Host); err == nil && current == (infrav1.APIEndpoint{}) {
		current = infrav1.APIEndpoint{Host: address.String(), Port: requested.Port}
		field = field + " of Cluster " + s.Cluster.Name
	}
	inUse := s.LastFailure != nil && s.LastFailure.Reason == operations.EndpointTakenReason
	// Clients may know a provisioned endpoint, so it stays even if another program uses it.
	movable := requested.IsZero() && !ptr.Deref(s.DevCluster.Status.Initialization.Provisioned, false) && s.Proposed.IsValid()
	if current.Host == "" || inUse && movable {
		if inUse && network.APIServerPort == 0 {
			port = max(port, current.Port+1) // the other program may listen on all addresses
		}
		return netip.AddrPortFrom(s.Proposed, uint16(port)), ""
	}
	address, err := netip.ParseAddr(current.Host)
	if err != nil || !address.IsLoopback() {
		return netip.AddrPort{}, fmt.Sprintf("%s %q is not a loopback address, which clusters in memory require; remove the field or use an address such as 127.0.0.1", field, current.Host)
	}
	return netip.AddrPortFrom(address, uint16(cmp.Or(current.Port, port))), ""
}

// openOperation returns the operation that opens the cluster with its earlier machines.
func openOperation(s Snapshot, endpoint netip.AddrPort) operations.OpenCluster {
	network := fixed.Network(s.Cluster)
	operation := operations.OpenCluster{On: plan.RefTo(kind, s.DevCluster), Cluster: clusters.Cluster{
		Key: clusterKey(s), Owner: s.DevCluster.Name, UID: lifecycle.FirstUID(s.DevCluster),
		Address: endpoint.Addr(), Port: int32(endpoint.Port()), DNSDomain: cmp.Or(network.ServiceDomain, "cluster.local"),
	}}
	if len(network.Pods.CIDRBlocks) > 0 {
		operation.Cluster.PodCIDR = network.Pods.CIDRBlocks[0]
	}
	if len(network.Services.CIDRBlocks) > 0 {
		operation.Cluster.ServiceCIDR = network.Services.CIDRBlocks[0]
	}
	for _, m := range s.Machines {
		if m.Machine == nil || hosts.BootstrapSecret(m.Machine, m.DevMachine) == "" || m.DevMachine.Spec.ProviderID == "" {
			continue
		}
		readySince := restoredReadySince(m)
		if !readySince[clusters.Node].IsZero() {
			operation.Machines = append(operation.Machines, operations.Machine{
				Machine:         operations.NewMachine(m.DevMachine.Name, lifecycle.FirstUID(m.DevMachine), m.Machine.Spec.Version),
				BootstrapSecret: hosts.BootstrapSecret(m.Machine, m.DevMachine), ReadySince: readySince,
				InPool: m.DevMachine.Annotations[hosts.BootstrapSecretAnnotation] != "",
			})
		}
	}
	return operation
}

// restoredReadySince returns the start times of components from the machine's conditions. A machine
// with a provider ID but no conditions has lost its status in a move or a restore. It counts as ready,
// because its bootstrap token may have expired, so it could not join again.
func restoredReadySince(m Machine) map[clusters.Component]time.Time {
	readySince := map[clusters.Component]time.Time{}
	for _, component := range operations.ComponentsOf(machines.IsControlPlane(m.Machine)) {
		if operations.LostComponents(m.DevMachine) {
			readySince[component] = lifecycle.Created(m.DevMachine).Time
			continue
		}
		ready := conditions.Find(m.DevMachine.Status.Conditions, operations.ComponentConditions[component])
		if ready != nil && ready.Status == metav1.ConditionTrue {
			readySince[component] = ready.LastTransitionTime.Time
		}
	}
	return readySince
}

// clusterKey returns the key of the owner, even if that was deleted.
func clusterKey(s Snapshot) types.NamespacedName {
	if s.Cluster == nil {
		for _, owner := range s.DevCluster.OwnerReferences {
			if owner.Kind == clusterKind.Kind {
				return types.NamespacedName{Namespace: s.DevCluster.Namespace, Name: owner.Name}
			}
		}
		return types.NamespacedName{}
	}
	return types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}
}

func planDeletion(s Snapshot) plan.Decision {
	if remaining := len(s.Machines); remaining > 0 {
		return plan.Wait(clusterv1.DeletingReason, fmt.Sprintf("waiting for the deletion of %s", plan.Pluralize(remaining, "DevMachine", "DevMachines")))
	}
	decision := lifecycle.Finish(kind, s.DevCluster, infrav1.DevClusterFinalizer, "the endpoint is closed")
	if decision.Outcome.Kind == plan.Acting && isOpen(s) {
		decision.Actions = slices.Insert(decision.Actions, 0, closeCluster(s, "the DevCluster is being deleted"))
	}
	return decision
}

func isOpen(s Snapshot) bool {
	return s.Endpoint.Open && s.Endpoint.UID == lifecycle.FirstUID(s.DevCluster)
}

// mustRelease reports whether this process has an address that the target of a move needs.
func mustRelease(s Snapshot) bool { return lifecycle.Moving(s.Cluster) && isOpen(s) }

// planRelease closes the cluster after its DevMachines have reported the pause. Their conditions then show all started components,
// and the cluster is restored from them.
func planRelease(s Snapshot) plan.Decision {
	for _, m := range s.Machines {
		if !conditions.HasStatus(m.DevMachine.Status.Conditions, clusterv1.PausedCondition, metav1.ConditionTrue) {
			return plan.Wait("ReleasingEndpoint", fmt.Sprintf("waiting for DevMachine %s to report the pause", m.DevMachine.Name)).RecheckAt(s.Now.Add(releaseRecheck))
		}
	}
	return plan.Act("ReleasingEndpoint", "", closeCluster(s, "the Cluster moves to another management cluster"))
}

func closeCluster(s Snapshot, reason string) plan.Action {
	operation := operations.CloseCluster{On: plan.RefTo(kind, s.DevCluster), Cluster: clusterKey(s), UID: lifecycle.FirstUID(s.DevCluster)}
	return plan.Operate{System: operations.System, Reason: reason, Operation: operation}
}
