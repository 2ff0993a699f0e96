// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"

	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	certutil "k8s.io/client-go/util/cert"
)

const signingRequestsPath = "/apis/certificates.k8s.io/v1/certificatesigningrequests"

var errNoSuchObject = errors.New("not found")

// connect uses the kubelet's credentials: only they prove on which node a request was made.
func (k *certificateKeeper) connect(roots *x509.CertPool) (disconnect func(), _ error) {
	path := filepath.Join(k.dir, "kubelet-client-current.pem")
	identity, err := tls.LoadX509KeyPair(path, path)
	if err != nil {
		return nil, fmt.Errorf("read the kubelet's client certificate: %w", err)
	}
	transport := &http.Transport{
		DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, TLSHandshakeTimeout: 2 * dialTimeout,
		TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{identity}},
	}
	k.api.next = transport
	return transport.CloseIdleConnections, nil
}

// call reads an object, or creates it.
func (k *certificateKeeper) call(ctx context.Context, method, path string, object any) error {
	var body bytes.Buffer
	if method == http.MethodPost {
		if err := json.NewEncoder(&body).Encode(object); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, path, &body)
	if err != nil {
		return err
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "User-Agent": {"slipway-kubelet-certificate/" + version}}
	response, err := k.api.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK, http.StatusCreated:
		return json.NewDecoder(response.Body).Decode(object)
	case http.StatusNotFound:
		return fmt.Errorf("%s %s: %w", method, path, errNoSuchObject)
	}
	text, _ := io.ReadAll(io.LimitReader(response.Body, 1<<10))
	return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
}

// kubeletAddress returns the address that metrics-server dials. The request has no other, because each further name is one that the
// provider may not report.
func (k *certificateKeeper) kubeletAddress(ctx context.Context) (netip.AddrPort, error) {
	var self corev1.Node
	if err := k.call(ctx, http.MethodGet, "/api/v1/nodes/"+k.node+"?resourceVersion=0", &self); err != nil {
		return netip.AddrPort{}, err
	}
	for _, reported := range self.Status.Addresses {
		if address, err := netip.ParseAddr(reported.Address); err == nil && reported.Type == corev1.NodeInternalIP {
			return netip.AddrPortFrom(address, uint16(self.Status.DaemonEndpoints.KubeletEndpoint.Port)), nil
		}
	}
	return netip.AddrPort{}, fmt.Errorf("Node %s has no InternalIP", k.node)
}

// obtain returns the certificate of the open request, which it creates if necessary. Kubernetes deletes a denied request after an hour
// and an unanswered one after a day; only then follows another.
func (k *certificateKeeper) obtain(ctx context.Context, pair tls.Certificate, address netip.Addr) ([]byte, error) {
	var request certificatesv1.CertificateSigningRequest
	wanted, err := address.String()+string(pair.Leaf.RawSubjectPublicKeyInfo), errNoSuchObject
	if k.request != "" && k.requestedFor == wanted {
		err = k.call(ctx, http.MethodGet, signingRequestsPath+"/"+k.request, &request)
	}
	if errors.Is(err, errNoSuchObject) {
		request.GenerateName, request.Spec.SignerName = "slipway-kubelet-", certificatesv1.KubeletServingSignerName
		request.Spec.Usages = []certificatesv1.KeyUsage{certificatesv1.UsageDigitalSignature, certificatesv1.UsageKeyEncipherment, certificatesv1.UsageServerAuth}
		subject := &pkix.Name{CommonName: "system:node:" + k.node, Organization: []string{"system:nodes"}}
		if request.Spec.Request, err = certutil.MakeCSR(pair.PrivateKey, subject, nil, []net.IP{address.AsSlice()}); err == nil {
			err = k.call(ctx, http.MethodPost, signingRequestsPath, &request)
		}
	}
	if err != nil {
		return nil, err
	}
	k.request, k.requestedFor = request.Name, wanted
	if len(request.Status.Certificate) > 0 {
		return request.Status.Certificate, nil
	}
	state := "it waits for approval by the management cluster"
	for _, condition := range request.Status.Conditions {
		state = fmt.Sprintf("%s: %s", condition.Type, condition.Message)
	}
	return nil, fmt.Errorf("CertificateSigningRequest %s for %s has no certificate: %s", request.Name, address, state)
}
