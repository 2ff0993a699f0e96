// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/update"
)

const (
	hostSettings = hostFolder + "/settings.json"
	// formerFile lists the addresses that files may still have. There are several if the address changes again after an interruption.
	formerFile = protocol.AddressFolder + "/former"
	// rewrittenFile has the address with which the programs were restarted, and quorumFile the one with which etcd has found its quorum.
	rewrittenFile = protocol.AddressFolder + "/rewritten"
	quorumFile    = protocol.AddressFolder + "/quorum"
	// returnPatience limits one command, because the controllers may have new firewall rules or peers for the next one.
	returnPatience = 15 * time.Second
)

var (
	// hostWord is an address or a name, so that 10.0.0.1 is no part of 10.0.0.11 or of 10.0.0.1.example.com.
	hostWord = regexp.MustCompile(`[-.0-9A-Za-z]+`)
	// identityFlag has a value that tokens contain, and that nobody connects to.
	identityFlag = regexp.MustCompile(`--[-a-z]*(issuer|audiences)[-a-z]*=`)
)

// RunAddress runs a command that gives a node a new address (docs/adr/0121-new-addresses.md). The controllers repeat "apply" while
// protocol.AddressFolder exists. It changes no data, neither of etcd nor of volumes.
func RunAddress(n *node.Node, command string, input io.Reader) {
	switch h := (heal{n}); command {
	case "apply":
		var request protocol.Address
		n.Fail(json.NewDecoder(io.LimitReader(input, 1<<20)).Decode(&request))
		if !request.Node.Is4() {
			n.Failf("the node needs an IPv4 address, and has %s", request.Node)
		}
		h.inTurn(func() { h.readdress(request) })
	case "remove":
		n.Do(func() error { return redirectPeers(netip.Addr{}, nil) })
		n.Remove(protocol.AddressFolder)
	default:
		n.Failf("%q is no command for the node's address", command)
	}
}

// readdress returns after the restart, so that the other hosts can admit the new address before anything waits for them.
func (h heal) readdress(request protocol.Address) {
	var settings struct{ NodeAddress netip.Addr }
	h.Fail(json.Unmarshal([]byte(h.Get(hostSettings)), &settings))
	if settings.NodeAddress != request.Node {
		h.MakeFolder(protocol.AddressFolder, 0o700)
		h.Add(formerFile, settings.NodeAddress.String())
		h.Remove(rewrittenFile, quorumFile)
	}
	switch {
	case !h.OK() || !h.Has(protocol.AddressFolder):
	case h.Get(rewrittenFile) != request.Node.String():
		h.rewrite(request)
		h.restartOnHostNetwork()
		h.Store(rewrittenFile, request.Node.String())
	default:
		h.awaitReturn(request)
	}
}

func (h heal) rewrite(request protocol.Address) {
	update.Unprepare(h.Node)
	former := slices.DeleteFunc(h.Lines(formerFile), func(address string) bool { return address == request.Node.String() })
	h.replaceAddress(hostSettings, former, request.Node)
	pki := "/etc/kubernetes/pki"
	for _, manifest := range []string{node.EndedManifest, node.Manifest(node.Manifests, node.APIServer)} {
		if found := servingFlag.FindStringSubmatch(h.Get(manifest)); found != nil {
			pki = strings.TrimSuffix(found[1], servingCertificate)
		}
	}
	paths := []string{"/etc/default/kubelet", "/var/lib/kubelet/kubeadm-flags.env", "/var/lib/kubelet/config.yaml"}
	if h.Has(pki + servingCertificate) { // the kubeconfig of a worker names only the endpoint
		paths = slices.Concat(paths, h.Tree.Glob("/etc/kubernetes/*.conf"), []string{node.EndedManifest, parked})
		for _, name := range node.Components {
			paths = append(paths, node.Manifest(copies, name), node.Manifest(node.Manifests, name))
		}
	}
	// The rollback of an update must not bring the former address back.
	for _, root := range append([]string{""}, h.Entries(hostFolder+"/update/old")...) {
		h.readdressCertificates(root, pki, former, request)
		for _, path := range paths {
			h.replaceAddress(root+path, former, request.Node)
		}
	}
}

