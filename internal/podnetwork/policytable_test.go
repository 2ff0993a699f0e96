// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const routerNamespace = "slw-router"

var ownRanges = prefixes("10.244.1.0/24", "fd10:1::/64")

func routerWriter(t *testing.T) (w *tableWriter) {
	inNamespace(routerNamespace, func() { w = orPanic(newTableWriter(func() {})) })
	t.Cleanup(w.close)
	return w
}

// TestNetnsPoliciesMatchReference sends packets between three local Pods, two Pods of another node and a host outside.
func TestNetnsPoliciesMatchReference(t *testing.T) {
	tn := newRouter(t, routerNamespace)
	var hosts []*rawHost
	for i, subnet := range []int{1, 1, 1, 2, 2, 9} {
		hosts = append(hosts, tn.attach(routerNamespace, fmt.Sprint("veth", i), fmt.Sprintf("10.244.%d.%d", subnet, i+2), fmt.Sprintf("fd10:%d::%d", subnet, i+2)))
	}
	var attached []attachment
	inNamespace(routerNamespace, func() { attached = orPanic(readAttachments(ownRanges, t.TempDir())) })
	w, verdicts := routerWriter(t), map[bool]int{}
	for seed := range uint64(100) {
		g, in := generator{rand.New(rand.NewPCG(seed, 0))}, policyInput{Own: ownRanges, WithoutFib: seed%2 == 1}
		for _, name := range []string{"one", "two"} {
			in.Namespaces = append(in.Namespaces, objectOf[corev1.Namespace]("metadata: {name: %s, labels: %s}", name, g.labels()))
		}
		for i := range 1 + g.IntN(5) {
			in.Policies = append(in.Policies, g.policy(i))
		}
		pods, cached := make([]*corev1.Pod, 6), make([]*corev1.Pod, 5)
		for i := range cached {
			pods[i] = g.pod(hosts[i])
			cached[i] = trimForPolicies(pods[i]).(*corev1.Pod)
		}
		for _, first := range []bool{true, false} {
			in.Endpoints = findEndpoints(cached, ownRanges, attached)
			if orPanic(w.write(planPolicies(in, w.salt))) && !first {
				t.Fatalf("seed %d: the same objects caused a second write", seed)
			}
		}
		for range 500 {
			a, family, port, protocol := g.IntN(6), g.IntN(2), []int32{80, 81, 300, 301}[g.IntN(4)], g.IntN(3)
			b, name := (a+1+g.IntN(5))%6, []corev1.Protocol{"TCP", "UDP", "SCTP"}[protocol]
			from, to := party{pods[a], hosts[a].addresses[family].Addr()}, party{pods[b], hosts[b].addresses[family].Addr()}
			want := (a > 2 || referenceAllows(in, "Egress", from, to, name, port)) && (b > 2 || referenceAllows(in, "Ingress", to, from, name, port))
			if verdicts[want]++; hosts[a].delivers(t, hosts[b], family, []int{6, 17, 132}[protocol], port, want) != want {
				t.Fatalf("seed %d: %s to %s %s/%d: want delivered=%v\n%s", seed, from.address, to.address, name, port, want, memoKey(in))
			}
		}
	}
	if min(verdicts[true], verdicts[false]) < 5000 || w.disturbed.Load() {
		t.Errorf("verdicts %v, disturbed by its own writes: %v", verdicts, w.disturbed.Load())
	}
}

