// SPDX-License-Identifier: Apache-2.0

package ports

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

// Names of flags of slipway up, for error messages.
const (
	FlagListenAddress = "listen-address"
	FlagAPIServerPort = "api-server-port"
	FlagEtcdPort      = "etcd-port"
)

// The range for chosen ports is below the kernel's range for outgoing connections (from 32768), where
// any client may take a port before the next start.
const (
	minPort = 20000
	maxPort = 29999
)

// CheckAddress returns an error if the API server and etcd cannot use an address and ports. It skips empty values.
func CheckAddress(address string, apiServerPort, etcdPort int) error {
	for flag, port := range map[string]int{FlagAPIServerPort: apiServerPort, FlagEtcdPort: etcdPort} {
		if port < 0 || port > 65535 {
			return fmt.Errorf("--%s: %d is not a port: use 1 to 65535, or 0 for a free one", flag, port)
		}
	}
	if apiServerPort != 0 && apiServerPort == etcdPort {
		return fmt.Errorf("--%s and --%s are both %d: use different ports", FlagAPIServerPort, FlagEtcdPort, etcdPort)
	}
	if address == "" {
		return nil
	}
	const advice = "use an address of this machine, such as 127.0.0.1, or 0.0.0.0 for all"
	listen := net.ParseIP(address)
	if listen == nil {
		return fmt.Errorf("--%s: %q is not an IP address: %s", FlagListenAddress, address, advice)
	}
	if listen.IsMulticast() || isBroadcast(listen) {
		// Linux allows a listener there, which then gets no connections.
		return fmt.Errorf("--%s: %s is a multicast or broadcast address: %s", FlagListenAddress, listen, advice)
	}
	if err := TryListen(listen, 0); err != nil {
		return fmt.Errorf("this machine does not have the address %s (%w): choose another one with --%s", listen, errors.Unwrap(err), FlagListenAddress)
	}
	return nil
}

// isBroadcast reports whether an address is the last one of all IPv4 networks, or of a network of this machine.
func isBroadcast(address net.IP) bool {
	own, _ := net.InterfaceAddrs()
	return address.Equal(net.IPv4bcast) || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		if !ok || address.To4() == nil || !network.Contains(address) {
			return false
		}
		ones, bits := network.Mask.Size()
		hosts := uint32(1<<(bits-ones) - 1)
		return bits-ones > 1 && binary.BigEndian.Uint32(address.To4())&hosts == hosts
	})
}

// Choose returns a free port. The search starts at a port that depends on the data directory, so
// that clusters that start at the same time choose different ports.
func Choose(address net.IP, home datadir.Dir, taken ...int) (int, error) {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(home))
	size := maxPort - minPort + 1
	begin := int(hash.Sum32() % uint32(size))
	for i := range size {
		port := minPort + (begin+i)%size
		used := false
		for _, t := range taken {
			used = used || t == port
		}
		if !used && TryListen(address, port) == nil {
			return port, nil
		}
	}
	return 0, fmt.Errorf("no port from %d to %d is free on %s", minPort, maxPort, address)
}

func TryListen(address net.IP, port int) error {
	listener, err := net.Listen("tcp", net.JoinHostPort(address.String(), strconv.Itoa(port)))
	if err != nil {
		return err
	}
	return listener.Close()
}

// Check waits for a port that is in use, because a process of an earlier run may be ending.
func Check(address net.IP, port int, flag string, timeout time.Duration) error {
	deadline := time.Now().Add(timeout)
	for {
		err := TryListen(address, port)
		switch {
		case err == nil:
			return nil
		case errors.Is(err, syscall.EADDRINUSE):
			if time.Now().Before(deadline) {
				time.Sleep(50 * time.Millisecond)
				continue
			}
			by := "another process"
			if holder := process.FindListener(port); holder != "" {
				by = holder
			}
			return fmt.Errorf("port %d of %s is in use by %s: stop it, or choose another port with --%s", port, address, by, flag)
		case errors.Is(err, syscall.EACCES):
			return fmt.Errorf("listening on port %d of %s is not allowed: choose a port above 1023 with --%s", port, address, flag)
		default:
			return fmt.Errorf("listen on port %d of %s: %w", port, address, err)
		}
	}
}

// Free returns a port for a program beside the management cluster in a data directory: the wanted one if it is free,
// else one that is neither in use nor taken.
func Free(home string, wanted int, taken ...int) (int, error) {
	dir, err := datadir.Open(home)
	if err != nil {
		return 0, err
	}
	// Providers listen on all addresses.
	if wanted != 0 && !slices.Contains(taken, wanted) && TryListen(net.IPv4zero, wanted) == nil {
		return wanted, nil
	}
	return Choose(net.IPv4zero, dir, taken...)
}
