// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"cmp"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// socketDriver is the path of wireguard-go's socket, which takes lines of the form key=value.
type socketDriver string

// call passes each line of the answer to visit. Its errors never quote a request, which may have the private key.
func (s socketDriver) call(request string, visit func(name, value string)) error {
	conn, err := net.DialTimeout("unix", string(s), dialTimeout)
	if err != nil {
		return fmt.Errorf("it is not the kernel's device, and wireguard-go does not answer: %w", err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(dialTimeout))
	if _, err := io.WriteString(conn, request+"\n"); err != nil {
		return err
	}
	lines := bufio.NewScanner(conn)
	for lines.Scan() {
		switch name, value, _ := strings.Cut(lines.Text(), "="); {
		case name != "errno":
			visit(name, value)
		case value != "0":
			return fmt.Errorf("wireguard-go answers with the error number %s", strings.TrimPrefix(value, "-"))
		default:
			return nil
		}
	}
	return fmt.Errorf("read from wireguard-go: %w", cmp.Or(lines.Err(), io.ErrUnexpectedEOF))
}

func (s socketDriver) read() (wireGuardConfig, error) {
	config, peer := wireGuardConfig{Peers: map[wireGuardKey]*wireGuardPeer{}}, &wireGuardPeer{}
	keyOf := func(text string) (key wireGuardKey) {
		raw, _ := hex.DecodeString(text)
		copy(key[:], raw)
		return key
	}
	// A value that cannot be parsed differs from the wanted one, and is written again.
	err := s.call("get=1\n", func(name, value string) {
		switch name {
		case "private_key":
			config.Private = keyOf(value)
		case "listen_port":
			config.Port, _ = strconv.Atoi(value)
		case "public_key":
			peer = &wireGuardPeer{}
			config.Peers[keyOf(value)] = peer
		case "endpoint":
			peer.Endpoint, _ = netip.ParseAddrPort(value)
		case "allowed_ip":
			block, _ := netip.ParsePrefix(value)
			peer.Ranges = append(peer.Ranges, block)
		}
	})
	return config, err
}

func (s socketDriver) writeDevice(config wireGuardConfig) error {
	return s.call(fmt.Sprintf("set=1\nprivate_key=%x\nlisten_port=%d\n", config.Private[:], config.Port), func(_, _ string) {})
}

func (s socketDriver) writePeer(key wireGuardKey, peer *wireGuardPeer) error {
	change := "remove=true\n"
	if peer != nil {
		change = fmt.Sprintf("endpoint=%s\nreplace_allowed_ips=true\n", peer.Endpoint)
		for _, block := range peer.Ranges {
			change += fmt.Sprintf("allowed_ip=%s\n", block)
		}
	}
	return s.call(fmt.Sprintf("set=1\npublic_key=%x\n%s", key[:], change), func(_, _ string) {})
}
