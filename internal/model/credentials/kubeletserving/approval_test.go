// SPDX-License-Identifier: Apache-2.0

package kubeletserving

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"strings"
	"testing"

	certificatesv1 "k8s.io/api/certificates/v1"
	certutil "k8s.io/client-go/util/cert"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

type spec = certificatesv1.CertificateSigningRequestSpec

// lies are names that the provider reports for the Machine of the Node "liar".
var lies = []string{
	"10.0.0.1", "cp", "API.example.", "lb.example", "10.96.0.1", "127.0.0.1", "localhost", "*.example", "kubernetes", "kubernetes.default",
	"kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "10.0.0.100",
}

func testRules(endpoint string) Rules {
	var all []clusterv1.Machine
	for _, names := range [][]string{{"cp", "10.0.0.1"}, {"a", "A.Example", "10.0.0.2", "fd00:0::2"}, {"twice"}, {"twice"}, append([]string{"liar"}, lies...)} {
		var machine clusterv1.Machine
		machine.Name, machine.Status.NodeRef.Name = "machine-"+names[0], names[0]
		for _, name := range names {
			machine.Status.Addresses = append(machine.Status.Addresses, clusterv1.MachineAddress{Address: name})
		}
		all = append(all, machine)
	}
	all[0].Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
	cluster, controlPlane := &clusterv1.Cluster{}, &controlplanev1.KubeadmControlPlane{}
	config := &controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration
	cluster.Spec.ControlPlaneEndpoint.Host, config.APIServer.CertSANs, config.ControlPlaneEndpoint = endpoint, []string{"api.example"}, "lb.example:6443"
	return NewRules(cluster, controlPlane, all)
}

func request(node string, names ...string) spec {
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: nodePrefix + node, Organization: []string{nodesGroup}}}
	for _, name := range names {
		switch address := net.ParseIP(name); {
		case address != nil:
			template.IPAddresses = append(template.IPAddresses, address)
		case strings.Contains(name, "@"):
			template.EmailAddresses = []string{name}
		case strings.HasPrefix(name, "system:"):
			template.Subject.Organization = []string{nodesGroup, name}
		default:
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	encoded, _ := certutil.MakeCSRFromTemplate(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), template)
	return spec{
		Request: encoded, SignerName: certificatesv1.KubeletServingSignerName, Username: nodePrefix + node, Groups: []string{nodesGroup, "system:authenticated"},
		Usages: []certificatesv1.KeyUsage{"server auth", "digital signature"},
	}
}

func TestMatch(t *testing.T) {
	rules := testRules("10.0.0.100")
	expect := func(s spec, want string) {
		t.Helper()
		if machine, err := rules.Match(s); machine != want && (strings.HasPrefix(want, "machine-") || !strings.Contains(fmt.Sprint(err), want)) {
			t.Errorf("got %q, %v; want %s", machine, err, want)
		}
	}
	expect(request("a", "a", "a.example", "10.0.0.2", "fd00::2"), "machine-a")
	expect(request("a", "10.0.0.2", "10.0.0.3"), `does not report "10.0.0.3"`)
	expect(request("a", "10.0.0.2", "b"), `does not report "b"`)
	expect(request("a"), "must have host names")
	expect(request("a", "a", "a@example.org"), "no other names")
	expect(request("a", "a", "system:masters"), "its subject")
	expect(request("b", "b"), "no Machine")
	expect(request("twice", "twice"), "several Machines")
	expect(request("cp", "10.0.0.100"), "does not report")
	for _, name := range lies {
		expect(request("liar", name), "is reserved")
	}
	for want, edit := range map[string]func(*spec){
		"machine-a":      func(s *spec) { s.Usages = append(s.Usages, "key encipherment") },
		"its usages":     func(s *spec) { s.Usages = append(s.Usages, "client auth") },
		"its signer":     func(s *spec) { s.SignerName = certificatesv1.KubeAPIServerClientSignerName },
		`"a" is not a`:   func(s *spec) { s.Username = "a" },
		"not a kubelet":  func(s *spec) { s.Groups = s.Groups[1:] },
		"its subject":    func(s *spec) { s.Username = nodePrefix + "liar" },
		"not in the PEM": func(s *spec) { s.Request = nil },
	} {
		s := request("a", "a")
		edit(&s)
		expect(s, want)
	}
	rules = testRules("10.0.0.1")
	expect(request("cp", "10.0.0.1"), "machine-cp")
}

func FuzzMatch(f *testing.F) {
	f.Add("Kubernetes.")
	rules := testRules("10.0.0.100")
	f.Fuzz(func(t *testing.T, name string) {
		if _, err := rules.Match(request("liar", name)); err == nil && !strings.EqualFold(strings.TrimSuffix(name, "."), "liar") {
			t.Errorf("%q is approved", name)
		}
	})
}
