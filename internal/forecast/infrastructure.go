// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// infrastructureManager is the field manager of the simulated infrastructure provider.
const infrastructureManager = "simulated-infrastructure"

const apiServerPort = 6443

// reconcileInfrastructure provisions the infrastructure of a Cluster, or completes its deletion.
func (s *Simulator) reconcileInfrastructure(cluster *clusterv1.Cluster) error {
	if !cluster.Spec.InfrastructureRef.IsDefined() {
		return nil
	}
	object := s.providerObject(cluster.Spec.InfrastructureRef, cluster.Namespace)
	switch {
	case object == nil:
		return nil
	case object.GetDeletionTimestamp() != nil:
		return s.removeFinalizers(object.Unstructured)
	case object.Provisioned() || isPaused(cluster, object) || !isOwnedBy(object, cluster.UID):
		return nil
	}
	existing := object.Unstructured
	if refersTo(cluster.Spec.InfrastructureRef, hostClusterKind) {
		existing = s.acceptEndpoint(cluster, object)
		if existing == nil {
			return nil
		}
	} else if host, _ := object.Endpoint(); host == "" {
		var err error
		existing, err = s.Store.Modify(existing, infrastructureManager, "", func(content map[string]any) {
			endpoint := clusterv1.APIEndpoint{Host: exampleAddress(cluster.Namespace, cluster.Name), Port: apiServerPort}
			if given := cluster.Spec.ControlPlaneEndpoint; given.IsValid() {
				endpoint = given // the load balancer gets the requested endpoint
			}
			_ = unstructured.SetNestedMap(content, map[string]any{"host": endpoint.Host, "port": int64(endpoint.Port)}, "spec", "controlPlaneEndpoint")
		})
		if err != nil {
			return err
		}
	}
	s.Store.MustModify(existing, statusSubresource, func(content map[string]any) {
		setProvisioned(content, object.Contract)
		domains, found, _ := unstructured.NestedSlice(content, "spec", "failureDomains")
		if found && object.Contract == contract.V1Beta2 {
			_ = unstructured.SetNestedSlice(content, domains, "status", "failureDomains")
		}
		s.setReady(content)
	})
	return nil
}

func isPaused(cluster *clusterv1.Cluster, object metav1.Object) bool {
	paused, _ := lifecycle.Paused(cluster, object)
	return paused
}

func isOwnedBy(object metav1.Object, uid types.UID) bool {
	for _, owner := range object.GetOwnerReferences() {
		if owner.UID == uid {
			return true
		}
	}
	return false
}

// setProvisioned sets the contract's status field for provisioned infrastructure.
func setProvisioned(content map[string]any, contractVersion string) {
	if contractVersion == contract.V1Beta1 {
		_ = unstructured.SetNestedField(content, true, "status", "ready")
		return
	}
	_ = unstructured.SetNestedField(content, true, "status", "initialization", "provisioned")
}

// setReady sets the Ready condition, which controllers copy.
func (s *Simulator) setReady(content map[string]any) {
	_ = unstructured.SetNestedSlice(content, []any{map[string]any{
		"type": clusterv1.ReadyCondition, "status": "True", "reason": clusterv1.ReadyReason, "message": "",
		"lastTransitionTime": s.timestamp(),
	}}, "status", "conditions")
}

func (s *Simulator) timestamp() string {
	return s.Store.Now().UTC().Format("2006-01-02T15:04:05Z")
}

// removeFinalizers completes the deletion of a provider's object.
func (s *Simulator) removeFinalizers(object *unstructured.Unstructured) error {
	_, err := s.Store.Modify(object, infrastructureManager, "", func(content map[string]any) {
		unstructured.RemoveNestedField(content, "metadata", "finalizers")
	})
	return err
}

// reconcileHost advances the host of a Machine by one step: it boots once there is bootstrap data, then
// joins the cluster. Deleting the provider's object stops it.
func (s *Simulator) reconcileHost(machine *clusterv1.Machine) error {
	object := s.providerObject(machine.Spec.InfrastructureRef, machine.Namespace)
	key := types.NamespacedName{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}
	cluster := s.findCluster(key)
	onHosts, architecture := refersTo(machine.Spec.InfrastructureRef, hosts.MachineKind), ""
	switch {
	case object == nil:
		return nil
	case object.GetDeletionTimestamp() != nil:
		if c := s.clusters[key]; c != nil {
			c.stopHost(object.ProviderID())
		}
		if onHosts {
			s.returnHost(object)
		}
		return s.removeFinalizers(object.Unstructured)
	case cluster == nil || isPaused(cluster, object) || !metav1.IsControlledBy(object, machine):
		return nil
	case object.Provisioned():
		s.allowRepair(cluster, machine, object)
		return s.joinHost(cluster, machine, object)
	case onHosts:
		claimed := s.claimHost(cluster, machine, object)
		if claimed == nil {
			return nil
		}
		architecture = claimed.Status.System.Architecture
	}
	if machine.Spec.Bootstrap.DataSecretName == nil {
		return nil
	}
	s.hosts = append(s.hosts, Host{Machine: client.ObjectKeyFromObject(machine), Version: machine.Spec.Version, Object: object.Unstructured,
		Architecture: architecture})
	existing := s.Store.MustModify(object.Unstructured, "", func(content map[string]any) {
		_ = unstructured.SetNestedField(content, "simulated:////"+machine.Name, "spec", "providerID")
	})
	s.Store.MustModify(existing, statusSubresource, func(content map[string]any) {
		setProvisioned(content, object.Contract)
		_ = unstructured.SetNestedSlice(content, []any{
			map[string]any{"type": "Hostname", "address": machine.Name},
			map[string]any{"type": "InternalIP", "address": s.machineAddress(machine, object)},
		}, "status", "addresses")
		if machine.Spec.FailureDomain != "" && object.Contract == contract.V1Beta2 {
			_ = unstructured.SetNestedField(content, machine.Spec.FailureDomain, "status", "failureDomain")
		}
		s.setReady(content)
	})
	return nil
}

// joinHost runs kubeadm. The first control-plane host initializes the cluster, the others join
// afterwards.
func (s *Simulator) joinHost(cluster *clusterv1.Cluster, machine *clusterv1.Machine, object *contract.Object) error {
	c, err := s.workloadClusterOf(cluster)
	if err != nil {
		return err
	}
	if !c.initialized && !machines.IsControlPlane(machine) || c.hosts[object.ProviderID()] == nil && !s.reachableAt(c, cluster) {
		return nil
	}
	if !c.initialized {
		c.endpoint = cluster.Spec.ControlPlaneEndpoint
	}
	return c.join(host{
		name: machine.Name, providerID: object.ProviderID(), version: machine.Spec.Version,
		controlPlane: machines.IsControlPlane(machine), address: exampleAddress(machine.Namespace, machine.Name),
	}, machine.Status.NodeRef.Name)
}

// exampleAddress derives an IP address for a name from the ranges reserved for documentation (RFC
// 5737).
func exampleAddress(namespace, name string) string {
	sum := 0
	for _, letter := range namespace + "/" + name {
		sum = (sum*31 + int(letter)) % (254 * 3)
	}
	return fmt.Sprintf("%s.%d", []string{"192.0.2", "198.51.100", "203.0.113"}[sum/254], sum%254+1)
}

func (s *Simulator) findCluster(key types.NamespacedName) *clusterv1.Cluster {
	existing := s.Store.Find(clusterv1.GroupVersion.WithKind("Cluster").GroupKind(), key)
	if existing == nil {
		return nil
	}
	cluster, _ := s.Store.Typed(existing).(*clusterv1.Cluster)
	return cluster
}
