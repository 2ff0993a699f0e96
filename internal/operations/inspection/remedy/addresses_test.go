// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func treeWithControlPlaneOnAHost() clustertree.Tree {
	object := func(kind string, spec map[string]any) *contract.Object {
		return &contract.Object{Unstructured: &unstructured.Unstructured{Object: map[string]any{"kind": kind, "spec": spec}}}
	}
	machine := clusterv1.Machine{}
	machine.Name, machine.Labels, machine.Status.NodeRef.Name = "m", map[string]string{clusterv1.MachineControlPlaneLabel: ""}, "h"
	machine.Status.Addresses = []clusterv1.MachineAddress{{Type: clusterv1.MachineInternalIP, Address: "192.0.2.1"}}
	return clustertree.Tree{
		Cluster: &clusterv1.Cluster{}, Machines: []clusterv1.Machine{machine}, Infrastructure: object("HostCluster", map[string]any{"endpointType": "Name"}),
		InfraMachines: map[string]*contract.Object{"m": object("HostMachine", map[string]any{"claim": map[string]any{"host": "h"}})},
	}
}

func TestNewAddressComesBeforeAnyLoss(t *testing.T) {
	const way, loss = "{slipway host add admin@NEW-ADDRESS --name h manual} ", "{slipway recover cluster prod lose-data}]"
	for finding, want := range map[hostsv1.Finding]string{
		{Check: hostsv1.CheckConnection}: "[" + way + loss, {Check: hostsv1.CheckHostKey}: "[" + way + loss, {Check: hostsv1.CheckClock}: "[" + loss,
		{Check: hostsv1.CheckConnection, Cause: hostsv1.CauseJumpHostFails}: "[" + loss,
	} {
		finding.Severity = hostsv1.SeverityError
		host := &hostsv1.Host{Status: hostsv1.HostStatus{Findings: []hostsv1.Finding{finding}}}
		host.Namespace, host.Name, host.Spec.User, host.Spec.Claim = "default", "h", "admin", &hostsv1.HostClaim{Phase: hostsv1.ClaimActive}
		a := Advisor{Tree: treeWithControlPlaneOnAHost(), ReadTemplate: func(schema.GroupKind, string) (*unstructured.Unstructured, error) {
			content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(host)
			return &unstructured.Unstructured{Object: content}, err
		}}
		for _, object := range []clustertree.Object{clustertree.OfCluster(a.Tree.Cluster), clustertree.OfMachine(a.Tree.Machines[0])} {
			steps := a.withNewAddresses(diagnosis.Problem{Object: object}, []Suggestion{advice("recover:"), run("slipway recover cluster prod")})
			if got := fmt.Sprint(commandsIn(steps)); got != want {
				t.Errorf("%s, %s: got %s", finding.Check, object.Kind, got)
			}
		}
	}
}

func TestAddressThatLeavesIsNamed(t *testing.T) {
	before, after := treeWithControlPlaneOnAHost(), treeWithControlPlaneOnAHost()
	if got := after.AddressesLeftSince(before); got != nil {
		t.Errorf("without a change: %v", got)
	}
	after.Machines[0].Status.Addresses[0].Address = "192.0.2.2"
	const want = "[192.0.2.1 (Host h) no longer leads to the API; check DNS records, kubeconfigs and the firewalls of other systems.]"
	if got := fmt.Sprint(after.AddressesLeftSince(before)); got != want {
		t.Errorf("got %s", got)
	}
}
