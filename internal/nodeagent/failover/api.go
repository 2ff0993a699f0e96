// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"encoding/json"
	"errors"
	"io"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	givenFile = protocol.APIFolder + "/given.json"
	// learnedFile has the servers that the cluster itself has named last. They serve a node that the management cluster does not reach.
	learnedFile = protocol.APIFolder + "/learned"
	// chosenFile is in memory, so a full disk does not stop a failover.
	chosenFile = "/run/slipway-api.server"

	apiUnitFile = "/etc/systemd/system/" + protocol.APIUnit
	apiUnitLink = "/etc/systemd/system/multi-user.target.wants/" + protocol.APIUnit
	// The kubelet copies /etc/hosts into the Pods with the host's network, and cloud-init may write that file again at each boot.
	apiUnitText = `[Unit]
Description=Way to a ready API server, started by slipway
After=nftables.service cloud-init.service cloud-init-network.service
Before=` + kubeletUnit + `
StartLimitIntervalSec=0

[Service]
ExecStartPre=-` + protocol.Program + ` api lead
ExecStart=` + protocol.Program + ` api keep
Restart=always
RestartSec=2
`
	lockPatience = 30 * time.Second
)

// RunAPI runs a command for an endpoint that is a name (docs/adr/0110-endpoints-without-an-address.md). Each can be repeated after a kill.
func RunAPI(n *node.Node, command string, input io.Reader) {
	switch command {
	case "apply":
		var given protocol.APIServers
		n.Fail(json.NewDecoder(io.LimitReader(input, 1<<20)).Decode(&given))
		apply(n, given)
	case "lead":
		n.Fail(lead(n))
	case "keep":
		go repeat(n, lead) // it must not wait for a server that is silent
		repeat(n, (&chooser{anonymous: kubeapi.Anonymous(), lead: lead}).step)
	case "remove":
		remove(n)
	default:
		n.Failf("%q is no command for the API's name", command)
	}
}

func apply(n *node.Node, given protocol.APIServers) {
	if len(given.Servers) == 0 || slices.ContainsFunc(append(given.Servers, given.Node), func(a netip.Addr) bool { return !a.Is4() }) {
		n.Failf("the node and its API servers need IPv4 addresses, and have %s and %s", given.Node, given.Servers)
	}
	text, err := json.Marshal(given)
	n.Fail(err)
	n.MakeFolder(protocol.APIFolder, 0o700)
	if !n.Has(givenFile) {
		n.Store(protocol.ModulesBeforeAPI, strings.Join(n.Entries("/sys/module"), "\n"))
	}
	installed.Change(n, func() { n.Store(givenFile, string(text)) }, givenFile)
	n.Fail(lead(n))
	installUnit(n, apiUnitFile, apiUnitLink, apiUnitText)
	n.Store(protocol.APIApplied, given.Digest())
}

func remove(n *node.Node) {
	n.Aside().Systemctl("stop", protocol.APIUnit) // it may not exist
	n.Remove(apiUnitLink, apiUnitFile)
	n.Systemctl("daemon-reload")
	n.Do(func() error { return errors.Join(removeName(n.Tree), removeRedirect()) })
	n.Remove(chosenFile, protocol.APIFolder)
}

// lead makes the name lead to the chosen server. It changes nothing that is in place.
func lead(n *node.Node) error {
	n.Locked(protocol.APIFolder, lockPatience, func() {
		given := readGiven(n)
		if former, _ := netip.ParseAddr(given.Name); former.Is4() { // the endpoint is an address that its control plane has lost
			n.Do(func() error { return writeRules(former, netip.AddrPortFrom(chosen(n, given), given.Port)) })
			return
		}
		n.Do(func() error { return errors.Join(addName(n.Tree, given.Name), redirect(given, chosen(n, given))) })
	})
	return n.Err
}

func readGiven(n *node.Node) (given protocol.APIServers) {
	n.Fail(json.Unmarshal([]byte(n.Get(givenFile)), &given))
	return given
}

// chosen keeps its first guess, so that a new list moves no connection.
func chosen(n *node.Node, given protocol.APIServers) netip.Addr {
	server, err := netip.ParseAddr(n.Get(chosenFile))
	if err != nil {
		server = byPreference(given.Node, given.Servers)[0]
		n.Store(chosenFile, server.String())
	}
	return server
}
