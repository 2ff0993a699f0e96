// SPDX-License-Identifier: Apache-2.0

// Package firewall opens the ports of a node in ufw or firewalld, and closes them to others (docs/adr/0101-firewalls.md).
// It also enforces the source ranges of Services on the node's addresses.
package firewall

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	rulesFile = protocol.FirewallFolder + "/rules.json"
	unitFile  = "/etc/systemd/system/" + protocol.FirewallUnit
	unitLink  = "/etc/systemd/system/multi-user.target.wants/" + protocol.FirewallUnit
	unitText  = `[Unit]
Description=Rules for the ports of the node, started by slipway
After=nftables.service ufw.service firewalld.service
Before=kubelet.service
StartLimitIntervalSec=0

[Service]
ExecStart=` + protocol.Program + ` firewall keep
Restart=always
RestartSec=2
`
	// patience covers a hundred calls of ufw.
	patience = 3 * time.Minute
)

// Run runs a command. Each can be repeated after a kill.
func Run(n *node.Node, command string, input io.Reader) {
	switch command {
	case "apply":
		var rules protocol.Firewall
		n.Fail(json.NewDecoder(io.LimitReader(input, 1<<20)).Decode(&rules))
		n.MakeFolder(protocol.FirewallFolder, 0o700)
		n.Locked(protocol.FirewallFolder, patience, func() { apply(n, rules) })
	case "keep":
		go repeat(n, time.Second, func(n *node.Node) { closePorts(n, stored(n).Firewall) }) // it must not wait for ufw
		go repeat(n, time.Second, func(n *node.Node) { holdPlainText(n, stored(n).Firewall) })
		go guardServices(n.Aside())
		loadWireGuard(n)
		repeat(n, 5*time.Second, keepOpen)
	case "remove":
		n.Locked(protocol.FirewallFolder, patience, func() { remove(n) })
	default:
		n.Failf("%q is no command for the firewall", command)
	}
}

// request has the rules, and the digest by which the controllers know them.
type request struct {
	protocol.Firewall
	ID string
}

func stored(n *node.Node) (last request) {
	n.Fail(json.Unmarshal([]byte(n.Get(rulesFile)), &last))
	return last
}

func apply(n *node.Node, rules protocol.Firewall) {
	id := rules.Digest()
	if len(rules.Pods) == 0 { // a line that a manifest has lost must not cut the Pods off
		rules.Pods = stored(n.Aside()).Pods
	}
	text, err := json.Marshal(request{rules, id})
	n.Fail(err)
	installed.Forget(n, rulesFile, unitFile, unitLink)
	n.Store(rulesFile, string(text))
	if n.Tree.Text(unitFile) != unitText || n.Tree.Resolve(unitLink) != n.Tree.Resolve(unitFile) {
		n.Do(func() error {
			return errors.Join(n.Tree.Write(unitFile, unitText), n.Tree.Link(unitLink, "../"+protocol.FirewallUnit))
		})
		n.SyncFileSystem("/etc")
		n.Systemctl("daemon-reload")
	}
	installed.Note(n, rulesFile, unitFile, unitLink, protocol.Program)
	closePorts(n, rules)
	// The service may be an earlier agent. The lock keeps it from being in the middle of a change.
	n.Aside().Systemctl("restart", "--no-block", protocol.FirewallUnit)
	open(n)
	holdPlainText(n, rules)
	if rules.NodeAddresses {
		tryServiceFilter(n)
	}
}

// seenFile has the fingerprint after the last success.
const seenFile = protocol.FirewallFolder + "/seen"

// fingerprint changes when a firewall is enabled, reset or edited. Asking the programs would cost a second each time.
func fingerprint(n *node.Node) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, ufwIsOn(n), n.Get("/etc/ufw/user.rules"), firewalldIsOn(n),
		n.Get(zoneFile), n.Get(policyFile(toHost)), n.Get(policyFile(toPods)))))
}

func keepOpen(n *node.Node) {
	n.Locked(protocol.FirewallFolder, patience, func() {
		if fingerprint(n) != n.Get(seenFile) {
			open(n)
		}
	})
}

// open reports a failure in the file that the controllers read, which then ask again and get its cause.
func open(n *node.Node) {
	last := stored(n)
	rules, report, lines := last.Firewall, n.Aside(), []string{last.ID}
	for _, address := range rules.Nodes {
		lines = append(lines, address.String())
	}
	// Rules that exist keep following the cluster.
	if (rules.Open || ufwHasRules(n)) && ufwIsOn(n) {
		setUFW(n, ufwRules(rules))
	}
	if (rules.Open || n.Has(policyFile(toHost))) && firewalldIsOn(n) {
		setFirewalld(n, rules)
	}
	n.Store(seenFile, fingerprint(n))
	if !n.OK() {
		lines[0] = "failed"
	}
	report.Store(protocol.FirewallApplied, strings.Join(lines, "\n"))
	n.Fail(report.Err)
}

// remove also cleans a firewall that was switched off meanwhile.
func remove(n *node.Node) {
	n.Aside().Systemctl("stop", protocol.FirewallUnit) // it may not exist
	if ufwHasRules(n) && n.Has("/usr/sbin/ufw") {
		setUFW(n, nil)
	}
	removePolicies(n)
	closePorts(n, protocol.Firewall{})
	holdPlainText(n, protocol.Firewall{})
	restrictServices(n, protocol.Firewall{}, nil)
	n.Remove(unitLink, unitFile)
	n.Systemctl("daemon-reload")
	n.SyncFileSystem("/etc")
	n.Remove(protocol.FirewallFolder)
}

func repeat(n *node.Node, interval time.Duration, step func(*node.Node)) {
	for ; ; n.Sleep(interval) {
		attempt := n.Aside()
		step(attempt)
		if !attempt.OK() {
			log.Print(attempt.Err)
			n.Sleep(5 * interval)
		}
	}
}

// without returns the items that another list lacks.
func without(list, other []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(item string) bool { return item == "" || slices.Contains(other, item) })
}
