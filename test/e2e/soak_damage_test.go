// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/slipway-project/slipway/test/testhosts"
)

const edgePort = ":8081"

// damage returns the first difference from a working application on a whole cluster. It relies on no report of Slipway.
func (s *soak) damage(since time.Time) string {
	if problem := s.client.problem(since); problem != "" {
		return problem
	}
	if s.process == nil {
		return "the management cluster is off"
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second)
	defer cancel()
	nodes := &corev1.NodeList{}
	if err := s.w.api.List(ctx, nodes); err != nil {
		return err.Error()
	}
	if problem := s.workloadProblem(ctx); problem != "" {
		return problem
	}
	for _, node := range nodes.Items {
		if problem := s.nodeProblem(node); problem != "" {
			return node.Name + ": " + problem
		}
		if problem := s.rentedProblem(s.hosts[node.Name], len(nodes.Items)-1); problem != "" {
			return node.Name + ": " + problem
		}
	}
	return ""
}

func (s *soak) workloadProblem(ctx context.Context) string {
	deployments, daemonSets, whole := &appsv1.DeploymentList{}, &appsv1.DaemonSetList{}, map[string]bool{}
	if err := cmp.Or(s.w.api.List(ctx, deployments), s.w.api.List(ctx, daemonSets)); err != nil {
		return err.Error()
	}
	for _, each := range deployments.Items {
		whole[each.Name] = each.Status.ReadyReplicas >= max(1, *each.Spec.Replicas)
	}
	for _, each := range daemonSets.Items {
		whole[each.Name] = each.Status.NumberReady >= max(1, each.Status.DesiredNumberScheduled)
	}
	loadBalancer := []string{"slipway-metallb-controller", "slipway-metallb-speaker"}
	if s.rented {
		loadBalancer = []string{"slipway-node-addresses"}
	}
	for _, name := range append(loadBalancer, "coredns", "kube-proxy", "slipway-network", "slipway-local-path", "slipway-metrics-server", "web", "edge") {
		if !whole[name] {
			return name + " lacks ready Pods"
		}
	}
	return ""
}

func (s *soak) nodeProblem(node corev1.Node) string {
	if !isReady(node) || node.Spec.Unschedulable {
		return "the Node is not ready for Pods"
	}
	host, services, programs := s.hosts[node.Name], "kubelet containerd", "kube-proxy slipway-network"
	ofControlPlanes := " slipway-failover"
	if s.rented {
		services += " slipway-api"
	} else {
		programs += " metallb-speaker"
		ofControlPlanes += " slipway-endpoint"
	}
	if problem := unless(s.client.get(host.Address+edgePort, "/cgi-bin/relay"), "1"); problem != "" {
		return "the way from its hostPort to the Service: " + problem
	}
	if isControlPlaneNode(node) {
		services += ofControlPlanes
		programs += " etcd kube-scheduler kube-controller"
		if problem := s.apiServerProblem(host.Address, "kubernetes"); problem != "" {
			return problem
		}
	}
	missing, err := host.Run(s.t.Context(), `for each in `+programs+`; do grep -qsx $each /proc/[0-9]*/comm || echo "$each does not run"; done
for each in `+services+`; do systemctl is-active --quiet $each || echo "$each is stopped"; done
ls /etc/cni/net.d/*.conflist >/dev/null`)
	if err != nil {
		return err.Error()
	}
	return missing
}

// rentedProblem looks at the parts that only the node of a rented host has.
func (s *soak) rentedProblem(host *testhosts.Host, peers int) string {
	if !s.rented {
		return ""
	}
	if problem := unless(s.client.sql(host.Address, "select 1"), "1"); problem != "" {
		return "the Service on its address: " + problem
	}
	missing, err := host.Run(s.t.Context(), fmt.Sprintf(`grep -qFw %[1]s /etc/hosts || echo "/etc/hosts lacks the endpoint"
nft list tables | grep -q ' slipway-api$' || echo "the table slipway-api is missing"
timeout 3 bash -c ': </dev/tcp/%[1]s/6443' || echo "the endpoint does not answer"
peers=$(wg show slipway-wg peers | wc -l); [ $peers = %[2]d ] || echo "WireGuard has $peers peers instead of %[2]d"`, rentedEndpoint, peers))
	if err != nil {
		return err.Error()
	}
	return missing
}

// apiServerProblem is empty if one API server is ready, which includes its etcd member, and its certificate has the name.
func (s *soak) apiServerProblem(address, name string) string {
	config, err := clientcmd.BuildConfigFromFlags("", s.w.kubeconfig)
	s.must(err)
	config.ServerName = name
	security, err := rest.TLSConfigFor(config)
	s.must(err)
	direct := http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DialContext: s.network.Dial, TLSClientConfig: security, DisableKeepAlives: true}}
	response, err := direct.Get("https://" + address + ":6443/readyz")
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Sprint("the API server answers ", response.Status)
	}
	return ""
}
