// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

const iperfPod = `---
{apiVersion: v1, kind: Pod, metadata: {name: %s, labels: {app: iperf}}, spec: {nodeName: %s, hostNetwork: %t, terminationGracePeriodSeconds: 1,
  containers: [{name: iperf, image: %q, command: [iperf3, --server]}]}}
`

// startIperf runs a server in the Pod pod-HOST, and in the Pod host-HOST with the host's network. The result removes them.
func (r rentedTest) startIperf(hosts ...*testhosts.Host) (stop func()) {
	r.mustSlipway("image", "load", testhosts.Tools.String(), "--cluster", "prod")
	var manifests string
	for _, host := range hosts {
		manifests += fmt.Sprintf(iperfPod+iperfPod, "pod-"+host.Name, host.Name, false, testhosts.Tools, "host-"+host.Name, host.Name, true, testhosts.Tools)
	}
	r.w.mustKubectl(r.t, manifests, "apply", "-f", "-")
	r.w.mustKubectl(r.t, "", "wait", "pods", "-l", "app=iperf", "--for=condition=Ready", "--timeout=2m")
	return func() { r.w.mustKubectl(r.t, "", "delete", "pods", "-l", "app=iperf") }
}

func (r rentedTest) iperfAddress(host *testhosts.Host) string {
	pod := &corev1.Pod{}
	r.must(r.w.api.Get(r.t.Context(), keyOf("pod-"+host.Name), pod))
	return pod.Status.PodIP
}

// iperf returns the Mbit/s that have arrived.
func (r rentedTest) iperf(pod, address string, flags ...string) float64 {
	got := r.w.kubectl("", append([]string{"exec", pod, "--", "timeout", "60", "iperf3", "--json", "--client", address}, flags...)...)
	var report struct {
		End struct {
			Received struct {
				BitsPerSecond float64 `json:"bits_per_second"`
			} `json:"sum_received"`
		}
	}
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || got.exitCode != 0 || report.End.Received.BitsPerSecond == 0 {
		r.t.Fatalf("iperf3 from %s to %s %v: %v %.3000s", pod, address, flags, err, got)
	}
	return report.End.Received.BitsPerSecond / 1e6
}

// testLargeTransfer sends 50 MB in each direction through the link with the small MTU.
func (r rentedTest) testLargeTransfer(t *testing.T) {
	defer r.logRentedNetwork(t)
	wide, narrow := r.servers[0], r.servers[narrowHost]
	defer r.startIperf(wide, narrow)()
	logf(t, "%.0f Mbit/s to the narrow link, and %.0f from it",
		r.iperf("pod-"+wide.Name, r.iperfAddress(narrow), "--bytes=50M"), r.iperf("pod-"+narrow.Name, r.iperfAddress(wide), "--bytes=50M"))
}

// TestEncryptionSpeed takes turns between two Pods and a link between their hosts. docs/development/benchmarks.md has the method.
func TestEncryptionSpeed(t *testing.T) {
	long.Benchmark(t, "bench-encryption")
	hosts := rentedHosts(3)
	r := rentedTest{soak: &soak{hostCluster: hostCluster{hostPool: newRentedPool(t, hosts...)}, rented: true}, servers: hosts}
	r.add(nil, hosts...)
	r.rentedFile(version).apply("--wait=9m")
	r.w = r.waitForCluster(keyOf("prod"), 3, 0)
	a, b := hosts[0], hosts[1]
	defer r.startIperf(a, b)()
	mtu := strings.TrimSpace(r.w.kubectl("", "exec", "pod-"+a.Name, "--", "cat", "/sys/class/net/eth0/mtu").stdout)
	ends, keys := []*testhosts.Host{a, b}, make([]string, 2)
	for i, host := range ends {
		keys[i] = r.on(host, `systemd-run --quiet --collect --unit=by-hand --setenv=WG_PROCESS_FOREGROUND=1 wireguard-go by-hand
until wg set by-hand listen-port 41000 private-key <(wg genkey) 2>/dev/null; do [ $SECONDS -lt 30 ]; sleep 0.1; done; wg show by-hand public-key`)
		defer r.on(host, "systemctl stop by-hand")
	}
	for i, host := range ends {
		r.on(host, fmt.Sprintf(`wg set by-hand peer %s endpoint %s:41000 allowed-ips 198.18.0.0/30
ip address add 198.18.0.%d/30 dev by-hand; ip link set by-hand mtu %s up`, keys[1-i], ends[1-i].Address, i+1, mtu))
	}
	const turns = 5
	var pods, link []float64
	for range turns {
		pods = append(pods, r.iperf("pod-"+a.Name, r.iperfAddress(b), "--omit=1", "--time=3"))
		link = append(link, r.iperf("host-"+a.Name, "198.18.0.2", "--omit=1", "--time=3"))
	}
	median := func(figures []float64) float64 { return slices.Sorted(slices.Values(figures))[turns/2] }
	t.Logf("Pods:         median %4.0f Mbit/s of %.0f", median(pods), pods)
	t.Logf("link by hand: median %4.0f Mbit/s of %.0f", median(link), link)
	t.Logf("Pods / link:  %.2f with an MTU of %s; the aim is 0.9", median(pods)/median(link), mtu)
}
