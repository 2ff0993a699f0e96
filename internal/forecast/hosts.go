// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The simulated provider for hosts is finite, unlike other simulated infrastructure: machines get the real Hosts.

var hostClusterKind = hostsv1.GroupVersion.WithKind(hostsv1.HostClusterKind)

func refersTo(reference clusterv1.ContractVersionedObjectReference, kind schema.GroupVersionKind) bool {
	return reference.Kind == kind.Kind && reference.APIGroup == kind.Group
}

func (s *Simulator) block(object *contract.Object, reason, message string) {
	name := displayName(object.GetKind(), client.ObjectKeyFromObject(object))
	s.blocked = append(s.blocked, PendingObject{Object: name, Outcome: string(plan.Blocked), Reason: reason, Message: message})
}

// hostsIn returns the Hosts of a namespace, after it has completed their clean-ups.
func (s *Simulator) hostsIn(namespace string) []hostsv1.Host {
	var list []hostsv1.Host
	for _, host := range apistore.TypedObjects[hostsv1.Host](s.Store, hosts.HostKind) {
		if host.Namespace != namespace {
			continue
		}
		if claim := host.Spec.Claim; claim != nil && claim.Phase == hostsv1.ClaimReleasing {
			host = s.cleanHost(host)
		}
		list = append(list, *host)
	}
	return list
}

// cleanHost frees a Host. One that does not answer goes to quarantine.
func (s *Simulator) cleanHost(host *hostsv1.Host) *hostsv1.Host {
	if conditions.HasStatus(host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse) {
		return s.setClaim(host, &hostsv1.HostClaim{ID: host.Spec.Claim.ID, Phase: hostsv1.ClaimQuarantined}, hostsv1.HostQuarantined)
	}
	return s.setClaim(host, nil, hostsv1.HostAvailable)
}

func (s *Simulator) setClaim(host *hostsv1.Host, claim *hostsv1.HostClaim, state hostsv1.HostState) *hostsv1.Host {
	object := s.Store.MustModify(s.Store.Find(hosts.HostKind.GroupKind(), client.ObjectKeyFromObject(host)), "", func(content map[string]any) {
		unstructured.RemoveNestedField(content, "spec", "claim")
		if claim != nil {
			_ = unstructured.SetNestedField(content, toJSONValue(claim), "spec", "claim")
		}
	})
	object = s.Store.MustModify(object, statusSubresource, func(content map[string]any) {
		_ = unstructured.SetNestedField(content, string(state), "status", "state")
	})
	return s.Store.Typed(object).(*hostsv1.Host)
}

// hostOf returns the Host that a HostMachine has claimed; nil if there is none.
func (s *Simulator) hostOf(object *contract.Object) *hostsv1.Host {
	machine := s.Store.Typed(object.Unstructured).(*hostsv1.HostMachine)
	if machine.Spec.Claim == nil {
		return nil
	}
	existing := s.Store.Find(hosts.HostKind.GroupKind(), types.NamespacedName{Namespace: machine.Namespace, Name: machine.Spec.Claim.Host})
	if existing == nil {
		return nil
	}
	if host := s.Store.Typed(existing).(*hostsv1.Host); hosts.Holds(machine, host) {
		return host
	}
	return nil
}

// machineAddress is the real one on a Host, because it may be the cluster's endpoint.
func (s *Simulator) machineAddress(machine *clusterv1.Machine, object *contract.Object) string {
	if refersTo(machine.Spec.InfrastructureRef, hosts.MachineKind) {
		if host := s.hostOf(object); host != nil && host.Status.System.NodeAddress != "" {
			return hosts.NodeAddress(host.Status.System).Addr().String()
		}
	}
	return exampleAddress(machine.Namespace, machine.Name)
}

func (s *Simulator) returnHost(object *contract.Object) {
	if host := s.hostOf(object); host != nil && host.Spec.Claim.Phase != hostsv1.ClaimQuarantined {
		s.cleanHost(host)
	}
}

// claimHost returns the Host of a HostMachine. Without one it claims a Host for the next round, or blocks the machine.
func (s *Simulator) claimHost(cluster *clusterv1.Cluster, machine *clusterv1.Machine, object *contract.Object) *hostsv1.Host {
	if host := s.hostOf(object); host != nil || machine.DeletionTimestamp != nil || !ptr.Deref(cluster.Status.Initialization.InfrastructureProvisioned, false) {
		return host
	}
	own, all := s.Store.Typed(object.Unstructured).(*hostsv1.HostMachine), s.hostsIn(cluster.Namespace)
	need := s.needOf(cluster, machine, own).Among(all)
	id := hosts.NewClaimID(own, s.now)
	host := need.Choose(s.unreserved(cluster, all), s.controlPlaneDomains(cluster, all), id)
	if host == nil {
		s.block(object, hostsv1.NoHostFitsReason, need.Explain(all))
		return nil
	}
	s.setClaim(host, need.Claim(host, id, own.Name), hostsv1.HostClaimed)
	s.Store.MustModify(object.Unstructured, "", func(content map[string]any) {
		_ = unstructured.SetNestedField(content, toJSONValue(hostsv1.MachineClaim{Host: host.Name, ID: id}), "spec", "claim")
		// Without it, the object would be gone before its Host is returned.
		_ = unstructured.SetNestedStringSlice(content, []string{hostsv1.MachineFinalizer}, "metadata", "finalizers")
	})
	return nil
}

