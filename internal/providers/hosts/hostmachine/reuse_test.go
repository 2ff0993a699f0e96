// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func placedWorker(address string) Snapshot {
	s := Snapshot{HostMachine: &hostsv1.HostMachine{}, Machine: &clusterv1.Machine{}, Cluster: &clusterv1.Cluster{}, Host: &hostsv1.Host{}}
	s.Cluster.Name, s.Cluster.Labels = "demo", map[string]string{hosts.NetworkLabel: hosts.DefaultNetwork}
	s.Cluster.Spec.ClusterNetwork.Pods.CIDRBlocks = []string{"10.244.0.0/16"}
	s.HostMachine.Finalizers = []string{hostsv1.MachineFinalizer}
	s.HostMachine.Spec.ProviderID, s.HostMachine.Spec.Claim = "slipway://h/c", &hostsv1.MachineClaim{Host: "h", ID: "c"}
	s.Host.Name, s.Host.Spec.Claim = "h", &hostsv1.HostClaim{ID: "c", Cluster: "demo", Phase: hostsv1.ClaimActive}
	s.Host.Status.System = hostsv1.HostSystem{Architecture: "amd64", NodeAddress: address}
	return s
}

func TestClusterTakesItsHostAgainInSpiteOfRoutes(t *testing.T) {
	s := placedWorker("10.0.0.5/24")
	for _, change := range planDeletion(s).Actions[0].(plan.Patch).Operations {
		if change.Path == "/metadata/annotations" {
			s.Host.Annotations = map[string]string{hosts.LastClusterAnnotation: change.Value.(map[string]any)[hosts.LastClusterAnnotation].(string)}
		}
	}
	s.Host.Spec.Claim, s.Host.Status.System.Routes = nil, []string{"10.244.0.0/16"}
	if got := need(s).Mismatch(s.Host); got != "" {
		t.Errorf("the successor refuses a Host %s", got)
	}
	if s.Cluster.CreationTimestamp = metav1.Now(); need(s).Mismatch(s.Host) == "" {
		t.Error("a later Cluster of that name takes the Host")
	}
}

func TestRepairKeepsAMachineInAnotherSubnet(t *testing.T) {
	s := placedWorker("10.0.1.5/24")
	s.Repair, s.Hosts = &Repair{Answers: true}, []hostsv1.Host{*s.Host, *placedWorker("10.0.0.5/24").Host, *placedWorker("10.0.0.6/24").Host}
	if notReusable(s) == "" {
		t.Error("the repair counts on a Host that the successor would refuse")
	}
}

func TestRepairKeepsAMachineWhoseHostRefusesTheFilesOfItsSuccessor(t *testing.T) {
	s := placedWorker("10.0.0.5/24")
	s.Repair, s.Hosts, s.SuccessorNeedsFiles = &Repair{Answers: true}, []hostsv1.Host{*s.Host}, true
	if answer := replaceable(s); answer.Status != metav1.ConditionFalse || !strings.Contains(answer.Message, "slipway host allow-files") {
		t.Errorf("without the permission: %v", answer)
	}
	if s.Host.Spec.AllowFiles = true; notReusable(s) != "" {
		t.Errorf("with the permission, its Host %s", notReusable(s))
	}
}

func TestMachineLeavesTheEndpointOfAnotherCluster(t *testing.T) {
	s := placedWorker("10.0.0.5/24")
	s.Host.Spec.Claim, s.Host.Status.State, s.Facts = nil, hostsv1.HostAvailable, &hosts.Facts{}
	s.Hosts, s.OtherClusters = []hostsv1.Host{*s.Host}, make([]hostsv1.HostCluster, 1)
	for address, reserved := range map[string]bool{"10.0.0.5": true, "10.0.0.6": false} {
		s.OtherClusters[0].Spec = hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost, ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: address}}
		if (len(choose(s).Actions) == 0) != reserved || strings.Contains(unusable(s), "endpoint of another") != reserved {
			t.Errorf("with the endpoint %s: %v, %q", address, choose(s).Outcome, unusable(s))
		}
	}
}
