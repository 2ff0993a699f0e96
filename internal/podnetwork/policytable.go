// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/mdlayher/netlink"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

const (
	socketBuffer = 8 << 20
	// bytesPerWeight is the space in each buffer for a rule and its answers, or for 64 elements of a set.
	bytesPerWeight = 8 << 10
)

var policyTable = &nftables.Table{Name: "slipway-policies", Family: nftables.TableFamilyINet}

// policyHooks are the base chains. Forwarded packets must pass two of them, after the DNAT of Services and before masquerading.
var policyHooks = []nftables.Chain{
	{Name: "sources", Hooknum: nftables.ChainHookPrerouting, Priority: nftables.ChainPriorityRaw},
	{Name: "egress", Hooknum: nftables.ChainHookForward, Priority: nftables.ChainPriorityFilter},
	{Name: "ingress", Hooknum: nftables.ChainHookForward, Priority: nftables.ChainPriorityFilter},
	{Name: "to-node", Hooknum: nftables.ChainHookInput, Priority: nftables.ChainPriorityFilter},
}

// tableWriter writes the policies' table. After an error or a change by another program it must be replaced. Each writer has its
// own salt, so it never reuses an object that may be incomplete.
type tableWriter struct {
	salt      string
	disturbed atomic.Bool

	conn    *nftables.Conn
	monitor *netlink.Conn
	limit   int   // of weight
	weight  int   // of the pending transaction
	err     error // the first one; no transaction follows it

	// The content of the kernel's table.
	chains, sets map[string]bool
	entries      map[string]string
	links        map[string]bool // of podLinksSet; nil if there is none
}

// newTableWriter calls disturbed after another program has changed the table.
func newTableWriter(disturbed func()) (_ *tableWriter, err error) {
	w := &tableWriter{salt: rand.Text(), chains: map[string]bool{}, sets: map[string]bool{}}
	if w.monitor, err = netlink.Dial(unix.NETLINK_NETFILTER, nil); err != nil {
		return nil, err
	}
	if w.conn, err = nftables.New(nftables.AsLasting(), nftables.WithSockOptions(w.growBuffers, w.monitorOthers)); err != nil {
		return nil, errors.Join(err, w.monitor.Close())
	}
	if err := w.read(); err != nil {
		w.close()
		return nil, err
	}
	go func() {
		for {
			events, err := w.monitor.Receive()
			// After an overflow, any of the lost events may have been about the table.
			if err != nil || slices.ContainsFunc(events, func(m netlink.Message) bool { return bytes.Contains(m.Data, []byte(policyTable.Name+"\x00")) }) {
				if !w.disturbed.Swap(true) {
					disturbed()
				}
				return
			}
		}
	}()
	return w, nil
}

// growBuffers limits transactions to the size that the kernel grants, which is less in a user namespace.
func (w *tableWriter) growBuffers(own *netlink.Conn) error {
	raw, err := own.SyscallConn()
	if err := errors.Join(err, setBuffers(own, socketBuffer)); err != nil {
		return err
	}
	return raw.Control(func(fd uintptr) { // after an error, each message is a transaction
		read, _ := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF)
		write, _ := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUF)
		w.limit = min(read, write) / bytesPerWeight
	})
}

// monitorOthers subscribes to the changes that do not come from the socket own.
func (w *tableWriter) monitorOthers(own *netlink.Conn) error {
	// The header of an event has the port of the socket that caused it. Send fills in that port; the kernel ignores the message.
	sent, err := own.Send(netlink.Message{Header: netlink.Header{Type: netlink.Noop}})
	if err != nil {
		return err
	}
	filter, err := bpf.Assemble([]bpf.Instruction{
		bpf.LoadAbsolute{Off: 12, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: binary.BigEndian.Uint32(binary.NativeEndian.AppendUint32(nil, sent.Header.PID)), SkipFalse: 1},
		bpf.RetConstant{Val: 0},
		bpf.RetConstant{Val: 1 << 30},
	})
	if err != nil {
		return err
	}
	return errors.Join(w.monitor.SetBPF(filter), w.monitor.SetReadBuffer(socketBuffer), w.monitor.JoinGroup(unix.NFNLGRP_NFTABLES))
}

func (w *tableWriter) close() {
	w.disturbed.Store(true)
	_, _ = w.monitor.Close(), w.conn.CloseLasting()
}