// unreserved returns the Hosts without the endpoints of other clusters.
func (s *Simulator) unreserved(cluster *clusterv1.Cluster, all []hostsv1.Host) []hostsv1.Host {
	var others []hostsv1.HostCluster
	for _, other := range apistore.TypedObjects[hostsv1.HostCluster](s.Store, hostClusterKind) {
		if other.Name != cluster.Spec.InfrastructureRef.Name {
			others = append(others, *other)
		}
	}
	return hosts.Unreserved(all, others)
}

func (s *Simulator) needOf(cluster *clusterv1.Cluster, machine *clusterv1.Machine, own *hostsv1.HostMachine) hosts.Need {
	infrastructure := hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointLoadBalancer}
	if found := s.providerObject(cluster.Spec.InfrastructureRef, cluster.Namespace); found != nil && refersTo(cluster.Spec.InfrastructureRef, hostClusterKind) {
		infrastructure = s.Store.Typed(found.Unstructured).(*hostsv1.HostCluster).Spec
	}
	need := hosts.NeedOf(cluster, infrastructure, own.Spec.HostMachineSettings, machines.IsControlPlane(machine), machine.Spec.FailureDomain)
	if config := s.providerObject(machine.Spec.Bootstrap.ConfigRef, machine.Namespace); config != nil {
		need.Files = route.Change{To: route.Target{Bootstrap: route.PartOf(config)}}.BringsFiles()
	}
	return need
}

// allowRepair answers an owner that wants to replace a failed Machine. Only a free Host changes a refusal of the real provider.
func (s *Simulator) allowRepair(cluster *clusterv1.Cluster, machine *clusterv1.Machine, object *contract.Object) {
	if _, waits := repair.Waits(machine); !waits || !repair.Asked(machine) || machines.Deleting(machine) {
		return
	}
	need, all, host := s.needOf(cluster, machine, s.Store.Typed(object.Unstructured).(*hostsv1.HostMachine)), s.hostsIn(cluster.Namespace), s.hostOf(object)
	isOff := host != nil && conditions.HasStatus(host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse)
	wasRefused := conditions.HasStatus(machine.Status.Conditions, repair.Condition, metav1.ConditionFalse)
	if need.Spare(s.unreserved(cluster, all), nil) == nil && (isOff || wasRefused) {
		s.block(object, repair.NoSpareReason, need.Among(all).Explain(all))
		return
	}
	list := slices.DeleteFunc(slices.Clone(machine.Status.Conditions), func(c metav1.Condition) bool { return c.Type == repair.Condition })
	list = append(list, conditions.Update(nil, machine.Generation, s.now, conditions.True(repair.Condition, repair.Condition, ""))...)
	s.Store.MustModify(s.Store.Find(kindOf(s.Store, machine).GroupKind(), client.ObjectKeyFromObject(machine)), statusSubresource, func(content map[string]any) {
		_ = unstructured.SetNestedField(content, toJSONValue(list), "status", "conditions")
	})
}

// controlPlaneDomains counts the control planes of a cluster by failure domain.
func (s *Simulator) controlPlaneDomains(cluster *clusterv1.Cluster, all []hostsv1.Host) map[string]int {
	peers := map[string]int{}
	for i := range all {
		claim := all[i].Spec.Claim
		if claim == nil || claim.Cluster != cluster.Name {
			continue
		}
		if holder := s.Store.Find(hosts.MachineKind.GroupKind(), types.NamespacedName{Namespace: cluster.Namespace, Name: claim.Machine}); holder != nil {
			if _, controlPlane := holder.GetLabels()[clusterv1.MachineControlPlaneLabel]; controlPlane {
				peers[all[i].Spec.FailureDomain]++
			}
		}
	}
	return peers
}

// acceptEndpoint completes the endpoint of a HostCluster, and returns the object; nil if it is blocked.
func (s *Simulator) acceptEndpoint(cluster *clusterv1.Cluster, object *contract.Object) *unstructured.Unstructured {
	var earlier []hostsv1.HostCluster
	for _, other := range apistore.TypedObjects[hostsv1.HostCluster](s.Store, hostClusterKind) {
		if ptr.Deref(other.Status.Initialization.Provisioned, false) {
			earlier = append(earlier, *other)
		}
	}
	spec := s.Store.Typed(object.Unstructured).(*hostsv1.HostCluster).Spec
	endpoint, problem := hosts.ChooseEndpoint(cluster, spec, s.hostsIn(cluster.Namespace), earlier)
	if problem != "" {
		s.block(object, hostsv1.InvalidEndpointReason, problem)
		return nil
	}
	return s.Store.MustModify(object.Unstructured, "", func(content map[string]any) {
		_ = unstructured.SetNestedField(content, toJSONValue(endpoint), "spec", "controlPlaneEndpoint")
	})
}
