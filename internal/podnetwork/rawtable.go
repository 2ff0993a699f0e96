// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/mdlayher/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// attributes describe an object of nftables in the kernel's encoding. Package nftables drops the expressions that it cannot decode, so
// it cannot copy the rules of another program.
type attributes []byte

func attribute(kind int, value []byte) attributes { return nl.NewRtAttr(kind, value).Serialize() }

func textAttribute(kind int, text string) attributes { return attribute(kind, nl.ZeroTerminated(text)) }

func numberAttribute(kind int, n uint32) attributes {
	return attribute(kind, binary.BigEndian.AppendUint32(nil, n))
}

// get returns the value of a nested attribute, or nil.
func (a attributes) get(path ...uint16) attributes {
	if len(path) == 0 {
		return a
	}
	list, _ := nl.ParseRouteAttr(a)
	for _, one := range list {
		if one.Attr.Type&nl.NLA_TYPE_MASK == path[0] {
			return attributes(one.Value).get(path[1:]...)
		}
	}
	return nil
}

func (a attributes) text(path ...uint16) string { return unix.ByteSliceToString(a.get(path...)) }

// number returns -1 for a missing attribute.
func (a attributes) number(path ...uint16) int64 {
	if value := a.get(path...); len(value) == 4 {
		return int64(binary.BigEndian.Uint32(value))
	}
	return -1
}

// only selects attributes for a request. The kernel refuses handles and counts that it has reported itself.
func (a attributes) only(kinds ...uint16) (selected attributes) {
	list, _ := nl.ParseRouteAttr(a)
	for _, one := range list {
		if slices.Contains(kinds, one.Attr.Type&nl.NLA_TYPE_MASK) {
			selected = append(selected, attribute(int(one.Attr.Type), one.Value)...)
		}
	}
	return selected
}

// expressions returns the data of a rule's expressions of one type.
func (a attributes) expressions(name string) (found []attributes) {
	list, _ := nl.ParseRouteAttr(a.get(unix.NFTA_RULE_EXPRESSIONS))
	for _, one := range list {
		if e := attributes(one.Value); e.text(unix.NFTA_EXPR_NAME) == name {
			found = append(found, e.get(unix.NFTA_EXPR_DATA))
		}
	}
	return found
}

// target returns the chain to which a rule jumps, if any.
func (a attributes) target() (chain string) {
	for _, e := range a.expressions("immediate") {
		chain = e.text(unix.NFTA_IMMEDIATE_DATA, unix.NFTA_DATA_VERDICT, unix.NFTA_VERDICT_CHAIN)
	}
	return chain
}

// tableID is the family and the name of a table.
type tableID struct {
	family byte
	name   string
}

// attribute is the first one of all objects in a table.
func (t tableID) attribute() attributes { return textAttribute(unix.NFTA_TABLE_NAME, t.name) }

// each visits the table's objects of one kind singly, because a host's own rules may exceed the agent's memory.
func (t tableID) each(kind int, filter attributes, visit func(attributes)) error {
	return query(kind, unix.NLM_F_DUMP, t.family, slices.Concat(t.attribute(), filter), func(_ byte, object attributes) {
		if object.text(unix.NFTA_TABLE_NAME) == t.name {
			visit(object)
		}
	})
}

func query(kind, flags int, family byte, filter attributes, visit func(family byte, object attributes)) error {
	request := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|kind, flags)
	request.AddRawData(append([]byte{family, 0, 0, 0}, filter...))
	return request.ExecuteIter(unix.NETLINK_NETFILTER, 0, func(message []byte) bool {
		if len(message) > nl.SizeofNfgenmsg {
			visit(message[0], bytes.Clone(message[nl.SizeofNfgenmsg:]))
		}
		return true
	})
}

// rulesGeneration changes with each transaction of any program.
func rulesGeneration() (generation uint32, _ error) {
	err := query(unix.NFT_MSG_GETGEN, 0, 0, nil, func(_ byte, a attributes) { generation = uint32(a.number(unix.NFTA_GEN_ID)) })
	return generation, err
}

func (t tableID) request(kind int, flags netlink.HeaderFlags, content ...attributes) netlink.Message {
	return netlink.Message{
		Header: netlink.Header{Type: netlink.HeaderType(unix.NFNL_SUBSYS_NFTABLES<<8 | kind), Flags: netlink.Request | flags},
		Data:   slices.Concat(attributes{t.family, 0, 0, 0}, t.attribute(), slices.Concat(content...)),
	}
}

// transact applies all requests or none. Unless generation is 0, it fails with ERESTART if the rules have changed since then.
func transact(generation uint32, requests ...netlink.Message) error {
	conn, err := netlink.Dial(unix.NETLINK_NETFILTER, nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	frame := func(kind netlink.HeaderType) []netlink.Message {
		data := append([]byte{0, 0, 0, unix.NFNL_SUBSYS_NFTABLES}, numberAttribute(unix.NFNL_BATCH_GENID, generation)...)
		return []netlink.Message{{Header: netlink.Header{Type: kind, Flags: netlink.Request}, Data: data}}
	}
	batch := slices.Concat(frame(unix.NFNL_MSG_BATCH_BEGIN), requests, frame(unix.NFNL_MSG_BATCH_END))
	batch[len(requests)].Header.Flags |= netlink.Acknowledge // any error precedes this answer
	if err := errors.Join(setBuffers(conn, 2*copyLimit), conn.SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
		return err
	}
	if _, err = conn.SendMessages(batch); err == nil {
		_, err = conn.Receive()
	}
	return err
}

func setBuffers(conn *netlink.Conn, size int) error {
	return errors.Join(conn.SetReadBuffer(size), conn.SetWriteBuffer(size))
}
