// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/test/plantest"
)

const nodeAddressesRecord = "loadBalancer.nodeAddresses=true ClusterSettings/rented\n"

func TestPlans(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, Status]{Plan: Plan, Now: func(s Snapshot) time.Time { return s.Now }})
}

func TestNodeAddressesReplaceMetalLB(t *testing.T) {
	s := twoNodes()
	delete(s.Cluster.Annotations, addons.AddressesAnnotation)
	s.Cluster.Annotations[keys.AppliedAnnotation] = nodeAddressesRecord
	text, _ := json.Marshal(carryOut(s))
	if written := string(text); strings.Contains(written, "metallb") || !strings.Contains(written, network.EncryptionImage) {
		t.Errorf("the plan writes %s", written)
	}
	if written := carryOut(s); len(written) > 0 || addons.ReportOf(s.Cluster).Addons[addons.LoadBalancer].State != addons.Installed {
		t.Errorf("the second plan writes %v", written)
	}
	for _, w := range addons.Workloads {
		if addons.ReportOf(s.Cluster).Runs(w, addons.LoadBalancer) != (w.Name == addons.NodeBalancer) {
			t.Errorf("AddonsReady is wrong about %v", w)
		}
	}
}

func TestUpdateGivesTheBalancerNoRightToPods(t *testing.T) {
	s := twoNodes()
	delete(s.Cluster.Annotations, addons.AddressesAnnotation)
	s.Cluster.Annotations[keys.AppliedAnnotation] = nodeAddressesRecord
	rolesWithout := func(lost func(metav1.PartialObjectMetadata) bool) (count int) {
		s.Addons[addons.LoadBalancer] = Found{Objects: slices.DeleteFunc(s.Addons[addons.LoadBalancer].Objects, lost)}
		for _, object := range carryOut(s) {
			if object.GetName() == addons.HostPortsRole {
				count++
			}
		}
		return count
	}
	ofNewCluster := rolesWithout(func(metav1.PartialObjectMetadata) bool { return true })
	ofEarlierOne := rolesWithout(func(object metav1.PartialObjectMetadata) bool { return object.Name == addons.HostPortsRole })
	onRequest := rolesWithout(func(object metav1.PartialObjectMetadata) bool { return object.Kind == "Deployment" })
	if ofNewCluster != 2 || ofEarlierOne != 0 || onRequest != 2 {
		t.Errorf("a new cluster gets %d objects of the role, an earlier one %d, and %d after it has lost the Deployment", ofNewCluster, ofEarlierOne, onRequest)
	}
}

func TestReservedPorts(t *testing.T) {
	s := twoNodes()
	host := func(name, address string, port int32) (h hostsv1.Host) {
		h.Name, h.Spec.Address, h.Spec.Port = name, address, port
		return h
	}
	s.Hosts = []hostsv1.Host{host("a", "203.0.113.1", 2222), host("c", "203.0.113.2", 2201), host("d", "203.0.113.2", 2202), host("e", "e.example", 0)}
	s.Nodes[1].Spec.ProviderID, s.Cluster.Spec.ClusterNetwork.APIServerPort = "slipway://b/claim", 8443
	known := nodeHosts(*s, manifests.NodeConfig{Hosts: map[string]manifests.NodeHost{"b": {Address: "203.0.113.3", SSHPort: 2022}, "gone": {SSHPort: 2023}}})
	if got := fmt.Sprint(known); got != "map[a:{203.0.113.1 2222} b:{203.0.113.3 2022} c:{ 2201} d:{ 2202} e:{ 22}]" {
		t.Errorf("the hosts are %s", got)
	}
	reserved := reservedPorts(*s, NodeBalancing{APIPorts: []int32{9443}, NodePorts: [2]int32{40000, 41000}, TunnelPort: 9000}, known)
	want := map[string]bool{"TCP 80": false, "TCP 443": false, "TCP 2023": false, "TCP 30000": false, "UDP 22": false, "UDP 51820": false, "UDP 9000": true}
	want["UDP 8484"] = true // WireGuard, which a cluster can switch on later
	for _, port := range []int{22, 2222, 2022, 2202, 8443, 9443, 10256, 41000} {
		want[fmt.Sprint("TCP ", port)] = true
	}
	for _, ports := range protocol.InternalPorts {
		for port := ports.First; port <= ports.Last; port++ {
			want[fmt.Sprint(strings.ToUpper(ports.Protocol), " ", port)] = true
		}
	}
	for text, want := range want {
		kind, port, _ := strings.Cut(text, " ")
		if want != slices.ContainsFunc(reserved, func(r manifests.ReservedPorts) bool {
			return r.Protocol == kind && r.First <= parsePort(port) && parsePort(port) <= r.Last
		}) {
			t.Errorf("%s: want reserved=%t in %v", text, want, reserved)
		}
	}
}
