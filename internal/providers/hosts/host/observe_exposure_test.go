// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// exposedHost has a firewall that closes the kubelet's port.
type exposedHost struct {
	fakeRemote
	tried []int32
}

func (*exposedHost) Listeners(context.Context, *hostsv1.Host) (map[int32]string, error) {
	return map[int32]string{22: "sshd", 80: "nginx", 111: "", 6443: "kube-apiserver", 9100: "node_exporter", 10250: "kubelet", 32000: "kube-proxy"}, nil
}

func (h *exposedHost) Answering(_ context.Context, _ *hostsv1.Host, ports []int32) ([]int32, error) {
	h.tried = append(h.tried, ports...)
	return slices.DeleteFunc(ports, func(port int32) bool { return port == 10250 }), nil
}

type shopCluster struct{ engine.Workloads }

func (shopCluster) Reader(context.Context, engine.Key) (client.Reader, error) {
	return shopReader{}, nil
}

type shopReader struct{ client.Reader }

func (shopReader) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	switch name := (metav1.ObjectMeta{Namespace: "shop", Name: "web"}); list := list.(type) {
	case *corev1.ServiceList:
		list.Items = []corev1.Service{{ObjectMeta: name}, {Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Protocol: "TCP", Port: 9100}}}}}
		list.Items[0].Spec.Ports = []corev1.ServicePort{{Protocol: "TCP", Port: 80, NodePort: 30080}, {Protocol: "UDP", Port: 443}}
		list.Items[0].Spec.HealthCheckNodePort, list.Items[0].Status.LoadBalancer.Ingress = 32000, []corev1.LoadBalancerIngress{{IP: "203.0.113.1"}}
	case *corev1.PodList:
		list.Items = []corev1.Pod{{ObjectMeta: name}}
		list.Items[0].Spec.Containers = []corev1.Container{{Ports: []corev1.ContainerPort{{Protocol: "TCP", HostPort: 8081}, {Protocol: "TCP"}}}}
	}
	return nil
}

func TestCheckListsOpenPorts(t *testing.T) {
	const want = `these ports of 203.0.113.1 answer from outside, as seen from the management cluster:
22/TCP      SSH
80/TCP      Service shop/web
111/TCP     another program
6443/TCP    the Kubernetes API
8081/TCP    hostPort of Pod shop/web
9100/TCP    the program node_exporter
30080/TCP   NodePort of Service shop/web
32000/TCP   health check of Service shop/web
443/UDP     Service shop/web (not tried: only TCP has to answer)`
	remote, s := &exposedHost{}, Snapshot{Host: &hostsv1.Host{}, Cluster: &clusterv1.Cluster{}}
	s.Host.Spec.Address, s.Inspection.Facts.Joined = "203.0.113.1", true
	check := func(request string, workloads engine.Workloads) string {
		s.Host.Annotations = map[string]string{hostsv1.CheckAnnotation: request}
		s.OpenPorts = (&observer{remote: remote}).observeOpenPorts(t.Context(), workloads, s)
		s.Host.Status = Plan(s).Status
		return hosts.OpenPorts(s.Host)
	}
	for range 2 {
		if got := check(hosts.PortsRequest+"1", shopCluster{}); got != want || fmt.Sprint(remote.tried) != "[80 111 6443 8081 9100 10250 30080 32000]" {
			t.Errorf("it has tried %v, and says:\n%s", remote.tried, got)
		}
	}
	if got := check("of host add", shopCluster{}); got != "" {
		t.Errorf("another check says:\n%s", got)
	}
	if got := check(hosts.PortsRequest+"2", nil); !strings.Contains(got, "the ports of Services and Pods were not tried") {
		t.Errorf("without the cluster's API, it says:\n%s", got)
	}
	remote.tried, s.Others = nil, []hostsv1.Host{{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: s.Host.Spec}}
	if got := check(hosts.PortsRequest+"3", shopCluster{}); !strings.Contains(got, "several Hosts have this address") || remote.tried != nil {
		t.Errorf("behind a router, it has tried %v, and says:\n%s", remote.tried, got)
	}
}
