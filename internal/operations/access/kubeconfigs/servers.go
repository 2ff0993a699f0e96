// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

const serverCheckLimit = 3 * time.Second

// WithServers is AddServers for the administrator's kubeconfig of a Cluster. A server that the user has put into the Secret stays.
func WithServers(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, text []byte) (_ []byte, note string) {
	infrastructure, reference := &hostsv1.HostCluster{}, cluster.Spec.InfrastructureRef
	if reference.Kind != hostsv1.HostClusterKind || c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: reference.Name}, infrastructure) != nil {
		return text, ""
	}
	parsed, _ := credentials.ParseKubeconfig(text) // an invalid one has no server
	return AddServers(ctx, text, hosts.ServersBehind(infrastructure, parsed.Server))
}

// AddServers makes a kubeconfig work without DNS if the cluster's endpoint is of the type Name. It adds a context for each control plane.
// The current context keeps the name if that leads to the cluster from here; else the note names its server.
func AddServers(ctx context.Context, text []byte, servers []hostsv1.APIServer) (_ []byte, note string) {
	config, err := clientcmd.Load(text)
	if err != nil || len(servers) == 0 || config.Contexts[config.CurrentContext] == nil {
		return text, ""
	}
	current := config.Contexts[config.CurrentContext]
	named := ptr.Deref(config.Clusters[current.Cluster], clientcmdapi.Cluster{})
	endpoint, err := url.Parse(named.Server)
	if err != nil || endpoint.Port() == "" || named.ProxyURL != "" {
		return text, ""
	}
	name, choices, addresses := endpoint.Hostname(), []*clientcmdapi.Cluster{&named}, []string{}
	for _, server := range servers {
		entry, key := named.DeepCopy(), current.Cluster+"-"+server.Host
		entry.Server, entry.TLSServerName = "https://"+net.JoinHostPort(server.Address, endpoint.Port()), name
		config.Clusters[key], config.Contexts[key] = entry, &clientcmdapi.Context{Cluster: key, AuthInfo: current.AuthInfo}
		choices, addresses = append(choices, entry), append(addresses, server.Address)
	}
	switch at, resolves := firstServing(ctx, choices); {
	case at > 0 && net.ParseIP(name) != nil:
		config.Clusters[current.Cluster] = choices[at]
		note = fmt.Sprintf("the control plane has left the endpoint's address %s, so the kubeconfig uses %s.", name, addresses[at-1])
	case at > 0:
		config.Clusters[current.Cluster] = choices[at]
		note = fmt.Sprintf("%s does not lead to the cluster from here, so the kubeconfig uses Host %s. If that fails, get the kubeconfig again; "+
			"or give the name the DNS records %s.", name, servers[at-1].Host, strings.Join(addresses, ", "))
	case at < 0 && !resolves:
		config.Clusters[current.Cluster] = choices[1]
		note = fmt.Sprintf("no control plane answers from here, and %s has no DNS record, so the kubeconfig uses Host %s. Behind a jump host, use slipway tunnel.",
			name, servers[0].Host)
	}
	changed, err := clientcmd.Write(*config)
	if err != nil {
		return text, ""
	}
	return changed, note
}

// firstServing returns -1 if no server is ready. resolves is about the first.
func firstServing(ctx context.Context, choices []*clientcmdapi.Cluster) (at int, resolves bool) {
	ctx, cancel := context.WithTimeout(ctx, serverCheckLimit)
	defer cancel()
	var connects atomic.Bool
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{ConnectStart: func(string, string) { connects.Store(true) }})
	results := make([]chan bool, len(choices))
	for i, choice := range choices {
		results[i] = make(chan bool, 1)
		go func() {
			if i == 0 {
				results[i] <- serves(traced, choice)
			} else {
				results[i] <- serves(ctx, choice)
			}
		}()
	}
	at = slices.IndexFunc(results, func(result chan bool) bool { return <-result })
	return at, connects.Load()
}

// serves sends no credentials. A server without anonymous access answers 401.
func serves(ctx context.Context, cluster *clientcmdapi.Cluster) bool {
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(cluster.CertificateAuthorityData)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, cluster.Server+"/readyz", nil)
	if err != nil {
		return false
	}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: trusted, ServerName: cluster.TLSServerName}}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode < http.StatusInternalServerError
}
