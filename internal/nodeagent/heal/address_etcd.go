// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	peerTimeout = 2 * time.Second
	// waitingPort is in the URL of a member while another one is listed with its address, as after a swap. etcd refuses equal URLs.
	// Nothing listens there: the member opens the connections itself.
	waitingPort = 2378
)

// listedMember is an entry of the list that a member serves to its peers, also without a quorum.
type listedMember struct {
	ID       uint64
	Name     string
	PeerURLs []string
}

// peerAddress is invalid unless the first URL has an IP address.
func peerAddress(urls ...string) netip.AddrPort {
	address, _ := netip.ParseAddrPort(strings.TrimPrefix(append(urls, "")[0], "https://"))
	return address
}

// announceMember returns nil when etcd has committed the new URL of the local member. Two members can talk if one of them has the other's
// address. If both have moved, neither has, and the list cannot change without a quorum. So the kernel leads the listed addresses to the
// real ones meanwhile. No member changes the entry of another, of which it could have older news.
func (h heal) announceMember(wanted protocol.Address) error {
	urls := strings.Split(h.EtcdFlag("initial-advertise-peer-urls"), ",")
	config, err := h.peerConfig()
	if err != nil {
		return err
	}
	local, err := listMembers(config, urls[0])
	if err != nil {
		return errors.New("etcd has not started with the new address") // the cause has changing ports
	}
	at := slices.IndexFunc(local, func(member listedMember) bool { return member.Name == h.EtcdFlag("name") })
	if at < 0 {
		return fmt.Errorf("etcd has no member %s", h.EtcdFlag("name"))
	}
	own := local[at]
	others := slices.Delete(local, at, at+1)
	found, redirects, silent := findPeers(config, wanted.ControlPlanes, peerAddress(urls...).Port()), map[netip.AddrPort]netip.AddrPort{}, ""
	var holder string
	for _, other := range others {
		listed := peerAddress(other.PeerURLs...)
		if actual, answers := found[other.Name]; !answers {
			silent = max(silent, other.Name)
		} else if listed.Addr().Is4() && listed != actual {
			redirects[listed] = actual
		}
		if slices.Contains(other.PeerURLs, urls[0]) {
			holder = other.Name
		}
	}
	if err := redirectPeers(wanted.Node, redirects); err != nil {
		return fmt.Errorf("lead the former addresses of etcd's members to their new ones: %w", err)
	}
	if holder != "" {
		urls = []string{"https://" + netip.AddrPortFrom(wanted.Node, waitingPort).String()}
	}
	if !slices.Equal(slices.Sorted(slices.Values(own.PeerURLs)), slices.Sorted(slices.Values(urls))) {
		err = h.call(callTimeout, "cluster/member/update", request{"ID": fmt.Sprint(own.ID), "peerURLs": urls}, nil)
	}
	switch {
	case err != nil && silent != "":
		return fmt.Errorf("etcd has no quorum yet, and member %s does not answer", silent)
	case err != nil:
		return fmt.Errorf("etcd has not accepted the new address yet: %w", err)
	case h.Get(quorumFile) != wanted.Node.String():
		h.forgetCrashes() // of the API server
		h.Store(quorumFile, wanted.Node.String())
	}
	if holder != "" {
		return fmt.Errorf("etcd still lists member %s with this address", holder)
	}
	return nil
}

func listMembers(config *tls.Config, url string) (members []listedMember, _ error) {
	peer := &http.Client{Timeout: peerTimeout, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config, DialContext: unredirected.DialContext}}
	response, err := peer.Get(url + "/members")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&members)
	return members, err
}

// findPeers returns the members that answer, by name. Their certificates prove that, so nothing is led to a stranger.
func findPeers(config *tls.Config, addresses []netip.Addr, port uint16) map[string]netip.AddrPort {
	found := map[string]netip.AddrPort{}
	var mutex sync.Mutex
	var group sync.WaitGroup
	for _, address := range addresses {
		group.Go(func() {
			peer := netip.AddrPortFrom(address, port)
			conn, err := tls.DialWithDialer(unredirected, "tcp", peer.String(), config)
			if err != nil {
				return
			}
			defer conn.Close()
			mutex.Lock()
			defer mutex.Unlock()
			found[conn.ConnectionState().PeerCertificates[0].Subject.CommonName] = peer
		})
	}
	group.Wait()
	return found
}
