// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The modes of encryption. A running cluster passes optional on its way to required and back (docs/adr/0111-encrypted-pod-network.md).
const (
	// encryptionOff removes the device, the key and the publication.
	encryptionOff = "off"
	// encryptionOptional tries WireGuard with all nodes, and uses it with those that require it.
	encryptionOptional = "optional"
	// encryptionRequired neither sends nor accepts plain text.
	encryptionRequired = "required"

	// encryptionGate is the file without which the CNI configuration starts no Pod. A reboot removes it together with the guard.
	encryptionGate = "plain-text-is-blocked"
)

type encryptionOptions struct {
	mode                     string
	podRanges, serviceRanges []netip.Prefix
	stateDir, socket         string
}

func (o *encryptionOptions) register(f *flag.FlagSet) {
	f.Func("encryption", "off, optional or required; all need the right to publish a key", func(mode string) error {
		o.mode = mode
		if !slices.Contains([]string{encryptionOff, encryptionOptional, encryptionRequired}, mode) {
			return errors.New("use off, optional or required")
		}
		return nil
	})
	f.Func("pod-ranges", "the cluster's ranges of Pods, with commas; with encryption, no packet for them leaves the node in plain text", rangesInto(&o.podRanges))
	f.Func("service-ranges", "the same for the packets of Pods to these ranges of Services", rangesInto(&o.serviceRanges))
	f.StringVar(&o.stateDir, "state-dir", "/var/lib/cni/slipway-network", "directory for the private key and the last known nodes")
	f.StringVar(&o.socket, "wireguard-socket", "/run/wireguard/"+wireGuardDevice+".sock", "socket of the host's wireguard-go, if the kernel has no WireGuard")
}

func rangesInto(ranges *[]netip.Prefix) func(string) error {
	return func(list string) error {
		for text := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
			block, err := netip.ParsePrefix(text)
			if err != nil {
				return err
			}
			*ranges = append(*ranges, block.Masked())
		}
		return nil
	}
}

// encryptor reconciles the WireGuard device, and the guard against plain text. Its zero value removes both.
type encryptor struct {
	encryptionOptions
	runDir  string
	publish func(node, publication)
	sizes   sizeProber

	removed bool
	saved   []byte // the content of nodesFile
}

// encryptionState is the result of a reconcile.
type encryptionState struct {
	Routes   []route
	Plain    []node // the nodes for direct routes and the tunnel
	MTU      int    // for new Pods; 0 unless encryption is required
	Gate     string
	Silent   string // the first node that does not answer
	Problems []string
	Err      error // only if encryption is required
}

func (e *encryptor) required() bool { return e.mode == encryptionRequired }

func (e *encryptor) active() bool { return e.required() || e.mode == encryptionOptional }

// ensure returns the routes that replace plain ones, also with an error. mtu is the user's choice, or 0.
func (e *encryptor) ensure(self node, nodes []node, current []route, mtu int) encryptionState {
	if !e.active() {
		return encryptionState{Plain: nodes, Problems: e.remove(self)}
	}
	plan := planEncryption(self, e.required(), nodes)
	state, own, link := encryptionState{Plain: plan.Plain, Problems: plan.Problems}, publication{Mode: e.mode}, 0
	err := e.guard(self, nodes)
	if plan.Own.Pods.IsValid() {
		var failure error
		link, failure = e.ensureDevice(self, plan, current, mtu, &own)
		err = cmp.Or(err, failure)
	}
	state.Routes = plan.routes(link, e.sizes.size)
	silent, allAnswer := e.sizes.unanswered()
	state.Problems = append(state.Problems, silent...)
	if len(silent) > 0 {
		state.Silent = slices.Min(silent)
	}
	switch {
	case err != nil:
		own.Problem, state.Problems = fmt.Sprintf("%.300s", err), append(state.Problems, err.Error())
	case e.required():
	case state.Silent != "":
		own.Problem = state.Silent
	case !allAnswer || !plan.Complete:
		own.Problem = waitsForOthers
	}
	if e.required() {
		state.MTU, state.Gate, state.Err = podMTU(own.MTU, state.Routes), filepath.Join(e.runDir, encryptionGate), err
	}
	if e.publish != nil {
		e.publish(self, own)
	}
	if err := e.save(nodes); err != nil {
		state.Problems = append(state.Problems, "after a reboot, the network waits for the API server: "+err.Error())
	}
	return state
}

// waitsForOthers is a problem that Slipway's controllers know as a passing one.
const waitsForOthers = "it waits for the other nodes"

// guard lets Pods start only after both of its parts are in place.
func (e *encryptor) guard(self node, nodes []node) error {
	ranges := guardedRanges(e.podRanges, nodes)
	rules := planGuardRules(ranges, nil)
	if e.required() {
		rules = planGuardRules(ranges, e.serviceRanges)
	}
	if err := errors.Join(ensureGuardRules(rules), ensureEncryptionFilter(ranges, self.PodCIDRs, e.required())); err != nil {
		return fmt.Errorf("block plain text: %w", err)
	}
	gate := filepath.Join(e.runDir, encryptionGate)
	if _, err := os.Stat(gate); err != nil {
		return os.WriteFile(gate, nil, 0o644)
	}
	return nil
}

