// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"
)

func TestJudge(t *testing.T) {
	good, silent, dead := round{}, round{dns: errNoAnswer}, round{dns: errNoAnswer, service: errNoAnswer}
	always := func(r round) []round { return slices.Repeat([]round{r}, 20) }
	later := func(r round) []round { return append([]round{good}, always(r)...) }
	for name, c := range map[string]struct {
		rounds         []round
		young, guessed bool
		want           string
	}{
		"new agent":             {rounds: always(dead), young: true},
		"never any rules":       {rounds: always(dead), want: servicesFail},
		"no kube-proxy":         {rounds: always(round{dns: errNoAnswer, service: errNoAnswer, proxy: unix.ECONNREFUSED})},
		"no CoreDNS":            {rounds: always(silent), guessed: true},
		"CoreDNS starts slowly": {rounds: always(round{dns: errRefused})},
		"DNS never answered":    {rounds: always(silent), want: dnsFails},
		"DNS ends":              {rounds: later(round{dns: errRefused}), young: true, guessed: true, want: dnsFails},
		"Services end":          {rounds: later(dead), young: true, want: servicesFail},
		"only the API is down":  {rounds: later(round{service: errRefused})},
		"single losses":         {rounds: []round{good, dead, dead, good, dead, dead}},
		"single success":        {rounds: append(later(dead), good), want: servicesFail},
		"recovery":              {rounds: append(later(dead), good, good)},
		"starved":               {rounds: later(round{dns: errStarved})},
		"kube-proxy hangs":      {rounds: later(round{proxy: context.DeadlineExceeded}), want: servicesFail},
		"policy for Pods":       {rounds: later(round{dns: errNoAnswer, dnsPolicy: dnsPolicy{isolated: true}})},
		"policy against all":    {rounds: later(round{dnsPolicy: dnsPolicy{true, "deny"}}), want: dnsFails + "NetworkPolicy kube-system/deny"},
	} {
		checks, uptime := checker{guessed: c.guessed}, time.Hour
		if c.young {
			uptime = time.Second
		}
		for _, r := range c.rounds {
			checks.judge(r, uptime)
		}
		if !strings.HasPrefix(checks.problem, c.want) || c.want == "" && checks.problem != "" {
			t.Errorf("%s: %q; want %q", name, checks.problem, c.want)
		}
	}
}

func TestAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			lost  int32
			stall time.Duration
			want  error
		}{{2, 0, nil}, {3, 0, errNoAnswer}, {3, time.Second, errStarved}} {
			var sent atomic.Int32
			_, err := attempt(t.Context(), func(ctx context.Context) (bool, error) {
				if sent.Add(1) <= c.lost {
					<-ctx.Done()
					time.Sleep(c.stall)
				}
				return true, ctx.Err()
			})
			if sprint(err) != sprint(c.want) {
				t.Errorf("%+v: %v", c, err)
			}
		}
	})
}

func TestChecksInIPv6(t *testing.T) {
	env := map[string]string{"KUBERNETES_SERVICE_HOST": "fd00::1", "KUBERNETES_SERVICE_PORT": "443"}
	r := newChecker(func(name string) string { return env[name] }).resolver
	if r.server != netip.MustParseAddrPort("[fd00::a]:53") || reverseName(r.api) != "1."+strings.Repeat("0.", 29)+"d.f.ip6.arpa." {
		t.Errorf("%s, %s", r.server, reverseName(r.api))
	}
}

func TestEffectOnDNS(t *testing.T) {
	for specs, want := range map[string]dnsPolicy{
		"[{}]":                                   {true, "p"},
		"[{podSelector: {matchLabels: {a: b}}}]": {},
		"[{ingress: [{ports: [{protocol: TCP}]}]}]":            {true, "p"},
		"[{}, {ingress: [{ports: [{protocol: UDP}]}]}]":        {isolated: true},
		"[{}, {ingress: [{from: [{namespaceSelector: {}}]}]}]": {isolated: true},
	} {
		var list []networkingv1.NetworkPolicySpec
		if err := yaml.UnmarshalStrict([]byte(specs), &list); err != nil {
			t.Fatal(err)
		}
		var policies []*networkingv1.NetworkPolicy
		for _, spec := range list {
			p := &networkingv1.NetworkPolicy{Spec: spec}
			p.Namespace, p.Name, p.Spec.PolicyTypes = "kube-system", "p", []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}
			policies = append(policies, p)
		}
		if got := effectOnDNS(policies); got != want {
			t.Errorf("%s: %+v", specs, got)
		}
	}
}
