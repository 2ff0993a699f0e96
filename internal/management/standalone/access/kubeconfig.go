// SPDX-License-Identifier: Apache-2.0

package access

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// serverName is in each certificate of the API server. Clients verify it instead of the address, which may be a name in
// DNS, a forwarded port or a tunnel that the server cannot know. The authority signs no other server with this name.
const serverName = "kubernetes"

// ServerURL returns the URL at which a user reaches an API server that listens on an address and a port. given is the
// administrator's choice, if any: a host, with or without https:// and a port.
func ServerURL(given string, listen net.IP, listenPort int) (string, error) {
	host, port := strings.TrimSuffix(strings.TrimPrefix(given, "https://"), "/"), strconv.Itoa(listenPort)
	if given == "" {
		if listen.IsUnspecified() {
			return "", errors.New("the API server listens on all addresses of this machine; pass the name or address that the user reaches with --server")
		}
		host = listen.String()
	}
	if h, p, err := net.SplitHostPort(host); err == nil {
		host, port = h, p
	} else if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		host = host[1 : len(host)-1]
	}
	ip := net.ParseIP(host)
	number, err := strconv.ParseUint(port, 10, 16)
	validPort := err == nil && number != 0
	validHost := !ip.IsUnspecified() && (ip != nil || len(validation.IsDNS1123Subdomain(strings.ToLower(host))) == 0)
	if !validPort || !validHost {
		return "", fmt.Errorf("--server: %q is not a host with an optional port, such as build.example.com or 192.0.2.1:6443", given)
	}
	return "https://" + net.JoinHostPort(host, port), nil
}

// Kubeconfig returns the kubeconfig of a user, with a context for each namespace. The first one is current.
func Kubeconfig(user User, token, server string, authority []byte) ([]byte, error) {
	// The names differ from the administrator's, so that $KUBECONFIG can list both files.
	name := "slipway-" + user.Name
	config := clientcmdapi.NewConfig()
	config.Clusters[name] = &clientcmdapi.Cluster{Server: server, TLSServerName: serverName, CertificateAuthorityData: authority}
	config.AuthInfos[name] = &clientcmdapi.AuthInfo{Token: token}
	for i, namespace := range user.namespaces() {
		context := user.Name + "@" + namespace
		config.Contexts[context] = &clientcmdapi.Context{Cluster: name, AuthInfo: name, Namespace: namespace}
		if i == 0 {
			config.CurrentContext = context
		}
	}
	return clientcmd.Write(*config)
}
