// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/operations"
)

// TestVirtualIPWithoutHost applies Clusters whose virtual IPs no Host carries. One was mistyped, one needs a name, and one gets its Host later.
func TestVirtualIPWithoutHost(t *testing.T) {
	t.Parallel()
	f, u := startTestManagement(t), newTestUser(t)
	target := " -n " + f.namespace + " --kubeconfig " + sharedServer.Get(t).KubeconfigPath()
	f.addUnusableHost("first", "192.0.2.1/25")
	for name, address := range map[string]string{"typo": "192.0.2.200", "rented": "192.0.2.201", "early": "198.51.100.100"} {
		cause, file := "no Host can carry the virtual IP "+address, u.writeClusterOnHosts(name, address, hostsv1.EndpointVirtualIP)
		warning := fmt.Sprintf("Cluster %s/%s: it gets no machine for now: %s", f.namespace, name, cause)
		u.expect(0, "plan -f "+file+target, "Warnings:", warning)
		u.expect(3, "apply --yes --fail-if-blocked -f "+file+target, warning)
		u.expect(0, "apply --yes -f "+file+target, warning, "Applied 1 object")
		f.waitUntil("Cluster "+name+" is blocked", func() string {
			cluster := &clusterv1.Cluster{}
			if err := f.client.Get(t.Context(), f.key(name), cluster); err != nil || !strings.Contains(fmt.Sprint(cluster.Status.Conditions), cause) {
				return fmt.Sprint(err, cluster.Status.Conditions)
			}
			return ""
		})
		u.expect(0, "why cluster "+name+target, cause, "Add Hosts of that network", "kubectl edit cluster.cluster.x-k8s.io "+name)
	}
	f.addUnusableHost("second", "192.0.2.2/25")
	machines := &clusterv1.MachineList{}
	if err := f.list(machines); err != nil || len(machines.Items) > 0 {
		t.Fatalf("want no Machine without an endpoint, got %d (%v)", len(machines.Items), err)
	}

	corrected := u.writeClusterOnHosts("typo", "192.0.2.100", hostsv1.EndpointVirtualIP)
	if output := u.expect(0, "apply --yes -f "+corrected+target); strings.Contains(output, "no Host can carry") {
		t.Errorf("the plan still warns of the corrected address:\n%s", output)
	}
	f.expectEndpoint("typo", "192.0.2.100")
	u.expect(0, "apply --yes -f "+u.writeClusterOnHosts("rented", "api.rented.internal", hostsv1.EndpointName)+target)
	if !addons.Encrypts(f.expectEndpoint("rented", "api.rented.internal")) {
		t.Error("the Cluster lacks the encryption that a new one with a name gets")
	}
	f.addUnusableHost("third", "198.51.100.1/24")
	f.expectEndpoint("early", "198.51.100.100")
}

func (u *testUser) writeClusterOnHosts(name, endpoint string, kind hostsv1.EndpointType) (path string) {
	path = filepath.Join(u.folder, name+".yaml")
	text := fmt.Appendf(nil, `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: %s}, spec: {topology: {
  classRef: {name: slipway-hosts-v2}, version: %s, controlPlane: {replicas: 1},
  variables: [{name: endpoint, value: %s}, {name: endpointType, value: %s}]}}}`, name, operations.DefaultVersion, endpoint, kind)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		u.Fatal(err)
	}
	return path
}

// addUnusableHost creates a Host with a known address. Its key does not exist, so nothing connects to it.
func (f *testManagement) addUnusableHost(name, address string) {
	f.Helper()
	host := &hostsv1.Host{ObjectMeta: f.meta(name)}
	host.Spec.SSHServer = hostsv1.SSHServer{Address: name + ".invalid", User: "root", KeySecret: "missing", HostKey: "ssh-ed25519 AAAA"}
	if err := f.client.Create(f.Context(), host); err != nil {
		f.Fatal(err)
	}
	f.waitUntil("Host "+name+" has its address", func() string {
		if err := f.client.Get(f.Context(), f.key(name), host); err != nil || host.Status.State == "" || len(host.Finalizers) == 0 {
			return fmt.Sprint("it is not checked: ", err)
		}
		host.Status.System.NodeAddress = address
		if err := f.client.Status().Update(f.Context(), host); err != nil {
			return err.Error()
		}
		return ""
	})
}

// expectEndpoint waits until a Cluster has an endpoint, and its first Machine.
func (f *testManagement) expectEndpoint(name, address string) *clusterv1.Cluster {
	f.Helper()
	cluster, machines := &clusterv1.Cluster{}, &clusterv1.MachineList{}
	f.waitUntil("Cluster "+name+" has a Machine", func() string {
		if err := f.client.Get(f.Context(), f.key(name), cluster); err != nil || cluster.Spec.ControlPlaneEndpoint.Host != address {
			return fmt.Sprint(err, cluster.Spec.ControlPlaneEndpoint, cluster.Status.Conditions)
		}
		if err := f.list(machines, client.MatchingLabels{clusterv1.ClusterNameLabel: name}); err != nil || len(machines.Items) == 0 {
			return fmt.Sprint("there is none: ", err)
		}
		return ""
	})
	return cluster
}
