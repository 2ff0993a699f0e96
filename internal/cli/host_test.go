// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

// addHost writes a Host as the controllers would report it. Nothing connects to it.
func (c commandLine) addHost(name, address, architecture string) {
	host := &hostsv1.Host{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metal", Name: name, Labels: map[string]string{"arch": architecture}},
		Spec:       hostsv1.HostSpec{SSHServer: hostsv1.SSHServer{Address: name + ".invalid", User: "root", KeySecret: "key", HostKey: "ssh-ed25519 AAAA"}},
	}
	if err := c.m.client.Create(c.Context(), host); err != nil {
		c.Fatal(err)
	}
	host.Status = hostsv1.HostStatus{State: hostsv1.HostAvailable, System: hostsv1.HostSystem{CPUs: 2, Memory: resource.MustParse("4Gi"), NodeAddress: address}}
	host.Status.System.Architecture = architecture
	if err := c.m.client.Status().Update(c.Context(), host); err != nil {
		c.Fatal(err)
	}
}

func testHosts(c commandLine) {
	c.Setenv("SLIPWAY_CACHE", c.TempDir())
	if err := c.m.client.Create(c.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "metal"}}); client.IgnoreAlreadyExists(err) != nil {
		c.Fatal(err)
	}
	const create = "create cluster a -n metal --provider hosts --endpoint "
	c.expect(create+"10.244.0.100", 1, "has no Hosts", "Nothing was written")
	c.addHost("h1", "10.244.0.1/24", "amd64")
	c.addHost("h2", "10.244.0.2/24", "arm64")
	c.expect("host list -n metal", 0, "h1.invalid", "Available", "4.0Gi", "!arm64")
	c.expect("host list -A -o wide", 0, "metal", "arm64")
	c.expect("host list -n metal -o yaml", 0, "kind: Host\n", "!managedFields")
	c.expect(create+"10.244.0.2", 1, "address of Host h2", "works without an endpoint")
	c.expect(create+"10.244.1.100", 1, "no Host can carry the virtual IP")
	c.expect(create+"10.244.0.100 --worker-machine-count 2", 1, "a-workers needs 2 Hosts and would get 1")
	c.expect(create+"10.244.0.100 --pod-cidr 10.244.0.0/16", 1, "overlaps the Cluster's range")
	c.expect(create+"10.244.0.100 --host-selector arch!=amd64", 1, "Building hosts/"+operations.DefaultVersion+"-arm64 first", "builds no images")
	c.expect("create -n metal -f ../../examples/class/hosts.yaml", 0)
	const ofClass = "create cluster b -n metal --class hosts --set endpoint="
	c.expect(ofClass+"10.244.0.1", 1, "address of Host h1")
	c.expect(ofClass+"10.244.0.101 --worker-machine-count 1 --dry-run", 0, "172.28.0.0/16", "slipway image build --hosts", "!slipway/node", "!would get")
	for _, command := range []string{"create cluster b -n metal --class hosts", "create cluster b -n metal --provider hosts"} {
		c.expect(command+" --worker-machine-count 1", 1, "Upgrades must be in place", "builds no images")
		c.expect(command+" --dry-run", 0, "Upgrades must be in place")
		c.expect(command+" --worker-machine-count 2", 1, "reserved for the control plane")
	}
	c.expect("create cluster b -n metal --class hosts --control-plane-machine-count 3", 1, "3 control planes need an endpoint")
	c.expect("create cluster b -n metal --class hosts --set endpointType=LoadBalancer", 1, "the endpoint is missing")
	c.expect("get clusters -n metal", 0, "No clusters")

	c.addHost("h3", "10.244.0.3/24", "") // it needs no bundle
	for _, result := range []string{"created", "already exists"} {
		c.expect(create+"10.244.0.100:7443 --host-selector arch=", 0, "Cluster metal/a "+result, "!container")
	}
	cluster := &clusterv1.Cluster{}
	if err := c.m.client.Get(c.Context(), client.ObjectKey{Namespace: "metal", Name: "a"}, cluster); err != nil {
		c.Fatal(err)
	}
	if network := cluster.Spec.ClusterNetwork; network.APIServerPort != 7443 || network.Pods.CIDRBlocks[0] != "172.28.0.0/16" {
		c.Errorf("network: %+v", network)
	}
	c.expect(ofClass+"10.244.0.100", 1, "HostCluster a has the endpoint")
	c.expect("scale cluster a -n metal --workers 1", 1, "too few free Hosts")
	c.expect("scale cluster a -n metal --workers 1 --force", 0, "scales from 0 to 1", "will wait")
	c.expect("scale cluster a -n metal --workers 0", 0, "!Warning")

	// The manifest does not name the agent's sources, and the build fails.
	writeBundle(c.T, operations.DefaultVersion, "arm64")
	const outdated = "create cluster c -n metal --provider hosts --endpoint 10.244.0.102 --host-selector arch=arm64 --worker-machine-count 0"
	c.expect(outdated+" --dry-run", 0, "-arm64 has the agent of another version", "without --dry-run", "!Building")
	c.expect(ofClass+"10.244.0.103 --dry-run", 0, "-arm64 has the agent of another version", "!Building")
	c.expect(outdated, 0, "and is renewed", "get the former agent", "builds no images", "slipway image build --hosts", "Cluster metal/c created")
}

