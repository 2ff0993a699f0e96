// SPDX-License-Identifier: Apache-2.0

// Package reachability recognizes container engines whose containers this process cannot reach. It needs no image and no container.
package reachability

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
)

// Variable switches the checks off, for users with their own routes to the containers.
const Variable = "SLIPWAY_DOCKER_REACHABLE"

// ErrUnreachable is in the errors of Check.
var ErrUnreachable = errors.New("its containers' addresses cannot be reached from here, so it cannot run nodes")

// Check returns an error for the engines of desktops, which hide their networks in a virtual machine. Other engines with another
// kernel only get a warning, because routers may lead to them.
func Check(ctx context.Context, api *client.Client, info system.Info) (warning string, err error) {
	if routed, _ := strconv.ParseBool(os.Getenv(Variable)); routed {
		return "", nil
	}
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	elsewhere := len(kernel) > 0 && info.KernelVersion != "" && info.KernelVersion != strings.TrimSpace(string(kernel))
	for _, desktop := range []string{"Docker Desktop", "Rancher Desktop"} {
		// All distributions of WSL share one kernel. So does a container for development, which can join the engine's networks.
		if strings.HasPrefix(info.OperatingSystem, desktop) && (elsewhere || !sharesNetwork(ctx, api)) {
			return "", fmt.Errorf("the container engine at %s is %s: %w; install Docker Engine in this Linux system and use its socket, "+
				"or try a cluster with --provider memory; if you have routes to the containers, set %s=true", api.DaemonHost(), desktop, ErrUnreachable, Variable)
		}
	}
	if elsewhere {
		warning = fmt.Sprintf("the container engine at %s runs on another machine or in a virtual one; "+
			"its clusters work only if the controllers have routes to the containers' addresses", api.DaemonHost())
	}
	return warning, nil
}

// sharesNetwork compares whole subnets, because WSL takes its own from the same private range as engines do.
func sharesNetwork(ctx context.Context, api *client.Client) bool {
	networks, _ := api.NetworkList(ctx, client.NetworkListOptions{}) // without an answer, the engine's name decides
	addresses, _ := net.InterfaceAddrs()
	own := map[netip.Prefix]bool{}
	for _, address := range addresses {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil {
			own[prefix.Masked()] = true
		}
	}
	for _, network := range networks.Items {
		for _, config := range network.IPAM.Config {
			if own[config.Subnet] {
				return true
			}
		}
	}
	return false
}
