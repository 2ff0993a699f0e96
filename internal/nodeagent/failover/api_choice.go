// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// learnInterval is shorter than the replacement of a control plane.
const learnInterval = 30 * time.Second

// grade is the result of a check. A higher one is better.
type grade int

const (
	silent grade = iota
	// answering servers are not ready. Under load that can be true of all, and they still serve most requests.
	answering
	// ready servers may belong to another cluster, or refuse the kubelet's certificate.
	ready
	// trusted servers pass checkServer.
	trusted
)

// chooser chooses the server to which the name leads. It leaves one only for a better one, because a change resets all connections.
type chooser struct {
	own, anonymous kubeapi.Client
	lead           func(*node.Node) error
	learned        time.Time
}

func (c *chooser) step(n *node.Node) error {
	given := readGiven(n)
	current, err := netip.ParseAddr(n.Get(chosenFile))
	if err != nil || !n.OK() {
		return c.lead(n)
	}
	best := ready
	if c.own.Load(n.Tree, kubeapi.KubeletConfig) == nil { // a node has no certificate before it joins
		best = trusted
	}
	url := func(server netip.Addr) string { return "https://" + netip.AddrPortFrom(server, given.Port).String() }
	if first := c.check(url(current), best); first == trusted {
		return c.learn(n, url(current))
	} else if first == best {
		return nil
	}
	// The current server gets a second check, and wins among equals.
	servers := slices.Concat([]netip.Addr{current}, byPreference(given.Node, given.Servers), learnedServers(n))
	grades := c.checkAll(servers, url, best)
	highest := slices.Max(grades)
	next := servers[slices.Index(grades, highest)]
	// No check reaches a control plane that has the endpoint's address again, because the rules lead that address to the current server.
	if endpoint, _ := netip.ParseAddr(given.Name); highest < best && slices.Contains(given.Servers, endpoint) {
		next = endpoint
	}
	if next != current {
		log.Printf("%s now leads to %s, because %s has failed two checks", given.Name, next, current)
		n.Locked(protocol.APIFolder, lockPatience, func() { n.Store(chosenFile, next.String()) })
		return c.lead(n)
	}
	if highest < ready {
		return fmt.Errorf("none of the API servers %s is ready", given.Servers)
	}
	return nil
}

// checkAll checks a server that is listed twice only at its first place.
func (c *chooser) checkAll(servers []netip.Addr, url func(netip.Addr) string, best grade) []grade {
	grades := make([]grade, len(servers))
	var group sync.WaitGroup
	for i, server := range servers {
		if slices.Index(servers, server) == i {
			group.Go(func() { grades[i] = c.check(url(server), best) })
		}
	}
	group.Wait()
	return grades
}

func (c *chooser) check(url string, best grade) grade {
	if best == trusted {
		err := checkServer(c.own.At(url))
		if err == nil {
			return trusted
		}
		if failure, found := errors.AsType[net.Error](err); found && failure.Timeout() {
			return silent
		}
	}
	err := c.anonymous.At(url).Get("/readyz", nil)
	switch status, answered := errors.AsType[kubeapi.Status](err); {
	case err == nil, status == http.StatusUnauthorized: // the second is a server without anonymous access
		return ready
	case answered:
		return answering
	}
	return silent
}

// learn reads Endpoints, because a kubelet may not read EndpointSlices.
func (c *chooser) learn(n *node.Node, url string) error {
	if n.Now().Sub(c.learned) < learnInterval {
		return nil
	}
	c.learned = n.Now()
	var endpoints struct {
		Subsets []struct{ Addresses []struct{ IP string } }
	}
	if err := c.own.At(url).Get("/api/v1/namespaces/default/endpoints/kubernetes", &endpoints); err != nil {
		return fmt.Errorf("only the management cluster can name new API servers: %w", err)
	}
	var servers []string
	for _, subset := range endpoints.Subsets {
		for _, address := range subset.Addresses {
			servers = append(servers, address.IP)
		}
	}
	slices.Sort(servers)
	if len(servers) > 0 && !slices.Equal(servers, n.Lines(learnedFile)) {
		n.Store(learnedFile, strings.Join(servers, "\n"))
	}
	return n.Err
}

func learnedServers(n *node.Node) (servers []netip.Addr) {
	for _, line := range n.Lines(learnedFile) {
		if server, _ := netip.ParseAddr(line); server.Is4() {
			servers = append(servers, server)
		}
	}
	return servers
}

// byPreference begins with the node itself. The order of the others differs from node to node, which spreads the load.
func byPreference(own netip.Addr, servers []netip.Addr) []netip.Addr {
	lot := func(server netip.Addr) string {
		if server == own {
			return ""
		}
		return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, own, server)))
	}
	return slices.SortedFunc(slices.Values(servers), func(a, b netip.Addr) int { return strings.Compare(lot(a), lot(b)) })
}