func (h heal) replaceAddress(path string, former []string, address netip.Addr) {
	var changed strings.Builder
	for line := range strings.Lines(h.Tree.Text(h.Tree.Resolve(path))) {
		changed.WriteString(hostWord.ReplaceAllStringFunc(line, func(word string) string {
			if slices.Contains(former, word) && !identityFlag.MatchString(line) {
				return address.String()
			}
			return word
		}))
	}
	h.replaceContent(path, changed.String())
}

// replaceContent is atomic, and keeps the attributes of the file.
func (h heal) replaceContent(path, text string) {
	const draft = protocol.AddressFolder + "/draft"
	path = h.Tree.Resolve(path)
	if text == h.Tree.Text(path) {
		return
	}
	h.Copy(path, draft)
	h.Do(func() error { return os.WriteFile(h.Tree.At(draft), []byte(text), 0o600) })
	h.Put(draft, path)
	h.Remove(draft)
}

// restartOnHostNetwork restarts all that may be bound to the former address. Pods with an address of their own keep running.
func (h heal) restartOnHostNetwork() {
	afterFailure := h.Aside()
	h.Systemctl("start", "containerd.service")
	h.Systemctl("stop", "kubelet.service")
	h.Stop(h.tasksOnHostNetwork, 5*time.Second)
	afterFailure.Systemctl("start", "kubelet.service")
	h.Fail(afterFailure.Err)
	if h.Has("/etc/systemd/system/slipway-endpoint.service") && !h.Has(hostFolder+"/retired") && !h.Has(node.EndedManifest) {
		h.Systemctl("restart", "--no-block", "slipway-endpoint.service")
	}
}

func (h heal) tasksOnHostNetwork() (pids []int) {
	network := func(process string) string {
		name, _ := os.Readlink(h.Tree.At("/proc/" + process + "/ns/net")) // empty if it has ended
		return name
	}
	for line := range strings.Lines(h.Ctr("tasks", "list")) {
		if words := strings.Fields(line); len(words) == 3 && network(words[1]) != "" && network(words[1]) == network("self") {
			pid, _ := strconv.Atoi(words[1])
			pids = append(pids, pid)
		}
	}
	return pids
}

// awaitReturn fails with the effect that is still missing.
func (h heal) awaitReturn(request protocol.Address) {
	hasMember := h.EtcdFlag("initial-advertise-peer-urls") != ""
	for deadline := h.Now().Add(returnPatience); h.OK(); h.Sleep(time.Second) {
		var missing error
		if hasMember {
			missing = h.announceMember(request)
		}
		if missing == nil {
			missing = h.checkReported(request.Node)
		}
		switch {
		case missing == nil:
			if hasMember {
				h.Do(func() error { return redirectPeers(request.Node, nil) })
			}
			update.Unprepare(h.Node) // until now, the controllers have known only the former address
			h.Remove(protocol.AddressFolder)
			return
		case h.Now().After(deadline):
			if hasMember && len(h.Tasks(h.Containers(node.Etcd)...)) == 0 {
				h.forgetCrashes() // without a quorum, its probes fail
			}
			h.Fail(missing)
		}
	}
}

// forgetCrashes ends the kubelet's delays before the next start of a container, which grow to five minutes.
func (h heal) forgetCrashes() { h.Systemctl("restart", "kubelet.service") }

func (h heal) checkReported(address netip.Addr) error {
	var kubelet kubeapi.Client
	if err := kubelet.Load(h.Tree, kubeapi.KubeletConfig); err != nil {
		return err
	}
	var own struct {
		Status struct{ Addresses []struct{ Address string } }
	}
	if kubelet.Get("/api/v1/nodes/"+strings.TrimPrefix(kubelet.User, "system:node:"), &own) != nil { // the cause has changing ports
		return fmt.Errorf("the kubelet cannot read its Node at %s", kubelet.Server)
	}
	if !slices.Contains(own.Status.Addresses, struct{ Address string }{address.String()}) {
		return fmt.Errorf("the kubelet has not reported %s yet", address)
	}
	return nil
}
