// SPDX-License-Identifier: Apache-2.0

// Package kubeapi sends requests with the kubeconfigs that kubeadm has written. client-go would multiply the size of the agent, and
// kubectl needs too much processor time to run every few seconds.
package kubeapi

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// On a control plane, KubeletConfig names the local API server, and AdminConfig the cluster's endpoint.
const (
	KubeletConfig = "/etc/kubernetes/kubelet.conf"
	AdminConfig   = "/etc/kubernetes/admin.conf"
)

const requestLimit, answerLimit = 4 * time.Second, 64 << 20

// Client is one user at one server.
type Client struct {
	Server, User string

	http         *http.Client
	certificates string
}

// Load reads a kubeconfig. It keeps the connections unless the certificates have changed.
func (c *Client) Load(tree undo.Tree, path string) error {
	var config struct {
		Clusters []struct{ Cluster map[string]any }
		Users    []struct{ User map[string]any }
	}
	// The parser's error could quote a key.
	if yaml.Unmarshal([]byte(tree.Text(path)), &config) != nil || len(config.Clusters) != 1 || len(config.Users) != 1 {
		return fmt.Errorf("%s is no kubeconfig with one cluster and one user", path)
	}
	read := func(fields map[string]any, name string) string {
		if file, found := fields[name].(string); found {
			return tree.Text(file)
		}
		data, _ := base64.StdEncoding.DecodeString(fmt.Sprint(fields[name+"-data"])) // its use reports the damage
		return string(data)
	}
	cluster, user := config.Clusters[0].Cluster, config.Users[0].User
	authority, certificate := read(cluster, "certificate-authority"), read(user, "client-certificate")
	c.Server = fmt.Sprint(cluster["server"])
	if c.http != nil && c.certificates == authority+certificate {
		return nil
	}
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(read(user, "client-key")))
	if err != nil {
		return fmt.Errorf("read the client certificate of %s: %w", path, err)
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(authority))
	c.User, c.certificates = pair.Leaf.Subject.CommonName, authority+certificate
	// This is HTTP/1, where a timeout also ends a connection that hangs.
	c.http = &http.Client{Timeout: requestLimit, Transport: &http.Transport{
		IdleConnTimeout: time.Minute, TLSHandshakeTimeout: requestLimit,
		TLSClientConfig: &tls.Config{RootCAs: trusted, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }},
	}}
	return nil
}

// Anonymous returns a client that sends no credentials and verifies no server. Its answers prove nothing but that a server is ready.
func Anonymous() Client {
	return Client{http: &http.Client{
		Timeout:       requestLimit,
		Transport:     &http.Transport{IdleConnTimeout: time.Minute, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Unverified returns the same user for a component of this machine, whose certificate no authority has signed.
func (c Client) Unverified() Client {
	transport := c.http.Transport.(*http.Transport).Clone()
	transport.TLSClientConfig.InsecureSkipVerify, transport.DisableKeepAlives = true, true
	c.http = &http.Client{Timeout: requestLimit, Transport: transport}
	return c
}

// At returns the same user at another server.
func (c Client) At(server string) Client {
	c.Server = server
	return c
}

// Status is the code of an answer other than 200.
type Status int

func (s Status) Error() string { return http.StatusText(int(s)) }

// Get decodes the answer, unless that is nil.
func (c Client) Get(path string, answer any) error { return c.send(http.MethodGet, path, "", answer) }

// Patch sends a strategic merge patch.
func (c Client) Patch(path, patch string) error { return c.send(http.MethodPatch, path, patch, nil) }

// Put replaces an object.
func (c Client) Put(path, object string) error { return c.send(http.MethodPut, path, object, nil) }

// contentTypes has none for GET: /version refuses the header also without a body.
var contentTypes = map[string]string{http.MethodPatch: "application/strategic-merge-patch+json", http.MethodPut: "application/json"}

func (c Client) send(method, path, content string, answer any) error {
	request, err := http.NewRequest(method, c.Server+path, strings.NewReader(content))
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", protocol.Name)
	if kind := contentTypes[method]; kind != "" {
		request.Header.Set("Content-Type", kind)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, answerLimit))
	switch {
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("%s %s: %w", method, request.URL, Status(response.StatusCode))
	case answer == nil:
		return err
	}
	return cmp.Or(err, json.Unmarshal(body, answer))
}
