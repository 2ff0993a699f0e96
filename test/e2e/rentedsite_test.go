// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/testhosts"
)

const (
	rentedExample = "examples/rented.yaml"
	// rentedEndpoint is the name in that file. It has no DNS record.
	rentedEndpoint = "api.prod.internal"
	// knownServers prints the API servers among which a node chooses.
	knownServers = "grep -rs . /var/lib/slipway/host/api || true"
	// narrowHost is the index of the rented host whose link has an MTU of 1400.
	narrowHost = 2
)

func rentedHosts(count int) (hosts []*testhosts.Host) {
	for i := range count {
		hosts = append(hosts, &testhosts.Host{Name: fmt.Sprint("server-", i+1), Rented: true})
	}
	hosts[narrowHost].MTU = 1400
	return hosts
}

// newRentedPool is newHostPool with a proxy, so that the clients of a test need no DNS and outlast a server.
func newRentedPool(t *testing.T, hosts ...*testhosts.Host) *hostPool {
	p := newHostPool(t, hosts...)
	p.proxy = p.serveProxy(p.dialReadyServer(hosts))
	t.Cleanup(func() { p.logRentedNetwork(t) })
	return p
}

func (p *hostPool) logRentedNetwork(t *testing.T) {
	if !t.Failed() {
		return
	}
	for _, host := range p.hosts {
		output, err := host.Run(context.Background(), `exec 2>&1; [ -e /var/lib/slipway/host/api ] || exit 0
grep `+rentedEndpoint+` /etc/hosts; nft list tables | xargs; nft list ruleset | sed -n '/^table .* slipway-api /,/^}/p'
`+knownServers+`; ip -o link show slipway-wg; wg show slipway-wg; ip -4 rule; ip -4 route show table all | grep -v 'table local'
tail -n 8 /var/log/pods/*slipway-{network,node-addresses}*/*/*.log | cut -c 1-300`)
		logf(t, "network of %s at %s: %v\n%s", host.Name, host.Address, err, output)
	}
}

// rentedFile changes only the version.
func (p *hostPool) rentedFile(kubernetesVersion string) *clusterFile {
	return p.exampleFile(rentedExample, kubernetesVersion)
}

// dialReadyServer stands for a user who picks a context of the kubeconfig that works.
func (p *hostPool) dialReadyServer(hosts []*testhosts.Host) func(context.Context, string, string) (net.Conn, error) {
	// The client verifies the server that this probe chooses.
	probe := &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{
		DialContext: p.network.Dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
	}}
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		ready := make(chan string, len(hosts))
		for _, host := range hosts {
			go func() {
				address := host.Address + ":6443"
				response, err := probe.Get("https://" + address + "/readyz")
				if err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusOK {
					address = ""
				}
				ready <- address
			}()
		}
		for range hosts {
			if address := <-ready; address != "" {
				return p.network.Dial(ctx, network, address)
			}
		}
		return nil, errors.New("no API server is ready")
	}
}

// through returns a client that talks only to the API server on a host. It needs no management cluster.
func (w *workloadCluster) through(host *testhosts.Host) *workloadCluster {
	m := w.management
	config, err := clientcmd.LoadFromFile(w.kubeconfig)
	m.must(err)
	for _, cluster := range config.Clusters {
		cluster.Server, cluster.ProxyURL = "https://"+host.Address+":6443", ""
	}
	path := filepath.Join(m.test.TempDir(), "kubeconfig")
	m.must(clientcmd.WriteToFile(*config, path))
	return &workloadCluster{management: m, key: w.key, kubeconfig: path, api: newClient(m.t, path)}
}

