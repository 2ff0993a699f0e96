// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/vishvananda/netns"
	"sigs.k8s.io/yaml"
)

// startAPI starts etcd and kube-apiserver in the API namespace and applies the manifest, so that the
// agent has exactly the permissions defined there.
func (tn *testNetwork) startAPI() {
	tn.t.Helper()
	tn.certificates()
	tn.write("tokens.csv", adminToken+",admin,1,system:masters\n"+
		agentToken+",system:serviceaccount:kube-system:slipway-network,2,system:serviceaccounts\n")
	tn.start(apiNamespace, "etcd.log", nil, filepath.Join(tn.bin, "etcd"), "--data-dir", filepath.Join(tn.dir, "etcd"),
		"--listen-client-urls", "http://127.0.0.1:2379", "--advertise-client-urls", "http://127.0.0.1:2379",
		"--listen-peer-urls", "http://127.0.0.1:2380", "--unsafe-no-fsync")
	tn.apiArgs = []string{
		filepath.Join(tn.bin, "kube-apiserver"), "--etcd-servers", "http://127.0.0.1:2379",
		"--bind-address", apiAddress, "--secure-port", "6443", "--service-cluster-ip-range", "10.96.0.0/16",
		"--tls-cert-file", tn.path("server.crt"), "--tls-private-key-file", tn.path("server.key"),
		"--service-account-issuer", "https://kubernetes.default.svc", "--service-account-key-file", tn.path("sa.key"),
		"--service-account-signing-key-file", tn.path("sa.key"),
		"--token-auth-file", tn.path("tokens.csv"), "--authorization-mode", "RBAC", "--endpoint-reconciler-type", "none",
	}
	tn.api = tn.start(apiNamespace, "apiserver.log", nil, tn.apiArgs...)
	tn.client = tn.clientIn(apiNamespace)
	end := time.Now().Add(defaultTimeout)
	for {
		code, body := tn.request(http.MethodGet, "/readyz", nil)
		if code == http.StatusOK {
			break
		}
		if time.Now().After(end) {
			tn.t.Fatalf("kube-apiserver is not ready: %d %s", code, body)
		}
		time.Sleep(200 * time.Millisecond)
	}
	b, err := os.ReadFile(manifestPath)
	if err != nil {
		tn.t.Fatal(err)
	}
	for _, doc := range strings.Split(string(b), "\n---\n") {
		object, err := yaml.YAMLToJSON([]byte(doc))
		if err != nil {
			tn.t.Fatal(err)
		}
		for kind, path := range map[string]string{
			`"kind":"ServiceAccount"`:     "/api/v1/namespaces/kube-system/serviceaccounts",
			`"kind":"ClusterRole"`:        "/apis/rbac.authorization.k8s.io/v1/clusterroles",
			`"kind":"ClusterRoleBinding"`: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
			`"kind":"DaemonSet"`:          "/apis/apps/v1/namespaces/kube-system/daemonsets",
		} {
			if bytes.Contains(object, []byte(kind+`,"metadata":{"name"`)) || bytes.Contains(object, []byte(kind+`,"metadata":{"labels"`)) {
				// The server also validates all fields of the manifest.
				tn.eventually("apply "+kind, func() error {
					if code, body := tn.request(http.MethodPost, path+"?fieldValidation=Strict", object); code != http.StatusCreated {
						return fmt.Errorf("%d %s", code, body)
					}
					return nil
				})
			}
		}
	}
}

// certificates creates a self-signed server certificate.
func (tn *testNetwork) certificates() {
	tn.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		tn.t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, IPAddresses: []net.IP{net.ParseIP(apiAddress)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		tn.t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		tn.t.Fatal(err)
	}
	sa, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		tn.t.Fatal(err)
	}
	tn.write("server.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	tn.write("server.key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})))
	tn.write("sa.key", string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(sa)})))
	tn.write("credentials/ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	tn.write("credentials/token", agentToken)
}

// request sends a request to the API server as an administrator.
func (tn *testNetwork) request(method, path string, body []byte) (int, string) {
	request, err := http.NewRequest(method, "https://"+apiAddress+":6443"+path, bytes.NewReader(body))
	if err != nil {
		tn.t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+adminToken)
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := tn.client.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	b, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(b)
}

// addNode creates a Node as a kubelet and the controller manager would.
func (tn *testNetwork) addNode(name string, ips []string, podCIDRs ...string) {
	tn.t.Helper()
	var addrs []map[string]string
	for _, ip := range ips {
		addrs = append(addrs, map[string]string{"type": "InternalIP", "address": ip})
	}
	spec := map[string]any{}
	if len(podCIDRs) > 0 {
		spec["podCIDR"], spec["podCIDRs"] = podCIDRs[0], podCIDRs
	}
	node := map[string]any{"apiVersion": "v1", "kind": "Node", "metadata": map[string]string{"name": name}, "spec": spec}
	b, _ := json.Marshal(node)
	if code, body := tn.request(http.MethodPost, "/api/v1/nodes", b); code != http.StatusCreated {
		tn.t.Fatalf("create node %s: %d %s", name, code, body)
	}
	tn.patchNode(name, "/status", map[string]any{"status": map[string]any{"addresses": addrs}})
}

func (tn *testNetwork) patchNode(name, subresource string, patch map[string]any) {
	tn.t.Helper()
	b, _ := json.Marshal(patch)
	if code, body := tn.request(http.MethodPatch, "/api/v1/nodes/"+name+subresource, b); code != http.StatusOK {
		tn.t.Fatalf("patch node %s: %d %s", name, code, body)
	}
}

func (tn *testNetwork) deleteNode(name string) {
	tn.t.Helper()
	if code, body := tn.request(http.MethodDelete, "/api/v1/nodes/"+name, nil); code != http.StatusOK {
		tn.t.Fatalf("delete node %s: %d %s", name, code, body)
	}
}

// clientIn returns an HTTP client that connects from a network namespace.
func (tn *testNetwork) clientIn(namespace string) *http.Client {
	tn.t.Helper()
	roots := x509.NewCertPool()
	if b, err := os.ReadFile(tn.path("server.crt")); err != nil || !roots.AppendCertsFromPEM(b) {
		tn.t.Fatalf("read server certificate: %v", err)
	}
	return &http.Client{
		Timeout: time.Minute,
		Transport: &http.Transport{
			DisableKeepAlives: true,
			TLSClientConfig:   &tls.Config{RootCAs: roots},
			DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
				// A socket belongs to the namespace of the thread that creates it.
				runtime.LockOSThread()
				defer runtime.UnlockOSThread()
				home, err := netns.Get()
				if err != nil {
					return nil, err
				}
				defer home.Close()
				target, err := netns.GetFromName(namespace)
				if err != nil {
					return nil, err
				}
				defer target.Close()
				if err := netns.Set(target); err != nil {
					return nil, err
				}
				conn, err := (&net.Dialer{Timeout: time.Minute}).DialContext(ctx, network, address)
				if back := netns.Set(home); back != nil {
					panic(back) // the thread must not continue in another namespace
				}
				return conn, err
			},
		},
	}
}
