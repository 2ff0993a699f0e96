// SPDX-License-Identifier: Apache-2.0

package ports

import (
	"fmt"
	"net"
	"regexp"
	"slices"
)

// engineBridge matches the interfaces of the networks that Docker Engine creates on request.
var engineBridge = regexp.MustCompile(`^br-[0-9a-f]{12}$`)

// AddressWarning is not empty if a listen address exists only as long as a network of containers.
func AddressWarning(address string) string {
	all, _ := net.Interfaces() // without them there is no warning
	for _, one := range all {
		assigned, _ := one.Addrs()
		if warning := bridgeWarning(address, one.Name, assigned); warning != "" {
			return warning
		}
	}
	return ""
}

func bridgeWarning(address, name string, assigned []net.Addr) string {
	isAddress := func(other net.Addr) bool {
		subnet, isIP := other.(*net.IPNet)
		return isIP && subnet.IP.Equal(net.ParseIP(address))
	}
	if !engineBridge.MatchString(name) || !slices.ContainsFunc(assigned, isAddress) {
		return ""
	}
	return fmt.Sprintf("%s belongs to a network of containers (%s). Slipway removes its network with the last cluster, and the management cluster "+
		"then stops answering; listen on 0.0.0.0 or on another address of this machine", address, name)
}
