// SPDX-License-Identifier: Apache-2.0

package vm

import (
	"net"
	"os"
	"os/exec"
	"strconv"
)

// The network of the tap device is in the range that RFC 2544 reserves for tests.
const (
	tapDevice      = "slipway-vm"
	hostAddress    = "198.18.0.1"
	machineAddress = "198.18.0.2"
	// FreeAddress is for a virtual IP of the machine.
	FreeAddress = "198.18.0.100"
	// Nowhere is the machine's gateway. Nothing has this address.
	Nowhere = "198.18.0.254"
)

// forwardPort chooses qemu's own network, without a default route. It returns the machine's settings for systemd-networkd.
func (m *Machine) forwardPort() string {
	m.t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	m.check(err)
	m.Address = listener.Addr().String()
	m.check(listener.Close())
	m.nic = "user,restrict=on,hostfwd=tcp:" + m.Address + "-:22"
	return "Address=10.0.2.15/24"
}

// addTap creates a tap device from which this host forwards nothing. It returns the machine's settings for systemd-networkd.
func (m *Machine) addTap() string {
	m.t.Helper()
	// This takes over the device of a killed test, and fails for that of a running one.
	m.onHost(asRoot("ip", "tuntap", "add", tapDevice, "mode", "tap", "user", strconv.Itoa(os.Geteuid()))...)
	m.t.Cleanup(func() {
		remove := asRoot("ip", "link", "delete", tapDevice)
		if output, err := exec.Command(remove[0], remove[1:]...).CombinedOutput(); err != nil {
			m.t.Errorf("delete %s: %v\n%s", tapDevice, err, output)
		}
	})
	m.onHost(asRoot("sh", "-ec", `echo 0 >/proc/sys/net/ipv4/conf/$1/forwarding
		[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/$1/disable_ipv6
		ip address replace $2/24 dev $1
		ip link set $1 up`, "sh", tapDevice, hostAddress)...)
	m.Address, m.nic = machineAddress+":22", "tap,script=no,downscript=no,ifname="+tapDevice
	return "Address=" + machineAddress + "/24\nGateway=" + Nowhere
}
