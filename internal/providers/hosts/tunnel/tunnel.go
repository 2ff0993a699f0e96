// SPDX-License-Identifier: Apache-2.0

// Package tunnel reaches the API of a cluster through the SSH connections to its Hosts (docs/adr/0102-api-through-ssh.md), or at the
// addresses of its control planes if its endpoint is a name.
package tunnel

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// Dialer connects from a Host to an address.
type Dialer func(ctx context.Context, host *hostsv1.Host, address string) (net.Conn, error)

// Tunnels is an HTTP proxy on loopback. Each cluster has a password that leads only to its endpoint.
type Tunnels struct {
	objects client.Reader
	dial    Dialer
	secret  string
	// listen starts the proxy for the first cluster that needs it.
	listen func() (net.Listener, error)
	// preferred has the name of the Host that has connected last, by cluster.
	preferred sync.Map
}

// New returns Tunnels that end with the context.
func New(ctx context.Context, objects client.Reader, dial Dialer) *Tunnels {
	t := &Tunnels{objects: objects, dial: dial, secret: rand.Text()}
	t.listen = sync.OnceValues(func() (net.Listener, error) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err == nil {
			server := &http.Server{Handler: t, ReadHeaderTimeout: dialTimeout, BaseContext: func(net.Listener) context.Context { return ctx }}
			context.AfterFunc(ctx, func() { _ = server.Close() })
			go func() { _ = server.Serve(listener) }()
		}
		return listener, err
	})
	return t
}

// way has no endpoint for a cluster that is reached directly.
type way struct {
	endpoint string
	hosts    []hostsv1.Host
	// mayRoute is true if the endpoint is tried directly when SSH fails. That would not distinguish two sites.
	mayRoute bool
	// direct is true for a name without a jump host. servers are the control planes behind a name.
	direct  bool
	servers []hostsv1.APIServer
}

// find takes the endpoint from the HostCluster, in which it cannot change.
func (t *Tunnels) find(ctx context.Context, key client.ObjectKey) (found way, err error) {
	cluster, infrastructure, all := &clusterv1.Cluster{}, &hostsv1.HostCluster{}, &hostsv1.HostList{}
	if err := t.objects.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || cluster.Spec.InfrastructureRef.Kind != hostsv1.HostClusterKind {
		return found, err
	}
	err = cmp.Or(t.objects.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: cluster.Spec.InfrastructureRef.Name}, infrastructure),
		t.objects.List(ctx, all, client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy))
	endpoint := net.JoinHostPort(infrastructure.Spec.ControlPlaneEndpoint.Host, fmt.Sprint(infrastructure.Spec.ControlPlaneEndpoint.Port))
	found.servers = infrastructure.Status.APIServers
	if !hosts.ThroughSSH(all.Items, key.Name) && (err == nil || !infrastructure.Status.ThroughSSH) {
		if infrastructure.Spec.EndpointType == hostsv1.EndpointName || len(found.servers) > 0 { // this way needs no right to read Hosts
			return way{endpoint: endpoint, direct: true, servers: found.servers}, nil
		}
		return way{}, err
	}
	// Servers ban a client that repeats a refused login, so only the check of a Host tries that.
	found.hosts = slices.DeleteFunc(hosts.Serving(all.Items, key.Name), func(host hostsv1.Host) bool {
		return conditions.HasStatus(host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse)
	})
	found.mayRoute = infrastructure.Spec.Site == ""
	if len(found.hosts) > 0 || !found.mayRoute || len(found.servers) > 0 {
		found.endpoint = endpoint
	}
	return found, err
}

// Route adds the proxy to the kubeconfig of a cluster that needs it. A user's own proxy or server stays.
func (t *Tunnels) Route(ctx context.Context, cluster client.ObjectKey, kubeconfig []byte) []byte {
	found, _ := t.find(ctx, cluster) // if the error matters, the proxy reports it
	if found.endpoint == "" {
		return kubeconfig
	}
	listener, err := t.listen()
	config, invalid := clientcmd.Load(kubeconfig)
	if err != nil || invalid != nil {
		return kubeconfig
	}
	proxy := url.URL{Scheme: "http", Host: listener.Addr().String(), User: url.UserPassword(cluster.Namespace+"."+cluster.Name, t.password(cluster))}
	for _, entry := range config.Clusters {
		if entry.ProxyURL == "" && entry.Server == "https://"+found.endpoint {
			entry.ProxyURL = proxy.String()
		}
	}
	if routed, err := clientcmd.Write(*config); err == nil {
		return routed
	}
	return kubeconfig
}

func (t *Tunnels) password(cluster client.ObjectKey) string {
	mac := hmac.New(sha256.New, []byte(t.secret))
	mac.Write([]byte(cluster.String()))
	return hex.EncodeToString(mac.Sum(nil))
}
