// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// sandbox is the container runtime's record of a Pod's network.
type sandbox struct {
	Owner string // the Pod as namespace/UID
	IPs   []sandboxIP
	Ports []hostPort
}

type sandboxIP struct {
	Address netip.Prefix
	Gateway netip.Addr
}

type hostPort struct {
	HostPort, ContainerPort uint16
	Protocol, HostIP        string
}

// readResults returns the sandboxes by link. The runtime's CNI library writes a result before the Pod's first container starts.
func readResults(dir string) (map[string]sandbox, error) {
	entries, err := os.ReadDir(dir)
	sandboxes := map[string]sandbox{}
	for _, entry := range entries {
		if !entry.Type().IsRegular() || !strings.HasPrefix(entry.Name(), "slipway-") {
			continue
		}
		content, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
		maps.Copy(sandboxes, parseResult(content))
	}
	return sandboxes, err
}

// parseResult returns nothing for a file that is incomplete.
func parseResult(content []byte) map[string]sandbox {
	var file struct {
		CNIArgs        [][2]string
		CapabilityArgs struct{ PortMappings []hostPort }
		Result         struct {
			IPs        []sandboxIP
			Interfaces []struct{ Name, Sandbox string }
		}
	}
	if json.Unmarshal(content, &file) != nil {
		return nil
	}
	args := map[string]string{}
	for _, arg := range file.CNIArgs {
		args[arg[0]] = arg[1]
	}
	ips := slices.DeleteFunc(file.Result.IPs, func(ip sandboxIP) bool { return !ip.Address.IsValid() || !ip.Gateway.IsValid() })
	for _, link := range file.Result.Interfaces {
		if args["K8S_POD_UID"] != "" && link.Sandbox == "" {
			return map[string]sandbox{link.Name: {args["K8S_POD_NAMESPACE"] + "/" + args["K8S_POD_UID"], ips, file.CapabilityArgs.PortMappings}}
		}
	}
	return nil
}