// TestNetnsPoliciesLarge replaces the rules of 2,000 policies and 10,000 Pods under traffic, and fails once in the middle.
func TestNetnsPoliciesLarge(t *testing.T) {
	tn := newRouter(t, routerNamespace)
	server, client := tn.attach(routerNamespace, "veth0", "10.244.1.2", "fd10:1::2"), tn.attach(routerNamespace, "veth1", "10.245.0.2", "fd10:2::2")
	in := policyInput{Own: ownRanges, Endpoints: []endpoint{{&corev1.Pod{}, server.addresses, server.link}}}
	for i := range 10000 {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": fmt.Sprint("a", i%200)}}}
		in.Endpoints = append(in.Endpoints, endpoint{Pod: pod, Addresses: prefixes(fmt.Sprintf("10.245.%d.%d/32", i/100, i%100*2))})
	}
	for i := range 2000 {
		in.Policies = append(in.Policies, objectOf[networkingv1.NetworkPolicy]("{metadata: {name: p%0252d}, spec: {policyTypes: [Ingress], ingress: ["+
			"{from: [{podSelector: {matchLabels: {app: a%d}}}], ports: [{port: %d}]}, {from: [{podSelector: {}}], ports: [{port: 80}]}]}}", i, i%200, 1000+i))
	}
	var rules *ruleset
	for round := range 3 {
		w, start, done := routerWriter(t), time.Now(), make(chan error, 1)
		rules = planPolicies(in, w.salt)
		if round == 1 {
			rules.Objects[3000] = filterObject{Name: "refused", Rules: []clause{jumpTo("absent")}}
		}
		go func() { _, err := w.write(rules); done <- err }()
		for finished := false; !finished; time.Sleep(100 * time.Microsecond) {
			finished = len(done) > 0
			for port, want := range map[int32]bool{80: true, 2801: true, 2802: false} {
				if (round > 0 || finished) && client.delivers(t, server, 0, unix.IPPROTO_TCP, port, want) != want {
					t.Fatalf("round %d, port %d: want delivered=%v; the write returns %v", round, port, want, <-done)
				}
			}
		}
		if err := <-done; (err != nil) != (round == 1) {
			t.Fatalf("round %d: %v", round, err)
		}
		t.Logf("round %d: %d sets and chains in %s", round, len(rules.Objects), time.Since(start))
		w.close()
	}
	w := routerWriter(t)
	if maps.Copy(w.chains, w.sets); !maps.Equal(w.chains, rules.names) {
		t.Errorf("the kernel has %d sets and chains; want %d", len(w.chains), len(rules.names))
	}
}

func TestNetnsPoliciesDropForgedSources(t *testing.T) {
	t.Run("with fib", func(t *testing.T) { checkForgedSources(t, ifForged, true) })
	t.Run("without fib", func(t *testing.T) { checkForgedSources(t, jumpTo("absent"), false) }) // ENOENT, as for a missing module
}

func checkForgedSources(t *testing.T, trial clause, accepted bool) {
	tn := newRouter(t, routerNamespace)
	inNamespace(routerNamespace, func() {
		if got, left := kernelAccepts(trial), orPanic(new(nftables.Conn).ListTables()); got != accepted || len(left) > 0 {
			t.Errorf("the trial returns %v and leaves %d tables", got, len(left))
		}
	})
	server, in := tn.attach(routerNamespace, "veth0", "10.244.1.2", "fd10:1::2"), policyInput{Own: ownRanges, WithoutFib: !accepted}
	forger := tn.attach(routerNamespace, "veth1", "10.244.1.3", "fd10:1::3")
	for _, h := range []*rawHost{server, forger} {
		in.Endpoints = append(in.Endpoints, endpoint{&corev1.Pod{}, h.addresses, h.link})
	}
	tn.must("ip", "netns", "exec", routerNamespace, "sh", "-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter")
	check := func(what string, want bool) {
		for family := range 2 {
			if forger.delivers(t, server, family, unix.IPPROTO_UDP, 80, want) != want {
				t.Errorf("%s, family %d: want delivered=%v", what, family, want)
			}
		}
	}
	w := routerWriter(t)
	orPanic(w.write(planPolicies(in, w.salt)))
	check("own address", true)
	for gateway, address := range map[string]string{"10.244.1.1": "10.244.2.2", "fd10:1::1": "fd10:2::2"} {
		tn.must("ip", "-n", forger.namespace, "addr", "add", address, "dev", "eth0", "nodad")
		tn.must("ip", "-n", forger.namespace, "route", "replace", "default", "via", gateway, "src", address)
	}
	check("address of another Pod", false)
	flushRuleset(routerNamespace)
	check("without rules", true)
}

func flushRuleset(namespace string) {
	inNamespace(namespace, func() {
		conn := &nftables.Conn{}
		conn.FlushRuleset()
		orPanic(0, conn.Flush())
	})
}