func TestEqualFindingsArePrintedOnce(t *testing.T) {
	var list []hostsv1.Host
	for _, name := range []string{"a", "b", "c"} {
		host := hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Name: name}}
		if name == "b" {
			host.Spec.IgnoreChecks = []hostsv1.Check{hostsv1.CheckDisk}
		}
		host.Status.Findings = hosts.CheckInUse(&host, hosts.Facts{})
		list = append(list, host)
	}
	tool, out, _ := newTool()
	if err := tool.printFindings(list); err != nil {
		t.Fatal(err)
	}
	_, got, _ := strings.Cut(out.String(), "\n\n")
	const want = `a, c: Error (Disk): /var/lib or /opt has less than 4 GiB or 15% free
  Remedy: free some space, or add Disk to spec.ignoreChecks (run slipway host add again with --ignore-check Disk)

b: Warning (Disk): /var/lib or /opt has less than 4 GiB or 15% free (ignored)
  Remedy: free some space
`
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestValidateHostsRequest(t *testing.T) {
	for refusal, change := range map[string]func(*creation.Request){
		"add --provider hosts": func(r *creation.Request) { r.Provider = "" },
		"needs --endpoint":     func(r *creation.Request) { r.Endpoint, r.ControlPlanes = "", 3 },
		"balancer needs":       func(r *creation.Request) { r.Endpoint, r.LoadBalancer = "", true },
		"have no image":        func(r *creation.Request) { r.Image = "x" },
		"ADDRESS[:PORT]":       func(r *creation.Request) { r.Endpoint += ":65536" },
		"add --load-balancer":  func(r *creation.Request) { r.Endpoint = "api" },
		"compares numbers":     func(r *creation.Request) { r.HostSelector = "a>1" },
		"":                     func(r *creation.Request) { r.Endpoint, r.LoadBalancer = "api.example:443", true },
	} {
		request := validRequest()
		request.Provider, request.Endpoint = creation.ProviderHosts, "192.0.2.100"
		change(&request)
		spec, err := request.Validate()
		if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("want %q, got: %v", refusal, err)
		}
		if err == nil && creation.ClusterManifest(spec).Spec.ClusterNetwork.APIServerPort != 0 {
			t.Error("the port of a load balancer changes that of the API servers")
		}
	}
}

func TestEndpointWithDomainIsAName(t *testing.T) {
	request := validRequest()
	request.Provider, request.Endpoint, request.ControlPlanes = creation.ProviderHosts, "API.example:7443", 3
	spec, err := request.Validate()
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(spec.Hosts.EndpointType, " ", spec.Hosts.ControlPlaneEndpoint.Host, " ", creation.ClusterManifest(spec).Spec.ClusterNetwork.APIServerPort)
	if want := "Name api.example 7443"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhyHost(t *testing.T) {
	for want, host := range map[string]hostsv1.Host{
		"slipway host add root@192.0.2.1:22 --name a": {Status: hostsv1.HostStatus{
			Findings: []hostsv1.Finding{{Check: hostsv1.CheckHostKey, Severity: hostsv1.SeverityError}},
		}},
		"slipway host release a --force": {Status: hostsv1.HostStatus{State: hostsv1.HostForeign}},
		"slipway host release a\n":       {Spec: hostsv1.HostSpec{Claim: &hostsv1.HostClaim{Phase: hostsv1.ClaimQuarantined}}},
		"slipway host check a":           {},
	} {
		host.Namespace, host.Name, host.Spec.SSHServer = "default", "a", hostsv1.SSHServer{User: "root", Address: "192.0.2.1", Port: 22}
		failed := []metav1.Condition{{Type: clusterv1.ReadyCondition, Status: metav1.ConditionFalse, Reason: "ChecksFailed"}}
		e := remedy.Advisor{}.Explain(clustertree.Object{Object: &host, Kind: hostsv1.HostKind, Conditions: failed})
		if !e.NeedsAction || !strings.Contains(stepText(e.Next)+"\n", want) {
			t.Errorf("want %q, got needsAction %t and:\n%s", want, e.NeedsAction, stepText(e.Next))
		}
	}
}

func TestDescribeNamesHosts(t *testing.T) {
	tree, now := readRecordedTree(t, "testdata/chains/hosts.yaml")
	var out strings.Builder
	if err := writeTable(&out, treeRows(outline.New(tree, outline.Options{Grouping: true}), now)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Machine/stopped (Host h1)", "Machine/silent (Host h2)", "systemctl start kubelet"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("missing %q:\n%s", want, out.String())
		}
	}
}
