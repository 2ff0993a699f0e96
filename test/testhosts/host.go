// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// User is the account that may use sudo without a password.
const User = "admin"

const bootTimeout = 2 * time.Minute

// returnAfterReboot works because a reboot ends a container with an error. The engine starts none that PowerOff has killed.
const returnAfterReboot = "--restart=on-failure:20"

//go:embed boot
var bootScript string

// Host is a container that passes for a machine.
type Host struct {
	// Name is the host name.
	Name string
	// Bare removes the package tools, ip, ss, nft, tar and zstd.
	Bare bool
	// System has its release, firewall and network manager.
	System System
	// Jump is the only host from which sshd accepts the key; nil for any. It is started first.
	Jump *Host
	// Remote puts the host into a second subnet, behind a router that drops foreign addresses.
	Remote bool
	// Rented gives the host a link of its own to a router, one address with the prefix /32, and the device slipway-wg of wireguard-go.
	// A network cannot have both remote and rented hosts.
	Rented bool
	// MTU is that of a rented host's link; 1500 if it is zero.
	MTU int
	// Address is set by Start.
	Address string

	network *Network
	subnet  subnet
}

// Start creates hosts, and waits until they have booted.
func (n *Network) Start(ctx context.Context, hosts ...*Host) error {
	for _, h := range hosts {
		if err := h.System.image().Ensure(ctx, n.repository); err != nil {
			return err
		}
		if err := n.place(ctx, h); err != nil {
			return err
		}
	}
	errs := make([]error, len(hosts))
	var booting sync.WaitGroup
	for i, h := range hosts {
		booting.Go(func() {
			if errs[i] = h.create(ctx); errs[i] == nil {
				errs[i] = h.PowerOn(ctx)
			}
		})
	}
	booting.Wait()
	return errors.Join(errs...)
}

// place gives a host its subnet and its address.
func (n *Network) place(ctx context.Context, h *Host) error {
	last := firstHostByte + n.hosts
	n.hosts++
	h.network, h.subnet = n, n.subnet
	switch {
	case h.Rented:
		return n.rent(ctx, h, last)
	case h.Remote:
		if err := n.connectRemote(ctx); err != nil {
			return err
		}
		h.subnet = n.remote
	}
	h.Address = h.subnet.address(last)
	return nil
}

func (h *Host) create(ctx context.Context) error {
	n, key := h.network, h.network.publicKey
	nameServer := n.address(gatewayByte)
	if h.Rented {
		nameServer = h.subnet.address(gatewayByte)
	}
	if h.Jump != nil {
		key = fmt.Sprintf("from=%q %s", h.Jump.Address, key)
	}
	_, err := docker(ctx, nil, slices.Concat([]string{"create", returnAfterReboot}, n.MachineFlags(), []string{
		"--name", h.container(), "--hostname", h.Name, "--network", h.subnet.name, "--ip", h.Address, "--env=KEY=" + key,
		"--env=NAMESERVER=" + nameServer, fmt.Sprint("--env=RENTED=", h.Rented), fmt.Sprint("--env=BARE=", h.Bare), fmt.Sprint("--env=LOW_DISK=", n.lowDisk),
		"--env=SYSTEM=" + strings.Join(h.System, " "), "--env=EQUIP=" + equipScript, h.System.image().String(), "/bin/sh", "-c", bootScript,
	})...)
	return err
}

func (h *Host) container() string { return h.network.ID + "-" + h.Name }

// Login returns USER@ADDRESS.
func (h *Host) Login() string { return User + "@" + h.Address }

// Run runs a script of bash as root, as at the console, and returns its standard output.
func (h *Host) Run(ctx context.Context, script string) (string, error) {
	return docker(ctx, nil, "exec", h.container(), "bash", "-c", script)
}

// PowerOff ends all processes at once. The disks stay.
func (h *Host) PowerOff(ctx context.Context) error {
	if err := Kill(ctx, h.container()); err != nil {
		return err
	}
	_, err := docker(ctx, nil, "wait", h.container())
	return err
}

// Reinstall replaces the host by an empty one with the same name and address, and with new SSH keys.
func (h *Host) Reinstall(ctx context.Context) error {
	if err := h.Destroy(ctx); err != nil {
		return err
	}
	if err := h.create(ctx); err != nil {
		return err
	}
	return h.PowerOn(ctx)
}

// Destroy removes the host with its disks.
func (h *Host) Destroy(ctx context.Context) error { return Remove(ctx, h.container()) }

// StayOff makes the next reboot leave the host off. The result waits for that, and switches it on.
func (h *Host) StayOff(ctx context.Context) (powerOn func() error, err error) {
	_, err = docker(ctx, nil, "update", "--restart=no", h.container())
	return func() error {
		limited, cancel := context.WithTimeout(ctx, bootTimeout)
		defer cancel()
		if _, err := docker(limited, nil, "wait", h.container()); err != nil {
			return err
		}
		_, err := docker(ctx, nil, "update", returnAfterReboot, h.container())
		return errors.Join(err, h.PowerOn(ctx))
	}, err
}

// PowerOn returns when the host has booted.
func (h *Host) PowerOn(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	if _, err := docker(ctx, nil, "start", h.container()); err != nil {
		return err
	}
	// With cgroup v2, a command that runs before systemd would keep it from passing controllers on. So sshd shows the progress.
	for {
		dial := (&net.Dialer{Timeout: time.Second}).DialContext
		if h.network.gate != nil {
			dial = h.network.Dial
		}
		connection, err := dial(ctx, "tcp", net.JoinHostPort(h.Address, "22"))
		if err == nil {
			_ = connection.Close()
			break
		}
		if ctx.Err() != nil {
			log, _ := docker(context.WithoutCancel(ctx), nil, "logs", "--tail=20", h.container())
			return fmt.Errorf("host %s does not boot: %w\n%s", h.Name, err, log)
		}
		time.Sleep(100 * time.Millisecond)
	}
	_, err := h.Run(ctx, "systemctl start multi-user.target")
	return err
}
