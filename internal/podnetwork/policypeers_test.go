// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
)

func TestFindEndpoints(t *testing.T) {
	var pods []*corev1.Pod
	for _, text := range []string{
		"metadata: {name: host}, spec: {hostNetwork: true}, status: {podIPs: [{ip: 192.168.0.2}]}",
		"metadata: {name: done}, status: {phase: Succeeded, podIPs: [{ip: 10.244.2.2}]}",
		"metadata: {name: failed}, status: {phase: Failed, podIPs: [{ip: 10.244.2.3}]}",
		"metadata: {name: successor, creationTimestamp: '2026-01-02T00:00:00Z'}, status: {podIPs: [{ip: 10.244.2.4}]}",
		"metadata: {name: older, creationTimestamp: '2026-01-01T00:00:00Z'}, status: {podIPs: [{ip: 10.244.2.4}]}",
		"metadata: {name: ending, creationTimestamp: '2026-01-03T00:00:00Z', deletionTimestamp: '2026-01-04T00:00:00Z'}, " +
			"status: {podIPs: [{ip: 10.244.2.4}, {ip: 'fd10:2::4'}]}",
		"metadata: {name: before-reboot}, status: {podIPs: [{ip: 10.244.1.2}, {ip: 10.244.1.4}]}",
		"metadata: {name: starting, namespace: one, uid: a}, " +
			"spec: {initContainers: [{ports: [{name: init}]}, {restartPolicy: Always, ports: [{name: sidecar}, {containerPort: 1}]}]}",
		"metadata: {name: static, namespace: one, uid: mirror, annotations: {kubernetes.io/config.mirror: b}}",
		"metadata: {name: impostor, namespace: two, annotations: {kubernetes.io/config.mirror: b}}",
	} {
		pods = append(pods, trimForPolicies(objectOf[corev1.Pod]("{%s}", text)).(*corev1.Pod))
	}
	var got []string
	for _, e := range findEndpoints(pods, ownRanges, []attachment{
		{"veth0", prefixes("10.244.1.2/32"), "one/a"}, {"veth1", prefixes("10.244.1.3/32"), "one/b"}, {"veth2", prefixes("10.244.1.4/32"), "one/unknown"},
	}) {
		got = append(got, fmt.Sprint(e.Name, e.Addresses, len(namedPorts(e.Pod))))
	}
	want := []string{"ending[fd10:2::4/128] 0", "starting[10.244.1.2/32] 1", "static[10.244.1.3/32] 0", "successor[10.244.2.4/32] 0"}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("got %q; want %q", got, want)
	}
}

func TestBlockAddresses(t *testing.T) {
	for block, want := range map[string]string{
		"cidr: 010.0.0.1/8, except: [10.64.0.0/10]": "[10.0.0.0/10 10.128.0.0/9]",
		"cidr: 10.0.0.0/8, except: [invalid]":       "[]",
	} {
		if got := fmt.Sprint(blockAddresses(objectOf[networkingv1.IPBlock]("{%s}", block))); got != want {
			t.Errorf("%s: got %s; want %s", block, got, want)
		}
	}
}

// cniResult has the form of libcni's files.
func cniResult(link, uid string) string {
	return fmt.Sprintf(`{"kind":"cniCacheV1","networkName":"slipway","cniArgs":[["K8S_POD_UID",%q],["K8S_POD_NAMESPACE","default"]],`+
		`"result":{"interfaces":[{"name":%q},{"name":"eth0","sandbox":"/var/run/netns/cni-1"}]}}`, uid, link)
}

func FuzzParseResult(f *testing.F) {
	f.Add([]byte(cniResult("veth0", "a")))
	f.Add([]byte(cniResult("veth0", "a")[:120]))
	f.Fuzz(func(t *testing.T, content []byte) {
		for link, found := range parseResult(content) {
			if len(found.Owner) < 2 {
				t.Errorf("link %q has the owner %q", link, found.Owner)
			}
		}
	})
}
