// SPDX-License-Identifier: Apache-2.0

package testimages

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"
	"k8s.io/client-go/util/cert"

	"github.com/slipway-project/slipway/test/eventually"
)

// Password has characters with a meaning in shells, YAML and TOML. Tests search for Secret.
const (
	User     = "ci"
	Secret   = "s3cr3t"
	Password = Secret + ` "$(x)\ #ü:'`
)

// Registry runs with TLS and a password.
type Registry struct {
	// Host includes the port, and Authority is a certificate as PEM.
	Host, Authority string
	Client          *http.Client
}

// Listen listens at this machine's address in the network of a node.
func Listen(t *testing.T, node string) net.Listener {
	route, err := net.Dial("udp", net.JoinHostPort(node, "1")) // sends nothing
	must(t, err)
	defer route.Close()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: route.LocalAddr().(*net.UDPAddr).IP})
	must(t, err)
	return listener
}

// StartRegistry serves images to the node with an address, until the test ends.
func StartRegistry(t *testing.T, node string, images ...Image) Registry {
	listener := Listen(t, node)
	address := listener.Addr().(*net.TCPAddr)
	chain, key, err := cert.GenerateSelfSignedCertKey(address.IP.String(), nil, nil)
	must(t, err)
	hash, err := bcrypt.GenerateFromPassword([]byte(Password), bcrypt.MinCost)
	must(t, err)
	server := exec.CommandContext(t.Context(), "docker-registry", "serve", File(t, fmt.Sprintf(`version: 0.1
storage: {filesystem: {rootdirectory: %q}}
http: {addr: %q, tls: {certificate: %q, key: %q}}
auth: {htpasswd: {realm: test, path: %q}}`, t.TempDir(), address, File(t, string(chain)), File(t, string(key)), File(t, User+":"+string(hash)))))
	if err := errors.Join(listener.Close(), server.Start()); err != nil {
		t.Fatalf("%v; run hack/prerequisites tests", err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	roots, err := cert.NewPoolFromBytes(chain)
	must(t, err)
	r := Registry{address.String(), string(chain), &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}}
	for _, image := range images {
		eventually.NoError(t, "push "+image.Name, func() error { return r.push(image) })
	}
	return r
}

// Config returns the registry's entry of configs in registries.yaml.
func (r Registry) Config(password string) string {
	return fmt.Sprintf("%q: {auth: {username: %s, password: %q}, tls: {ca: %q}}", r.Host, User, password, r.Authority)
}

func (r Registry) push(image Image) error {
	repository, tag, _ := strings.Cut(image.Name, ":")
	base := "https://" + r.Host + "/v2/" + repository
	layer, config, manifest := image.Blobs()
	for _, blob := range []string{layer, config} {
		location, err := r.send(http.MethodPost, base+"/blobs/uploads/", "")
		if err == nil {
			_, err = r.send(http.MethodPut, location+"&digest="+Digest(blob), blob)
		}
		if err != nil {
			return err
		}
	}
	_, err := r.send(http.MethodPut, base+"/manifests/"+tag, manifest)
	return err
}

func (r Registry) send(method, address, body string) (location string, _ error) {
	request, err := http.NewRequest(method, address, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.SetBasicAuth(User, Password)
	request.Header.Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
	response, err := r.Client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusBadRequest {
		err = fmt.Errorf("%s %s: %s", method, address, response.Status)
	}
	return response.Header.Get("Location"), err
}