// ensureDevice returns the index of a device that is up also with an error, so that a passing fault moves no route.
func (e *encryptor) ensureDevice(self node, plan encryptionPlan, current []route, mtu int, own *publication) (int, error) {
	config := wireGuardConfig{Port: wireGuardPort, Peers: map[wireGuardKey]*wireGuardPeer{}}
	for _, peer := range plan.Peers {
		config.Peers[peer.Key] = &wireGuardPeer{netip.AddrPortFrom(peer.Address, wireGuardPort), peer.Ranges}
	}
	link, err := createWireGuard()
	var noKey, noMTU error
	config.Private, own.Key, noKey = privateKey(e.stateDir, self.UID)
	own.MTU, noMTU = wireGuardMTU(plan.Own, self.PodCIDRs, mtu)
	if err != nil {
		return 0, err
	}
	if err = cmp.Or(noKey, noMTU); err == nil {
		err = configureWireGuard(driverOf(link, e.socket), config)
	}
	index := link.Attrs().Index
	if down := raiseWireGuard(link, own.MTU, plan.Own, self.PodCIDRs); down != nil {
		index, err = 0, cmp.Or(err, down)
	}
	if err != nil {
		time.AfterFunc(time.Second, e.sizes.changed) // wireguard-go opens its socket after its device
		return index, fmt.Errorf("set up %s on UDP port %d: %w", wireGuardDevice, wireGuardPort, err)
	}
	_ = routeServices(e.serviceRanges, index) // without a route, as for a family that the device lacks, the next rule rejects the packets
	installed := map[netip.Prefix]int{}
	for _, r := range current {
		if r.owned() {
			installed[r.Dst] = r.MTU
		}
	}
	return index, e.sizes.follow(plan, index, own.MTU, installed)
}

// remove withdraws the publication last, because the controllers then take the mounts away.
func (e *encryptor) remove(self node) (problems []string) {
	if !e.removed {
		errs := []error{ensureEncryptionFilter(nil, nil, false), ensureGuardRules(nil), removeWireGuard(e.socket)}
		for _, name := range []string{keyFile, nodesFile} {
			if e.mode == encryptionOff {
				if err := os.Remove(filepath.Join(e.stateDir, name)); !errors.Is(err, fs.ErrNotExist) {
					errs = append(errs, err)
				}
			}
		}
		if err := errors.Join(errs...); err != nil {
			return []string{"remove the encryption: " + err.Error()}
		}
		e.removed = true
	}
	if e.mode == encryptionOff && e.publish != nil {
		e.publish(self, publication{})
	}
	return nil
}

func (e *encryptor) save(nodes []node) error {
	content, err := json.Marshal(slices.SortedFunc(slices.Values(nodes), func(a, b node) int { return cmp.Compare(a.Name, b.Name) }))
	if err != nil || bytes.Equal(content, e.saved) {
		return err
	}
	if err = writePrivate(e.stateDir, nodesFile, content); err == nil {
		e.saved = content
	}
	return err
}

// startEncryption returns when the Nodes are known. Until then it blocks plain text, and connects the nodes of the last run.
// It leaves the CNI configuration alone, whose other gate it does not know.
func (a *agent) startEncryption(ctx context.Context, known <-chan struct{}) error {
	e := &a.encryption
	if e.active() {
		go e.sizes.run(ctx)
	}
	if !e.required() {
		return nil
	}
	var nodes []node
	if content, err := os.ReadFile(filepath.Join(e.stateDir, nodesFile)); err == nil && json.Unmarshal(content, &nodes) != nil {
		nodes = nil
	}
	at := slices.IndexFunc(nodes, func(n node) bool { return n.Name == a.self })
	if at < 0 {
		nodes, at = []node{{Name: a.self}}, 0
	}
	if err := e.guard(nodes[at], nodes); err != nil {
		return err
	}
	// The saved nodes may include a removed one, so an API server that answers at once comes first.
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-known:
			return nil
		case <-time.After(time.Second):
		}
		if err := a.resume(nodes[at], nodes); err != nil {
			a.logProblems([]string{err.Error()})
		}
	}
}

func (a *agent) resume(self node, nodes []node) error {
	if len(self.PodCIDRs) == 0 {
		return a.encryption.guard(self, nodes)
	}
	current, err := currentRoutes()
	if err != nil {
		return err
	}
	settings, _ := parseTunnelSettings(os.Getenv) // run reports a mistake
	state := a.encryption.ensure(self, nodes, current, settings.MTU)
	_, err = ensureMasquerade(planMasquerade(a.self, nodes))
	for _, c := range planRoutes(a.self, nodes, current, state.Routes...).Changes {
		err = errors.Join(err, applyChange(c))
	}
	return errors.Join(state.Err, err)
}
