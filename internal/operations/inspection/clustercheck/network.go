// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/addons"
)

// fetchScript prints ADDRESS=large, ADDRESS=small or ADDRESS=nothing for each argument. It uses TCP, because ping needs a capability.
const fetchScript = `size() { timeout "$1" wget -q -Y off -O - "http://$2" 2>/dev/null | wc -c; }
for to; do
  if [ "$(size 2 "$to/small")" != 6 ]; then echo "$to=nothing"
  elif [ "$(size 4 "$to/large")" != 200000 ]; then echo "$to=small"
  else echo "$to=large"; fi &
done; wait`

// lookupScript asks for the record of type $1 of the Service $2. A Pod's first search domain is that of its namespace.
const lookupScript = `timeout 3 nslookup -type="$1" "$2.$(awk '/^search/ { print $2 }' /etc/resolv.conf)." 2>&1 || echo "(no answer)"`

// fullMesh is the number of Pods up to which each connects to all others.
const fullMesh = 10

var (
	errUnreachable = errors.New("no connection")
	errOnlySmall   = errors.New("small packets arrive, but large packets are lost")
)

// fetch returns the problem of each address that has one.
func (r *run) fetch(ctx context.Context, from *corev1.Pod, addresses ...string) (map[string]error, error) {
	return r.fetchAt(ctx, from, port, addresses...)
}

func (r *run) fetchAt(ctx context.Context, from *corev1.Pod, port int, addresses ...string) (map[string]error, error) {
	var targets []string
	for _, address := range addresses {
		targets = append(targets, net.JoinHostPort(address, strconv.Itoa(port)))
	}
	text, err := r.shell(ctx, from, fetchScript, targets...)
	if err != nil {
		return nil, err
	}
	found, words := map[string]error{}, strings.Fields(text)
	for i, target := range targets {
		switch {
		case slices.Contains(words, target+"=nothing"):
			found[addresses[i]] = errUnreachable
		case slices.Contains(words, target+"=small"):
			found[addresses[i]] = errOnlySmall
		case !slices.Contains(words, target+"=large"):
			return nil, fmt.Errorf("%w: its output is incomplete", errExec)
		}
	}
	return found, nil
}

// connect accepts the loss of large packets, which only the check network reports.
func (r *run) connect(ctx context.Context, from *corev1.Pod, address string) error {
	found, err := r.fetch(ctx, from, address)
	if errors.Is(found[address], errUnreachable) {
		return fmt.Errorf("%w to %s", errUnreachable, address)
	}
	return err
}

// peers returns the Pods to which Pod i connects. In a large cluster their distances double, so near and far nodes are among them.
func peers(i, count int) (list []int) {
	for distance := 1; distance < count; distance++ {
		if count <= fullMesh || distance&(distance-1) == 0 {
			list = append(list, (i+distance)%count)
		}
	}
	return list
}

func (r *run) checkNetwork(ctx context.Context) Result {
	missed := make([][]string, len(r.pods)) // the nodes that each Pod does not reach
	found := r.onEachPod(ctx, func(i int, pod *corev1.Pod) error {
		nodeOf := map[string]string{}
		for _, peer := range peers(i, len(r.pods)) {
			for _, address := range r.pods[peer].Status.PodIPs {
				nodeOf[address.IP] = r.pods[peer].Spec.NodeName
			}
		}
		bad, err := r.fetch(ctx, pod, slices.Collect(maps.Keys(nodeOf))...)
		if err != nil {
			return err
		}
		missed[i] = nil
		for _, address := range slices.Sorted(maps.Keys(bad)) {
			missed[i], err = append(missed[i], nodeOf[address]), cmp.Or(err, fmt.Errorf("download from %s on %s: %w", address, nodeOf[address], bad[address]))
		}
		return err
	})
	advice := "The Pod network does not run there, or a firewall between the nodes drops its packets. " + r.seeWhy()
	if len(found) > 0 && errors.Is(found[slices.Min(slices.Collect(maps.Keys(found)))], errOnlySmall) {
		advice = "The MTU of the Pods is larger than that of the path between the nodes. Compare the MTUs of the nodes' interfaces, switches and tunnels."
	}
	if node := r.commonNode(missed); node != "" {
		advice = fmt.Sprintf("Node %s is part of every failed path. %s", node, advice)
	}
	return found.result(passed("Pods exchange large packets on %d paths", len(r.pods)*len(peers(0, len(r.pods)))), advice)
}

// commonNode returns the only node that is at one end of all failed paths, if there is one.
func (r *run) commonNode(missed [][]string) string {
	paths, ends := 0, map[string]int{}
	for i, nodes := range missed {
		for _, node := range nodes {
			paths++
			ends[node]++
			ends[r.pods[i].Spec.NodeName]++
		}
	}
	maps.DeleteFunc(ends, func(_ string, count int) bool { return count < paths })
	if len(ends) != 1 {
		return ""
	}
	return slices.Collect(maps.Keys(ends))[0]
}

func newService(serviceName string, serviceType corev1.ServiceType) *corev1.Service {
	return &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: serviceName}, Spec: corev1.ServiceSpec{
		Type: serviceType, Selector: map[string]string{"backend": "true"}, Ports: []corev1.ServicePort{{Port: port}},
	}}
}

func (r *run) checkService(ctx context.Context) Result {
	found := r.onEachPod(ctx, func(_ int, pod *corev1.Pod) error { return r.connect(ctx, pod, r.service.Spec.ClusterIP) })
	return found.result(passed("each Pod reaches a Service"), "If the check network passes, kube-proxy or kube-controller-manager does not work. "+r.seeWhy())
}

func (r *run) checkDNS(ctx context.Context) Result {
	address, record := r.service.Spec.ClusterIP, "a"
	if strings.Contains(address, ":") {
		record = "aaaa"
	}
	advice := "If the checks network and service pass, read the log of CoreDNS in the workload cluster: kubectl logs -n kube-system -l k8s-app=kube-dns"
	if dns, err := r.api.AppsV1().Deployments(metav1.NamespaceSystem).Get(ctx, addons.CoreDNS, metav1.GetOptions{}); err == nil {
		if ptr.Deref(dns.Spec.Replicas, 1) == 0 {
			advice = "CoreDNS is scaled to 0. In the workload cluster, run: kubectl scale deployment coredns -n kube-system --replicas 2"
		} else if dns.Status.ReadyReplicas == 0 {
			advice = "No Pod of CoreDNS is ready. " + r.seeWhy()
		}
	}
	return r.onEachPod(ctx, func(_ int, pod *corev1.Pod) error {
		text, err := r.shell(ctx, pod, lookupScript, record, r.service.Name)
		return cmp.Or(err, expectWord(text, address))
	}).result(passed("each Pod resolves the name of a new Service"), advice)
}
