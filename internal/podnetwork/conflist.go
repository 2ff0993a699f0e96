// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
)

// conflistName sorts before the usual names of other configurations, because the container runtime uses
// the first file.
const conflistName = "10-slipway.conflist"

// conflist returns the CNI configuration of this node: a veth pair with a host route for each pod
// (ptp), addresses from the node's pod CIDRs (host-local) and host ports (portmap). mtu is in bytes;
// with 0, the plugin selects it.
//
// It uses ptp instead of bridge because the kernel then routes every packet. With a bridge, a Service
// whose pods are on the same node would need br_netfilter, which is not always available. host-local
// stores used addresses below /run, because neither pods nor their addresses survive a reboot.
//
// If gate is set, no pod starts while that file is missing: host-local reads it as an empty resolv.conf.
func conflist(podCIDRs []netip.Prefix, mtu int, gate string) ([]byte, error) {
	type address struct {
		Subnet string `json:"subnet"`
	}
	type destination struct {
		Dst string `json:"dst"`
	}
	type ipam struct {
		Type    string        `json:"type"`
		DataDir string        `json:"dataDir"`
		Routes  []destination `json:"routes"`
		Ranges  [][]address   `json:"ranges"`
		Gate    string        `json:"resolvConf,omitempty"`
	}
	type plugin struct {
		Type         string          `json:"type"`
		IPMasq       *bool           `json:"ipMasq,omitempty"`
		MTU          int             `json:"mtu,omitempty"`
		IPAM         *ipam           `json:"ipam,omitempty"`
		Capabilities map[string]bool `json:"capabilities,omitempty"`
	}
	type list struct {
		CNIVersion string   `json:"cniVersion"`
		Name       string   `json:"name"`
		Plugins    []plugin `json:"plugins"`
	}
	addresses := &ipam{Type: "host-local", DataDir: "/run/cni-ipam-state", Gate: gate}
	for _, p := range podCIDRs {
		everything := "0.0.0.0/0"
		if p.Addr().Is6() {
			everything = "::/0"
		}
		addresses.Routes = append(addresses.Routes, destination{everything})
		addresses.Ranges = append(addresses.Ranges, []address{{p.String()}})
	}
	masqueradeByPlugin := false // the agent masquerades for all pods
	b, err := json.MarshalIndent(list{
		CNIVersion: "1.0.0",
		Name:       "slipway",
		Plugins: []plugin{
			{Type: "ptp", IPMasq: &masqueradeByPlugin, MTU: mtu, IPAM: addresses},
			{Type: "portmap", Capabilities: map[string]bool{"portMappings": true}},
		},
	}, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("render CNI configuration: %w", err)
	}
	return append(b, '\n'), nil
}

var errDirectoryDeleted = errors.New("its directory was deleted, and only a new container can mount it again")

// writeConflist writes the file atomically and reports whether its content changed.
func writeConflist(dir string, content []byte) (bool, error) {
	path := filepath.Join(dir, conflistName)
	have, err := os.ReadFile(path)
	if err == nil && bytes.Equal(have, content) {
		return false, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read CNI configuration: %w", err)
	}
	// The container runtime must not load the temporary file, so its name starts with a dot and does
	// not end in .conflist.
	temp := filepath.Join(dir, "."+conflistName+".new")
	if err := writeSynced(temp, content); errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("write CNI configuration: %w: %w", err, errDirectoryDeleted)
	} else if err != nil {
		return false, fmt.Errorf("write CNI configuration: %w", err)
	}
	if err := os.Rename(temp, path); err != nil {
		return false, fmt.Errorf("write CNI configuration: %w", err)
	}
	return true, nil
}

func hasConflist(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, conflistName))
	return err == nil
}

func writeSynced(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}