// read creates or reactivates the table, and lists the objects of earlier writers.
func (w *tableWriter) read() error {
	w.conn.AddTable(policyTable)
	if err := w.conn.Flush(); err != nil {
		return err
	}
	chains, err := w.conn.ListChainsOfTableFamily(policyTable.Family)
	if err != nil {
		return err
	}
	hooked := false
	for _, c := range chains {
		switch {
		case c.Table.Name != policyTable.Name:
		case slices.ContainsFunc(policyHooks, func(hook nftables.Chain) bool { return hook.Name == c.Name }):
			hooked = true
		default:
			w.chains[c.Name] = true
		}
	}
	sets, err := w.conn.GetSets(policyTable)
	if err != nil {
		return err
	}
	for _, s := range sets {
		if !s.Anonymous {
			w.sets[s.Name] = true
		}
		if hooked && strings.HasPrefix(s.Name, podLinksSet) {
			elements, err := w.conn.GetSetElements(s)
			if err != nil {
				return err
			}
			w.addLinks(elements)
		}
	}
	return nil
}

func (w *tableWriter) addLinks(elements []nftables.SetElement) {
	if w.links == nil {
		w.links = map[string]bool{}
	}
	for _, e := range elements {
		w.links[unix.ByteSliceToString(e.Key)] = true
	}
}

// write adds the missing objects beside the active ones, switches all hooks in one transaction, and deletes the unused objects.
// If it is interrupted, either the old or the new rules apply completely.
func (w *tableWriter) write(r *ruleset) (changed bool, _ error) {
	if maps.Equal(w.entries, r.Entries) {
		return false, nil
	}
	w.links = nil
	for _, o := range r.Objects {
		if !w.chains[o.Name] && !w.sets[o.Name] {
			w.create(o)
		}
		if strings.HasPrefix(o.Name, podLinksSet) {
			w.addLinks(o.Elements)
		}
	}
	w.commit()
	for _, hook := range policyHooks {
		hook.Table, hook.Type, hook.Policy = policyTable, nftables.ChainTypeFilter, new(nftables.ChainPolicyAccept)
		w.conn.FlushChain(w.conn.AddChain(&hook))
		w.conn.AddRule(&nftables.Rule{Table: policyTable, Chain: &hook, Exprs: jumpTo(r.Entries[hook.Name])})
	}
	w.commit()
	w.entries = r.Entries
	w.deleteUnused(r.names)
	return true, w.err
}

func (w *tableWriter) create(o filterObject) {
	if o.Key == nil {
		w.chains[o.Name] = true
		chain := w.conn.AddChain(&nftables.Chain{Table: policyTable, Name: o.Name})
		w.queued(1)
		for _, rule := range o.Rules {
			w.conn.AddRule(&nftables.Rule{Table: policyTable, Chain: chain, Exprs: rule})
			w.queued(1)
		}
		return
	}
	w.sets[o.Name] = true
	// The ID avoids the library's counter, which has no lock. The kernel finds the set by its name.
	set := &nftables.Set{
		Table: policyTable, Name: o.Name, ID: 1, KeyType: *o.Key, Interval: *o.Key != nftables.TypeIFName, KeyByteOrder: binaryutil.NativeEndian,
	}
	w.err = cmp.Or(w.err, w.conn.AddSet(set, nil))
	w.queued(1)
	for chunk := range slices.Chunk(o.Elements, elementsPerMessage) {
		w.err = cmp.Or(w.err, w.conn.SetAddElements(set, chunk))
		w.queued(1 + len(chunk)/64)
	}
}

func (w *tableWriter) deleteUnused(used map[string]bool) {
	// Chains refer to each other, so all are emptied before the first is deleted.
	unused := slices.DeleteFunc(slices.Collect(maps.Keys(w.chains)), func(name string) bool { return used[name] })
	for _, step := range []func(*nftables.Chain){w.conn.FlushChain, w.conn.DelChain} {
		for _, name := range unused {
			step(&nftables.Chain{Table: policyTable, Name: name})
			delete(w.chains, name)
			w.queued(1)
		}
	}
	for name := range w.sets {
		if !used[name] {
			w.conn.DelSet(&nftables.Set{Table: policyTable, Name: name})
			delete(w.sets, name)
			w.queued(1)
		}
	}
	w.commit()
}

func (w *tableWriter) queued(weight int) {
	w.weight += weight
	if w.weight >= w.limit {
		w.commit()
	}
}

func (w *tableWriter) commit() {
	w.weight = 0
	if w.err == nil {
		w.err = w.conn.Flush()
	}
}

// deletePolicyTable ends all enforcement on this node.
func deletePolicyTable() error {
	conn := &nftables.Conn{}
	exists, err := tableExists(conn, policyTable)
	if exists {
		conn.DelTable(policyTable)
		err = conn.Flush()
	}
	if err != nil {
		return fmt.Errorf("delete nftables table %s: %w", policyTable.Name, err)
	}
	return nil
}
