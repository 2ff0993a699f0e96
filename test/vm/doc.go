// SPDX-License-Identifier: Apache-2.0

// Package vm runs a stock Debian 12 in qemu, for tests that need what users' hosts have: cgroup v2, a container engine with the
// systemd driver, AppArmor, privileged containers, loadable kernel modules, locales, and reboots.
//
// Start builds a disk and boots it. The machine accepts SSH connections of root at a port on this host's loopback
// interface, or at a tap device, and has no other network. It requires an amd64 host with the Debian packages qemu-system-x86, mmdebstrap,
// e2fsprogs and iproute2, and root or passwordless sudo. The first start stores Debian in .cache/vm; remove that folder to update it.
//
// make e2e-vm runs the tests in this package. With SLIPWAY_TEST_VM_KEEP=1, a machine whose test has failed runs until it is
// powered off, and the test prints the command to log in.
package vm
