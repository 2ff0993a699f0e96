// SPDX-License-Identifier: Apache-2.0

// Package kubeletserving decides which requests for serving certificates of kubelets match a Machine. The authority that signs them also
// signs the API server's certificate, so a wrong name would allow a node to pose as the API.
package kubeletserving

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	certificatesv1 "k8s.io/api/certificates/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// ApprovalAnnotation on a Cluster, with the value "true", makes Slipway approve the serving certificates of kubelets without the add-on metrics.
const ApprovalAnnotation = "slipway.dev/approve-kubelet-certificates"

// Selector is the field selector of the requests.
const Selector = "spec.signerName=" + certificatesv1.KubeletServingSignerName

const nodesGroup, nodePrefix = "system:nodes", "system:node:"

// Enabled reports whether a Cluster asks for approvals.
func Enabled(cluster metav1.Object) bool {
	return addons.Selected(cluster, addons.Metrics) || keys.Switch(cluster, ApprovalAnnotation, false)
}

// Pending reports whether a request is neither approved, denied nor failed.
func Pending(request *certificatesv1.CertificateSigningRequest) bool {
	return !slices.ContainsFunc(request.Status.Conditions, func(c certificatesv1.CertificateSigningRequestCondition) bool {
		return c.Type == certificatesv1.CertificateApproved || c.Type == certificatesv1.CertificateDenied || c.Type == certificatesv1.CertificateFailed
	})
}

// Rules has the facts of one cluster. Nothing in it comes from a Node's addresses, which its kubelet chooses.
type Rules struct {
	byNode map[string][]*clusterv1.Machine
	// service has the addresses of the Service kubernetes, and api the other names under which clients expect an API server.
	service, api []string
}

// NewRules takes the Machines of a cluster; controlPlane may be nil.
func NewRules(cluster *clusterv1.Cluster, controlPlane *controlplanev1.KubeadmControlPlane, all []clusterv1.Machine) Rules {
	r := Rules{byNode: map[string][]*clusterv1.Machine{}, api: []string{canonical(fixed.Endpoint(cluster).Host)}}
	if controlPlane != nil {
		config := controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration
		endpoint := config.ControlPlaneEndpoint
		if port := strings.LastIndex(endpoint, ":"); port >= 0 {
			endpoint = endpoint[:port]
		}
		for _, name := range append([]string{endpoint}, config.APIServer.CertSANs...) {
			r.api = append(r.api, canonical(name))
		}
	}
	blocks := fixed.Network(cluster).Services.CIDRBlocks
	if len(blocks) == 0 {
		blocks = []string{"10.96.0.0/12"} // kubeadm's default
	}
	for _, block := range blocks {
		if prefix, err := netip.ParsePrefix(block); err == nil {
			r.service = append(r.service, prefix.Masked().Addr().Next().String())
		}
	}
	for i := range all {
		machine := &all[i]
		if machines.IsControlPlane(machine) {
			r.api = append(r.api, reported(machine)...)
		}
		if node := machine.Status.NodeRef.Name; node != "" {
			r.byNode[node] = append(r.byNode[node], machine)
		}
	}
	return r
}

// Match returns the name of the Machine that may have the certificate, or the reason why none may.
func (r Rules) Match(request certificatesv1.CertificateSigningRequestSpec) (string, error) {
	node, isNode := strings.CutPrefix(request.Username, nodePrefix)
	switch {
	case request.SignerName != certificatesv1.KubeletServingSignerName:
		return "", fmt.Errorf("its signer is %.80q", request.SignerName)
	case !isNode || !slices.Contains(request.Groups, nodesGroup):
		return "", fmt.Errorf("its requester %.80q is not a kubelet", request.Username)
	case len(r.byNode[node]) == 0:
		return "", fmt.Errorf("no Machine has the Node %.80q", node)
	case len(r.byNode[node]) > 1:
		return "", fmt.Errorf("several Machines have the Node %.80q", node)
	}
	names, err := requestedNames(request)
	if err != nil {
		return "", err
	}
	machine := r.byNode[node][0]
	own := reported(machine)
	for _, name := range names {
		// A control-plane machine has the API server's key anyway, and the address of a single one may be the endpoint.
		if r.reserved(name) || slices.Contains(r.api, name) && !machines.IsControlPlane(machine) {
			return "", fmt.Errorf("%.80q is reserved for the API or for Services", name)
		}
		if !slices.Contains(own, name) {
			return "", fmt.Errorf("the provider does not report %.80q for Machine %s", name, machine.Name)
		}
	}
	return machine.Name, nil
}

// reserved names are refused even if the provider reports them: it may have asked the machine for its name.
func (r Rules) reserved(name string) bool {
	if address, err := netip.ParseAddr(name); err == nil {
		return !address.IsGlobalUnicast() || slices.Contains(r.service, name)
	}
	return slices.Contains([]string{"", "localhost", "kubernetes", "kubernetes.default"}, name) || strings.Contains(name, "*") ||
		slices.Index(strings.Split(name, "."), "svc") == 2
}

// requestedNames checks the form of a request. The API server has checked its signature, and the signer copies no extension but the names.
func requestedNames(request certificatesv1.CertificateSigningRequestSpec) (names []string, _ error) {
	usages := slices.Sorted(slices.Values(request.Usages))
	usages = slices.DeleteFunc(usages, func(u certificatesv1.KeyUsage) bool { return u == certificatesv1.UsageKeyEncipherment })
	if !slices.Equal(usages, []certificatesv1.KeyUsage{certificatesv1.UsageDigitalSignature, certificatesv1.UsageServerAuth}) {
		return nil, fmt.Errorf("its usages %q are not a server's", request.Usages)
	}
	block, _ := pem.Decode(request.Request)
	if block == nil {
		return nil, errors.New("it is not in the PEM format")
	}
	parsed, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, errors.New("it is not a certificate request")
	}
	if s := parsed.Subject; s.CommonName != request.Username || !slices.Equal(s.Organization, []string{nodesGroup}) || len(s.Names) != 2 {
		return nil, fmt.Errorf("its subject %.120q is not its requester", s.String())
	}
	for _, name := range parsed.DNSNames {
		names = append(names, canonical(name))
	}
	for _, address := range parsed.IPAddresses {
		names = append(names, canonical(address.String()))
	}
	if len(names) == 0 || len(parsed.EmailAddresses)+len(parsed.URIs) > 0 {
		return nil, errors.New("it must have host names or IP addresses, and no other names")
	}
	return names, nil
}

func reported(machine *clusterv1.Machine) (names []string) {
	for _, address := range machine.Status.Addresses {
		names = append(names, canonical(address.Address))
	}
	return names
}

// canonical makes the spellings equal that TLS clients treat as equal.
func canonical(name string) string {
	if address, err := netip.ParseAddr(strings.Trim(name, "[]")); err == nil {
		return address.Unmap().String()
	}
	return strings.ToLower(strings.TrimSuffix(name, "."))
}
