// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// checkInterval separates two rounds of checks, and doubtInterval while one begins or ceases to fail.
	checkInterval, doubtInterval = 4 * time.Second, 500 * time.Millisecond
	checkTimeout                 = 2 * time.Second
	// A check fails after roundsToFail in a row, and passes again after roundsToPass. The kubelet waits another 10 to 15 seconds.
	roundsToFail, roundsToPass = 3, 2
	// roundsToHang are a minute. kube-proxy requests no processor time, so it is the first to starve.
	roundsToHang = 10
	// startGrace is the time in which a check that has never passed does not count. So a new agent is ready at once, and rollouts continue.
	startGrace = time.Minute
	// guessLimit is the time for which the agent tries a DNS address that it has only derived.
	guessLimit = 15 * time.Minute
)

// The management cluster recognizes a report by these beginnings (internal/model/addons).
const servicesFail, dnsFails, podsCutOff = "Services fail: ", "DNS fails: ", "Pods are cut off: "

// verdict ignores single results of a check.
type verdict struct {
	problem  string
	contrary int // consecutive results that differ from problem
}

func (v *verdict) note(problem string) {
	v.contrary++
	if problem == v.problem {
		v.contrary = 0
	} else if v.contrary >= roundsToFail || problem == "" && v.contrary >= roundsToPass {
		*v = verdict{problem: problem}
	}
}

// round has the results of all checks.
type round struct {
	service, dns, proxy error
	dnsPolicy           dnsPolicy
	obstacle            string
}

// checker tries DNS and a Service from this node. It reports through the agent's readiness, so it needs no right to write, and the
// kubelet publishes only changes.
type checker struct {
	service  netip.AddrPort // of the API server
	resolver resolver
	guessed  bool // the Service kube-dns was missing when this container started

	serviceWorked, dnsWorked bool
	proxySilent              int
	verdict
}

// newChecker reads the variables that the kubelet sets for the Services of the Pod's namespace. It returns nil outside a Pod.
func newChecker(getenv func(string) string) *checker {
	service, err := netip.ParseAddrPort(net.JoinHostPort(getenv("KUBERNETES_SERVICE_HOST"), getenv("KUBERNETES_SERVICE_PORT")))
	if err != nil {
		return nil
	}
	server, err := netip.ParseAddr(getenv("KUBE_DNS_SERVICE_HOST"))
	if err != nil {
		server = service.Addr()
		for range 9 { // kubeadm takes the tenth address of the range
			server = server.Next()
		}
	}
	return &checker{service: service, guessed: err != nil, resolver: resolver{server: netip.AddrPortFrom(server, 53), api: service.Addr()}}
}

func (c *checker) run(ctx context.Context, log *slog.Logger, policies *enforcer, report func(string)) {
	filter := forwardFilter{family: byte(family(c.service.Addr().Is6()))}
	for started := time.Now(); ctx.Err() == nil; {
		r := c.try(ctx, !c.guessed || c.dnsWorked || time.Since(started) < guessLimit)
		r.dnsPolicy, r.obstacle = policies.onDNS(), filter.obstacle()
		before := c.problem
		c.judge(r, time.Since(started))
		if c.problem != before {
			log.Warn(cmp.Or(c.problem, "Services and DNS work again"))
			report(c.problem)
			if c.problem != "" && r.service != nil {
				resyncProxy() // for rules that were lost while no agent had a copy
			}
		}
		pause := checkInterval
		if c.contrary > 0 {
			pause = doubtInterval
		}
		time.Sleep(pause)
	}
}

// try needs the second Service only if DNS is slow or fails, because its answer has passed a Service.
func (c *checker) try(ctx context.Context, withDNS bool) (r round) {
	service := sync.OnceValue(func() error { return reachService(ctx, c.service) })
	early := time.AfterFunc(checkTimeout/4, func() { _ = service() })
	r.dns = errNotTried
	if withDNS {
		r.dns = c.resolver.check(ctx)
	}
	early.Stop()
	if r.dns != nil {
		r.service = service()
	}
	_, r.proxy = proxyMode(ctx)
	return r
}

// judge counts a failure only with evidence that the cluster has that part: it has worked, or kube-proxy runs.
func (c *checker) judge(r round, uptime time.Duration) {
	if errors.Is(r.service, errStarved) || errors.Is(r.dns, errStarved) {
		return
	}
	c.serviceWorked, c.dnsWorked = c.serviceWorked || r.service == nil, c.dnsWorked || r.dns == nil
	c.proxySilent++
	if !errors.Is(r.proxy, context.DeadlineExceeded) {
		c.proxySilent = 0
	}
	late, silent := uptime > startGrace, errors.Is(r.dns, errNoAnswer)
	switch {
	case r.obstacle != "":
		c.note(podsCutOff + r.obstacle)
	// A refusal comes from an API server that is down, so the Service has led there.
	case r.service != nil && !errors.Is(r.service, errRefused) && (c.serviceWorked || late && r.proxy == nil):
		c.note(fmt.Sprintf("%sthe Service kubernetes at %s %s", servicesFail, c.service, r.service))
	case c.proxySilent >= roundsToHang:
		c.note(servicesFail + "kube-proxy hangs, so they do not follow their Pods")
	case r.dnsPolicy.blockedBy != "" && (c.dnsWorked || !c.guessed):
		c.note(fmt.Sprintf("%sNetworkPolicy kube-system/%s admits no queries", dnsFails, r.dnsPolicy.blockedBy))
	case r.dns == nil, silent && r.dnsPolicy.isolated: // a policy may admit Pods, but no nodes
		c.note("")
	// In a new cluster the Service refuses until CoreDNS has started, however long that takes.
	case c.dnsWorked, late && silent && !c.guessed && r.service == nil:
		c.note(fmt.Sprintf("%sthe Service kube-dns at %s %s", dnsFails, c.resolver.server.Addr(), r.dns))
	default:
		c.note("")
	}
}

// The texts are the same in each attempt, because each new one costs the management cluster a write.
var (
	errNoAnswer = errors.New("does not answer")
	errRefused  = errors.New("refuses requests")
	errNoRoute  = errors.New("has no route")
	errStarved  = errors.New("the agent got no processor time")
	errNotTried = errors.New("was not tried")
)

// attempt runs a request up to three times within checkTimeout, so that neither a lost packet nor one dead endpoint is a failure.
func attempt[T any](ctx context.Context, request func(context.Context) (T, error)) (none T, err error) {
	const attempts = 3
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	values, errs := make(chan T, attempts), make(chan error, attempts)
	for i := range time.Duration(attempts) {
		defer time.AfterFunc(i*checkTimeout/8, func() {
			if value, err := request(ctx); err != nil {
				errs <- err
			} else {
				values <- value
			}
		}).Stop()
	}
	for range attempts {
		select {
		case value := <-values:
			return value, nil
		case one := <-errs:
			err = errors.Join(err, one)
		}
	}
	switch {
	case time.Since(start) > checkTimeout*5/4:
		return none, errStarved
	case errors.Is(err, unix.ECONNREFUSED), errors.Is(err, unix.EPERM): // the latter is a rule that rejects a datagram
		return none, errRefused
	case errors.Is(err, unix.ENETUNREACH):
		return none, errNoRoute
	}
	return none, errNoAnswer
}
