// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	encoding "encoding/binary"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/clients"
)

// podManifests contain a Deployment of pause pods, one for each worker, and a Deployment with a Service that answers HTTP. The
// server is CoreDNS with its health check, because the node image contains it.
const podManifests = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: pause}
spec:
  replicas: %d
  selector: {matchLabels: {app: pause}}
  template:
    metadata: {labels: {app: pause}}
    spec:
      terminationGracePeriodSeconds: 1
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: pause}}}
      containers:
      - {name: pause, image: "%s"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: server}
data:
  Corefile: |
    .:5353 {
      health :8080
      whoami
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: server}
spec:
  selector: {matchLabels: {app: server}}
  template:
    metadata: {labels: {app: server}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: coredns
        image: "%s"
        args: [-conf, /etc/coredns/Corefile]
        readinessProbe: {httpGet: {path: /health, port: 8080}, periodSeconds: 1}
        volumeMounts:
        - {name: config, mountPath: /etc/coredns}
      volumes:
      - {name: config, configMap: {name: server}}
---
apiVersion: v1
kind: Service
metadata: {name: server}
spec:
  type: NodePort
  selector: {app: server}
  ports: [{port: 80, targetPort: 8080}]
`

// startPods creates the podManifests and waits for their pods.
func (w *workloadCluster) startPods(t *testing.T, workers int) *corev1.Service {
	t.Helper()
	manifests := fmt.Sprintf(podManifests, workers, w.imageInNodes(t, "registry.k8s.io/pause:"), w.newestImage(t, "registry.k8s.io/coredns/coredns:"))
	w.mustKubectl(t, manifests, "apply", "-f", "-")
	w.mustKubectl(t, "", "rollout", "status", "deployment/pause", "deployment/server", "--timeout=2m")
	service := &corev1.Service{}
	if err := w.api.Get(t.Context(), keyOf("server"), service); err != nil {
		t.Fatal(err)
	}
	return service
}

// testPods checks that pods on all workers reach a pod on one of them through its Service, by address and by name.
func (w *workloadCluster) testPods(t *testing.T, workers int) {
	service := w.startPods(t, workers)
	dns := &corev1.Service{}
	if err := w.api.Get(t.Context(), client.ObjectKey{Namespace: "kube-system", Name: "kube-dns"}, dns); err != nil {
		t.Fatal(err)
	}
	address := netip.MustParseAddr(service.Spec.ClusterIP)
	server := w.runningPods(t, "server")[0]
	pods := w.runningPods(t, "pause")
	nodes := map[string]bool{}
	remote := 0
	for _, pod := range pods {
		nodes[pod.Spec.NodeName] = true
		if pod.Spec.NodeName != server.Spec.NodeName {
			remote++
		}
		eventually(t, reportTimeout, "pod on "+pod.Spec.NodeName+" reaches the Service, whose pod is on "+server.Spec.NodeName, func() string {
			answer, err := w.requestFromPod(t, pod, netip.AddrPortFrom(address, 80), []byte("GET /health HTTP/1.0\r\n\r\n"))
			if err != nil || !strings.HasPrefix(answer, "HTTP/1.0 200 OK") || !strings.HasSuffix(answer, "OK") {
				return fmt.Sprintf("answer %q, %v", answer, err)
			}
			return ""
		})
		eventually(t, reportTimeout, "pod on "+pod.Spec.NodeName+" resolves the name of the Service", func() string {
			found, err := w.resolveFromPod(t, pod, netip.MustParseAddr(dns.Spec.ClusterIP), "server.default.svc.cluster.local.")
			if err != nil || found != address {
				return fmt.Sprintf("found %s, %v; want %s", found, err, address)
			}
			return ""
		})
	}
	if len(nodes) != workers || remote != workers-1 {
		t.Errorf("pause pods run on %d nodes, and %d of them on another node than the server; want %d nodes", len(nodes), remote, workers)
	}
	w.mustKubectl(t, "", "delete", "deployment/pause", "deployment/server", "service/server", "configmap/server", "--timeout=4m")
}

func (w *workloadCluster) runningPods(t *testing.T, app string) []corev1.Pod {
	t.Helper()
	list := &corev1.PodList{}
	if err := w.api.List(t.Context(), list, client.InNamespace("default"), client.MatchingLabels{"app": app}); err != nil {
		t.Fatal(err)
	}
	running := slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool {
		return pod.Status.Phase != corev1.PodRunning || pod.DeletionTimestamp != nil
	})
	if len(running) == 0 {
		t.Fatalf("no pod of %s is running", app)
	}
	return running
}

// probeService sends a request every second to the Service, through its port on a worker.
func (w *workloadCluster) probeService(t *testing.T, service *corev1.Service) *probe {
	t.Helper()
	nodes := w.nodes(t)
	node := nodes[len(nodes)-1]
	at := slices.IndexFunc(node.Status.Addresses, func(address corev1.NodeAddress) bool { return address.Type == corev1.NodeInternalIP })
	if at < 0 || service.Spec.Ports[0].NodePort == 0 {
		t.Fatalf("Node %s has no address, or Service %s has no node port: %v", node.Name, service.Name, service.Spec.Ports)
	}
	url := fmt.Sprintf("http://%s/health", net.JoinHostPort(node.Status.Addresses[at].Address, strconv.Itoa(int(service.Spec.Ports[0].NodePort))))
	newConnections := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	return startProbe(t, "Deployment through its Service", time.Second, clients.Timeout, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		response, err := newConnections.Do(request)
		if err != nil {
			return err
		}
		defer func() { _ = response.Body.Close() }()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("answer %s", response.Status)
		}
		return nil
	})
}

// requestFromPod sends a request over TCP from the network namespace of a pod, and returns the answer until the server
// closes the connection or is silent for 3 seconds. The node sends it, because the pod's program (pause) cannot.
func (w *workloadCluster) requestFromPod(t *testing.T, pod corev1.Pod, to netip.AddrPort, request []byte) (string, error) {
	t.Helper()
	id := strings.TrimPrefix(pod.Status.ContainerStatuses[0].ContainerID, "containerd://")
	var octal strings.Builder
	for _, b := range request {
		fmt.Fprintf(&octal, "\\%03o", b)
	}
	const script = `pid=$(ctr -n k8s.io tasks ls | awk '$1 == "%s" { print $2 }') && [ -n "$pid" ] || exit 9
timeout 10 nsenter -t "$pid" -n bash -c 'exec 3<>/dev/tcp/%s/%d || exit 1; printf "%s" >&3; timeout 3 cat <&3 || true'`
	return w.exec(t, pod.Spec.NodeName, fmt.Sprintf(script, id, to.Addr(), to.Port(), octal.String()))
}

// resolveFromPod resolves a name by the cluster's DNS, from the network namespace of a pod.
func (w *workloadCluster) resolveFromPod(t *testing.T, pod corev1.Pod, server netip.Addr, name string) (netip.Addr, error) {
	t.Helper()
	query := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: 7, RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName(name), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}},
	}
	packed, err := query.Pack()
	if err != nil {
		t.Fatal(err)
	}
	// Over TCP, the length precedes each message.
	framed := encoding.BigEndian.AppendUint16(nil, uint16(len(packed)))
	answer, err := w.requestFromPod(t, pod, netip.AddrPortFrom(server, 53), append(framed, packed...))
	if err != nil {
		return netip.Addr{}, err
	}
	if len(answer) < 2 {
		return netip.Addr{}, fmt.Errorf("the answer has only %d bytes", len(answer))
	}
	var message dnsmessage.Message
	if err := message.Unpack([]byte(answer[2:])); err != nil {
		return netip.Addr{}, err
	}
	for _, record := range message.Answers {
		if a, ok := record.Body.(*dnsmessage.AResource); ok {
			return netip.AddrFrom4(a.A), nil
		}
	}
	return netip.Addr{}, fmt.Errorf("no address in the answer (%s)", message.RCode)
}
