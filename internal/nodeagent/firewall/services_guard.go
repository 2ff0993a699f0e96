// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"log"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	// servicesFile has the last restrictions, so that they hold after a boot before the kubelet starts, and while the API is down.
	servicesFile = protocol.FirewallFolder + "/services.json"
	servicesPath = "/api/v1/services?fieldSelector=spec.type%3DLoadBalancer"
	// followPause is shorter than a start of kube-proxy. guardPause slows a conflict with a program that undoes each repair.
	followPause, guardPause = 500 * time.Millisecond, 20 * time.Millisecond
	// proxyDelay covers the time in which kube-proxy still forwards a port that its Service has lost.
	proxyDelay = 5 * time.Second
)

// guard enforces loadBalancerSourceRanges. kube-proxy does that only for the addresses in a Service's status, and for no NodePort.
type guard struct {
	// wanted is nil while the restrictions are unknown. The kernel then keeps its rules.
	wanted  atomic.Pointer[[]restriction]
	changed chan struct{}
	client  kubeapi.Client
}

func newGuard(n *node.Node) *guard {
	g, file := &guard{changed: make(chan struct{}, 1)}, n.Aside()
	var last []restriction
	if text := file.Get(servicesFile); file.OK() && json.Unmarshal([]byte(cmp.Or(text, "null")), &last) == nil {
		g.wanted.Store(&last)
	}
	return g
}

// guardServices does not return.
func guardServices(n *node.Node) {
	g := newGuard(n)
	go g.awaitDamage()
	go func() {
		for failure := logOnce(); ; {
			began := n.Now()
			failure(g.follow(n.Aside()))
			n.Sleep(followPause - n.Now().Sub(began)) // a watch that has lasted continues at once
		}
	}()
	for failure, recent := logOnce(), (recentPorts{}); ; n.Sleep(guardPause) {
		attempt := n.Aside()
		if wanted := g.wanted.Load(); wanted != nil {
			restrictServices(attempt, stored(attempt).Firewall, recent.extend(*wanted, n.Now()))
		}
		failure(attempt.Err)
		select {
		case <-g.changed:
		case <-time.After(time.Second):
		}
	}
}

// recentPorts has the last restriction of each port.
type recentPorts map[port]recentPort

type recentPort struct {
	clients []netip.Prefix
	seen    time.Time
}

// extend adds the ports that had a restriction a moment ago. Otherwise the deletion of a Service would first open it to everybody.
func (recent recentPorts) extend(all []restriction, now time.Time) []restriction {
	for _, r := range all {
		for _, p := range r.Ports {
			recent[p] = recentPort{r.Clients, now}
		}
	}
	var left []restriction
	for p, last := range recent {
		switch {
		case now.Sub(last.seen) > proxyDelay:
			delete(recent, p)
		case !last.seen.Equal(now):
			left = append(left, restriction{Service: fmt.Sprint(p), Ports: []port{p}, Clients: last.clients})
		}
	}
	slices.SortFunc(left, byService)
	return slices.Concat(all, left)
}

// logOnce returns a function that logs the first error after a success.
func logOnce() func(error) {
	failed := false
	return func(err error) {
		if err != nil && !failed {
			log.Print("source ranges of Services: ", err)
		}
		failed = err != nil
	}
}

func (g *guard) wake() {
	select {
	case g.changed <- struct{}{}:
	default:
	}
}

// awaitDamage shortens the gap after a flush, because the Pod network restores kube-proxy's rules within a fraction of a second.
func (g *guard) awaitDamage() {
	events, err := nl.Subscribe(unix.NETLINK_NETFILTER, unix.NFNLGRP_NFTABLES)
	if err != nil {
		log.Print("lost rules for Services return only with the periodic check: ", err)
		return
	}
	for {
		messages, _, err := events.Receive()
		if err != nil { // a flush of many rules overflows the socket
			g.wake()
			time.Sleep(guardPause)
		}
		for _, message := range messages {
			if bytes.Contains(message.Data, []byte(servicesTable+"\x00")) {
				g.wake()
			}
		}
	}
}

// follow lists the Services and watches them for a while. Each kubelet may do that, so it needs no right of its own.
func (g *guard) follow(n *node.Node) error {
	on, last := stored(n).NodeAddresses, g.wanted.Load()
	// After the end of the setting, Services stay restricted for as long as they have the nodes' addresses.
	ended := !on && last != nil && len(*last) == 0
	if !n.OK() || ended || !n.Has(kubeapi.KubeletConfig) {
		return n.Err
	}
	if err := g.client.Load(n.Tree, kubeapi.KubeletConfig); err != nil {
		return err
	}
	var list struct {
		Metadata struct{ ResourceVersion string }
		Items    []service
	}
	client, endpoint := g.client, kubeapi.Client{}
	err := client.Get(servicesPath, &list)
	// A control plane's kubelet uses the local API server, but its kube-proxy continues with the others.
	if err != nil && endpoint.Load(n.Tree, kubeapi.AdminConfig) == nil {
		client = client.At(endpoint.Server)
		err = client.Get(servicesPath, &list)
	}
	if err != nil {
		return err
	}
	services := map[string]service{}
	for _, s := range list.Items {
		services[s.key()] = s
	}
	unsaved := g.want(n.Aside(), restrictionsOf(services, on))
	err = kubeapi.Watch(client, servicesPath, list.Metadata.ResourceVersion, func(s service, deleted bool) {
		services[s.key()] = s
		if deleted {
			delete(services, s.key())
		}
		unsaved = g.want(n.Aside(), restrictionsOf(services, on))
	})
	return cmp.Or(err, unsaved)
}

// want gives the kernel the restrictions before the disk, which may be slow or full.
func (g *guard) want(n *node.Node, all []restriction) error {
	g.wanted.Store(&all)
	g.wake()
	text, err := json.Marshal(all)
	n.Fail(err)
	if n.Aside().Get(servicesFile) != string(text) {
		n.Store(servicesFile, string(text))
	}
	return n.Err
}
