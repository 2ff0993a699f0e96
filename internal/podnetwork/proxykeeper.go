// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// proxyKeeper restores the rules of kube-proxy from a copy. kube-proxy itself notices the loss of all its iptables rules within 30 seconds,
// and any other loss at the next change of a Service or after an hour.
type proxyKeeper struct {
	log        *slog.Logger
	generation uint32
	copies     map[tableID]*tableCopy
}

func (k *proxyKeeper) run(ctx context.Context) {
	changed := newWakeup()
	if err := watchKernel(ctx, unix.NETLINK_NETFILTER, func(netlink.Message) bool { return true }, changed.send, unix.NFNLGRP_NFTABLES); err != nil {
		k.log.Warn("kube-proxy's rules return only with the periodic check", "error", err)
	}
	for ctx.Err() == nil {
		start := time.Now()
		err := k.reconcile(ctx)
		if err != nil && !errors.Is(err, unix.ERESTART) { // the other transaction has an event
			k.log.Warn("cannot keep kube-proxy's rules; retrying", "error", err)
		}
		time.Sleep(min(10*time.Since(start), 2*time.Second)) // limits the processor time in a busy cluster
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(resyncInterval):
		}
		time.Sleep(settleTime / 2)
	}
}

func (k *proxyKeeper) reconcile(ctx context.Context) error {
	generation, err := rulesGeneration()
	if err != nil || generation == k.generation {
		return err
	}
	current, err := copyTables()
	if after, _ := rulesGeneration(); after != generation {
		return unix.ERESTART
	} else if err != nil {
		return err
	}
	repairs, replaced := map[string][]netlink.Message{}, false
	for id, last := range k.copies {
		now, mode := cmp.Or(current[id], &tableCopy{}), "nftables"
		if id.shared() {
			mode, replaced = "iptables", replaced || now.handle != last.handle
		}
		if max(last.size, now.size) > copyLimit {
			continue
		}
		if requests := last.repairs(now); len(requests) > 0 {
			repairs[mode] = append(repairs[mode], requests...)
		}
	}
	if replaced || len(repairs) > 0 {
		defer resyncProxy() // the copy may lack the last change, and a host's saved rules are older still
	}
	if len(repairs) > 0 {
		// A kube-proxy that starts in another mode, or with --cleanup, deletes the old rules before it listens.
		mode, err := proxyMode(ctx)
		switch {
		case err == nil, errors.Is(err, unix.ECONNREFUSED):
		case !replaced:
			return err
		case len(repairs["nftables"]) > 0: // kube-proxy starves, and its cleanup would not have deleted a shared table
			mode = "nftables"
		default:
			mode = "iptables"
		}
		if len(repairs[mode]) > 0 {
			if err = transact(generation, repairs[mode]...); err == nil {
				k.log.Warn("another program has deleted rules of kube-proxy; restored them", "mode", mode)
			}
			return err // the copies stay until the next pass has read intact rules
		}
	}
	k.generation, k.copies = generation, current
	k.log.Debug("copied the rules of kube-proxy", "generation", generation)
	return nil
}

func copyTables() (map[tableID]*tableCopy, error) {
	tables, copies := map[tableID]attributes{}, map[tableID]*tableCopy{}
	err := query(unix.NFT_MSG_GETTABLE, unix.NLM_F_DUMP, 0, nil, func(family byte, table attributes) {
		name := table.text(unix.NFTA_TABLE_NAME)
		if (family == unix.NFPROTO_IPV4 || family == unix.NFPROTO_IPV6) && slices.Contains([]string{"filter", "nat", proxyTable}, name) {
			tables[tableID{family, name}] = table
		}
	})
	for id, table := range tables {
		if err == nil {
			copies[id], err = copyTable(id, table)
		}
	}
	return copies, err
}

// resyncProxy makes a kube-proxy in the mode iptables write all its rules at its next check.
func resyncProxy() {
	var requests []netlink.Message
	_ = query(unix.NFT_MSG_GETCHAIN, unix.NLM_F_DUMP, 0, nil, func(family byte, chain attributes) {
		if chain.text(unix.NFTA_CHAIN_NAME) == proxyCanary {
			requests = append(requests, tableID{family, chain.text(unix.NFTA_CHAIN_TABLE)}.request(unix.NFT_MSG_DELCHAIN, 0, chain.only(unix.NFTA_CHAIN_NAME)))
		}
	})
	if len(requests) > 0 {
		_ = transact(0, requests...) // it fails if another program has deleted them
	}
}

// proxyMode asks the kube-proxy of this node, at the default address of its metrics.
func proxyMode(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1:10249/proxyMode", nil)
	if err != nil {
		return "", err
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return "", fmt.Errorf("ask kube-proxy for its mode: %w", err)
	}
	defer response.Body.Close()
	mode, err := io.ReadAll(io.LimitReader(response.Body, 32))
	return string(mode), err
}
