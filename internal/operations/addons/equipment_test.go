// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"context"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// neighbours has a Host and another Cluster.
type neighbours struct{ client.Reader }

func (neighbours) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	switch list := list.(type) {
	case *hostsv1.HostList:
		list.Items = make([]hostsv1.Host, 1)
		list.Items[0].Status.System.NodeAddress = "10.0.0.5/24"
	case *clusterv1.ClusterList:
		list.Items = []clusterv1.Cluster{{ObjectMeta: metav1.ObjectMeta{Name: "other", Annotations: map[string]string{addons.AddressesAnnotation: "10.0.0.64/28"}}}}
		list.Items[0].Spec.ControlPlaneEndpoint.Host = "10.0.0.101"
	}
	return nil
}

func TestCheckAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.200-10.0.0.220": "10.0.0.0/24 <nil>", "10.0.0.2-10.0.0.5": "of Host", "10.0.0.100": "cluster's endpoint", "10.0.0.101": "endpoint of Cluster",
		"10.0.0.79-10.0.0.90": "load balancer of Cluster", "10.244.3.0/24": "of Pods", "10.0.0.240/28": "last address", "10.0.0.200,10.0.1.200": "one subnet",
		"10.0.0.200/24": "ambiguous", "10.0.0.200-220": "not a range", "10.0.0.200,10.0.0.200": "once",
	} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{addons.AddressesAnnotation: text}}}
		cluster.Spec.ClusterNetwork.Pods.CIDRBlocks = []string{"10.244.0.0/16"}
		if got := fmt.Sprintln(CheckAddresses(t.Context(), neighbours{}, cluster, "10.0.0.100", "")); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", text, got)
		}
	}
	if _, err := CheckAddresses(t.Context(), neighbours{}, &clusterv1.Cluster{}, "10.0.0.70", ""); err == nil {
		t.Error("an endpoint may be an address of another load balancer")
	}
}

func TestChanges(t *testing.T) {
	tree := clustertree.Tree{Cluster: &clusterv1.Cluster{}, Machines: []clusterv1.Machine{{Spec: clusterv1.MachineSpec{ProviderID: "a"}}}}
	tree.Cluster.Spec.InfrastructureRef.Kind = hostsv1.HostClusterKind
	tree.Cluster.Status.Conditions = []metav1.Condition{conditions.True(addons.ReadyCondition, clusterv1.ReadyReason, "")}
	if _, err := (Change{Enable: true, Names: addons.All}).Apply(tree); err == nil {
		t.Error("hosts get a load balancer without addresses")
	}
	for _, c := range []struct {
		Change
		want string
	}{
		{Change{Enable: true}, "storage,metrics"},
		{Change{Enable: true, Addresses: "10.0.0.9"}, "storage,load-balancer,metrics 10.0.0.9"},
		{Change{Enable: true, Names: []string{addons.Policies}}, "network-policies,storage,load-balancer,metrics 10.0.0.9"},
		{Change{Names: []string{addons.Policies, addons.LoadBalancer}}, "storage,metrics"},
	} {
		changed, err := c.Apply(tree)
		if err != nil || addons.RequestOf(changed) != c.want {
			t.Fatalf("%v: got %v, %v", c, changed, err)
		}
		report := addons.Report{Request: c.want, Addons: map[string]addons.Entry{}}
		for _, name := range addons.Selection(changed) {
			report.Addons[name] = addons.Entry{State: addons.Installed}
		}
		for i, progress := range []func(){
			func() {}, func() { tree.Cluster = changed },
			func() { changed.Annotations[addons.ReportAnnotation] = report.Encode() }, func() { changed.Status.Conditions[0].Message = report.Summary() },
		} {
			if progress(); diagnosis.AllDone(c.Steps(changed, tree)) != (i == 3) {
				t.Errorf("%v at stage %d: %v", c, i, c.Steps(changed, tree))
			}
		}
	}
}

func TestDisablingPoliciesClaimsNoNewAgents(t *testing.T) {
	changed, err := Change{Names: []string{addons.Policies}}.Apply(clustertree.Tree{Cluster: &clusterv1.Cluster{}})
	if err != nil || changed.Annotations[addons.PoliciesAnnotation] != "" {
		t.Errorf("got %v, %v", changed, err)
	}
}

func TestNodeAddressesNeedNoOthers(t *testing.T) {
	before := &clusterv1.Cluster{}
	before.Annotations = map[string]string{keys.AppliedAnnotation: "loadBalancer.nodeAddresses=true ClusterSettings/a\n", addons.SelectionAnnotation: "storage"}
	installed := map[string]addons.Entry{addons.Storage: {State: addons.Installed}}
	before.Annotations[addons.ReportAnnotation] = addons.Report{Request: addons.RequestOf(before), Addons: installed}.Encode()
	before.Spec.InfrastructureRef.Kind = hostsv1.HostClusterKind
	before.Status.Conditions = []metav1.Condition{conditions.True(addons.ReadyCondition, clusterv1.ReadyReason, "")}
	change := Change{Enable: true}
	after, err := change.Apply(clustertree.Tree{Cluster: before, Machines: []clusterv1.Machine{{Spec: clusterv1.MachineSpec{ProviderID: "a"}}}})
	if err != nil || !addons.Selected(after, addons.LoadBalancer) || !HasImages(before) || !change.NeedsImages(before, after) {
		t.Errorf("got %v, %v", after, err)
	}
}
