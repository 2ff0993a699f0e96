// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// wakeup holds at most one pending signal.
type wakeup chan struct{}

func newWakeup() wakeup { return make(wakeup, 1) }

func (w wakeup) send() {
	select {
	case w <- struct{}{}:
	default:
	}
}

// watchDamage calls damaged after events that may have removed a route, an address, a setting or a rule that Pods need.
func watchDamage(ctx context.Context, damaged func()) error {
	ofRoutes := func(m netlink.Message) bool {
		const protocol = 5 // offset in struct rtmsg
		// The kernel's route to a subnet makes gateways usable again. A virtual IP is added again every second.
		return m.Header.Type != unix.RTM_NEWADDR && (m.Header.Type != unix.RTM_NEWROUTE || len(m.Data) > protocol && m.Data[protocol] == unix.RTPROT_KERNEL)
	}
	ofRules := func(m netlink.Message) bool {
		return slices.ContainsFunc([]string{filterTable, tunnelTable, encryptionTable}, func(name string) bool { return bytes.Contains(m.Data, []byte(name+"\x00")) })
	}
	return errors.Join(
		watchKernel(ctx, unix.NETLINK_ROUTE, ofRoutes, damaged, unix.RTNLGRP_LINK, unix.RTNLGRP_IPV4_IFADDR, unix.RTNLGRP_IPV4_ROUTE, unix.RTNLGRP_IPV4_NETCONF,
			unix.RTNLGRP_IPV6_IFADDR, unix.RTNLGRP_IPV6_ROUTE, unix.RTNLGRP_IPV6_NETCONF, unix.RTNLGRP_IPV4_RULE, unix.RTNLGRP_IPV6_RULE),
		watchKernel(ctx, unix.NETLINK_NETFILTER, ofRules, damaged, unix.NFNLGRP_NFTABLES))
}

// watchKernel calls changed after each event that matters, and after an overflow.
func watchKernel(ctx context.Context, protocol int, matters func(netlink.Message) bool, changed func(), groups ...uint32) error {
	conn, err := netlink.Dial(protocol, nil)
	if err != nil {
		return err
	}
	for _, group := range groups {
		if err := conn.JoinGroup(group); err != nil {
			return errors.Join(err, conn.Close())
		}
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	go func() {
		for ctx.Err() == nil {
			events, err := conn.Receive()
			if err != nil || slices.ContainsFunc(events, matters) {
				changed()
			}
			if err != nil {
				time.Sleep(settleTime)
			}
		}
	}()
	return nil
}

// watchFiles calls changed after a file in dir was written or deleted.
func watchFiles(ctx context.Context, dir string, changed func()) error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return err
	}
	events := os.NewFile(uintptr(fd), "inotify")
	if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_CLOSE_WRITE|unix.IN_MOVE|unix.IN_DELETE); err != nil {
		return errors.Join(err, events.Close())
	}
	context.AfterFunc(ctx, func() { _ = events.Close() })
	go func() {
		for buffer := make([]byte, 4096); ; changed() {
			if _, err := events.Read(buffer); err != nil {
				return
			}
		}
	}()
	return nil
}
