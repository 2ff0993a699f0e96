// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

const serverCheckLimit = 3 * time.Second

// WithServers makes a kubeconfig work without DNS if the cluster's endpoint is of the type Name. It adds a context for each control plane.
// The current context keeps the name only if that leads to the cluster from here; else the note names its server.
func WithServers(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, text []byte) (_ []byte, note string) {
	infrastructure, reference := &hostsv1.HostCluster{}, cluster.Spec.InfrastructureRef
	if reference.Kind != hostsv1.HostClusterKind || c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: reference.Name}, infrastructure) != nil {
		return text, ""
	}
	endpoint, servers := infrastructure.Spec.ControlPlaneEndpoint, infrastructure.Status.APIServers
	config, err := clientcmd.Load(text)
	if err != nil || len(servers) == 0 || config.Contexts[config.CurrentContext] == nil {
		return text, ""
	}
	current := config.Contexts[config.CurrentContext]
	named := config.Clusters[current.Cluster]
	if named == nil || named.ProxyURL != "" || named.Server != credentials.ServerURL(endpoint.Host, endpoint.Port) { // the user's own way
		return text, ""
	}
	choices, addresses := []*clientcmdapi.Cluster{named}, []string{}
	for _, server := range servers {
		entry, name := named.DeepCopy(), current.Cluster+"-"+server.Host
		entry.Server, entry.TLSServerName = credentials.ServerURL(server.Address, endpoint.Port), endpoint.Host
		config.Clusters[name], config.Contexts[name] = entry, &clientcmdapi.Context{Cluster: name, AuthInfo: current.AuthInfo}
		choices, addresses = append(choices, entry), append(addresses, server.Address)
	}
	if at := firstServing(ctx, choices); at != 0 {
		at = max(at, 1)
		config.Clusters[current.Cluster] = choices[at]
		note = fmt.Sprintf("%s does not lead to the cluster from here, so the kubeconfig uses Host %s. If that fails, get the kubeconfig again; "+
			"or give the name the DNS records %s.", endpoint.Host, servers[at-1].Host, strings.Join(addresses, ", "))
	}
	changed, err := clientcmd.Write(*config)
	if err != nil {
		return text, ""
	}
	return changed, note
}

// firstServing returns -1 if no server is ready.
func firstServing(ctx context.Context, choices []*clientcmdapi.Cluster) int {
	ctx, cancel := context.WithTimeout(ctx, serverCheckLimit)
	defer cancel()
	results := make([]chan bool, len(choices))
	for i, choice := range choices {
		results[i] = make(chan bool, 1)
		go func() { results[i] <- serves(ctx, choice) }()
	}
	return slices.IndexFunc(results, func(result chan bool) bool { return <-result })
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