// expectContexts expects that the kubeconfig works as it is, and has a context that works for each control plane.
func (c hostCluster) expectContexts(controlPlanes []*testhosts.Host) {
	path := filepath.Join(c.t.TempDir(), "kubeconfig")
	user := &workloadCluster{management: c.managementCluster, kubeconfig: path}
	eventually(c.t, reportTimeout, "the kubeconfig reaches each control plane without DNS", func() string {
		config, err := clientcmd.Load([]byte(c.mustSlipway("get", "kubeconfig", c.w.key.Name)))
		c.must(err)
		c.must(clientcmd.WriteToFile(*config, path))
		names, servers := []string{config.CurrentContext}, map[string]string{}
		for name, each := range config.Contexts {
			servers[config.Clusters[each.Cluster].Server] = name
		}
		for _, host := range controlPlanes {
			name, found := servers["https://"+host.Address+":6443"]
			if !found {
				return fmt.Sprintf("no context leads to %s: %v", host.Name, servers)
			}
			names = append(names, name)
		}
		for _, name := range names {
			if got := user.kubectl("", "--context", name, "get", "nodes", "--request-timeout=5s"); got.exitCode != 0 {
				return fmt.Sprintf("context %s: %s", name, got)
			}
		}
		return ""
	})
}

// silence cuts a control plane off until Kubernetes has noticed that. Each other Node must stay Ready. first runs at once.
// It needs no management cluster.
func (c hostCluster) silence(victim, witness *testhosts.Host, first func()) {
	t, w := c.t, c.w.through(witness)
	before := w.nodes(t)
	c.must(victim.Silence(t.Context()))
	func() {
		defer func() { c.must(victim.EndSilence(context.Background())) }()
		first()
		w.awaitNode(t, victim.Name, false)
		for _, node := range before {
			if node.Name != victim.Name {
				w.expectReporting(t, node.Name) // from here on, it cannot become NotReady because of this fault
			}
		}
		for _, node := range w.nodes(t) {
			at := slices.IndexFunc(before, func(old corev1.Node) bool { return old.Name == node.Name })
			if node.Name != victim.Name && (!isReady(node) || !readySince(node).Equal(readySince(before[at]))) {
				t.Errorf("while %s was silent, the condition Ready of %s has changed at %s", victim.Name, node.Name, readySince(node))
			}
		}
	}()
	w.awaitNode(t, victim.Name, true)
	// Its kubelet may be restarting the API server, whose probes have failed without a quorum.
	own := c.w.through(victim)
	eventually(t, hostTimeout, "the API server of "+victim.Name+" is ready", func() string {
		got := own.kubectl("", "get", "--raw=/readyz", "--request-timeout=5s")
		return unless(got.stdout+got.stderr, "ok")
	})
}

func readySince(node corev1.Node) time.Time {
	at := slices.IndexFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool { return c.Type == corev1.NodeReady })
	return node.Status.Conditions[at].LastTransitionTime.Time
}

func (w *workloadCluster) awaitNode(t *testing.T, name string, ready bool) {
	t.Helper()
	eventually(t, hostTimeout, fmt.Sprintf("Ready of Node %s is %t", name, ready), func() string {
		node := &corev1.Node{}
		if err := w.api.Get(t.Context(), client.ObjectKey{Name: name}, node); err != nil {
			return err.Error()
		}
		return unless(fmt.Sprint(isReady(*node)), fmt.Sprint(ready))
	})
}

// expectReporting waits for a recent heartbeat of a kubelet. The condition Ready can be that of a snapshot.
func (w *workloadCluster) expectReporting(t *testing.T, node string) {
	t.Helper()
	eventually(t, hostTimeout, "the kubelet of "+node+" reports", func() string {
		lease := &coordinationv1.Lease{}
		if err := w.api.Get(t.Context(), client.ObjectKey{Namespace: corev1.NamespaceNodeLease, Name: node}, lease); err != nil {
			return err.Error()
		}
		if renewed := lease.Spec.RenewTime; renewed == nil || time.Since(renewed.Time) > 12*time.Second {
			return fmt.Sprint("its last heartbeat is from ", renewed)
		}
		return ""
	})
}

// releaseRented is deleteAndCompare, whose comparison leaves out /etc/hosts.
func (p *hostPool) releaseRented(cluster string) {
	p.deleteAndCompare(cluster)
	for _, host := range p.hosts {
		if names := p.on(host, "cat /etc/hosts"); strings.Contains(names, rentedEndpoint) {
			p.t.Errorf("/etc/hosts of %s still has the endpoint:\n%s", host.Name, names)
		}
	}
}
