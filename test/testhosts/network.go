// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// The last bytes of addresses. The engine assigns the first 128 only. The gateway exists only with remote or rented hosts.
const (
	firstHostByte = 11
	virtualIPByte = 200
	routerByte    = 253
	gatewayByte   = 254
)

// Network is a network with hosts.
type Network struct {
	// ID labels the network and its hosts in place of the id of a management cluster, so that the same scripts find leftovers of both.
	ID string
	// KeyFile has the private key that all hosts accept.
	KeyFile string

	subnet
	remote     subnet
	publicKey  string
	repository string
	// gate is the jump host of Hide.
	gate       *Host
	gateMutex  sync.Mutex
	gateClient *ssh.Client
	privileges []string
	hosts      byte
	// hasRouter is true after the first rented host.
	hasRouter bool
	// cgroupV1 and lowDisk describe the engine's machine, which all hosts share.
	cgroupV1, lowDisk bool
}

// NewNetwork returns a Network that does not exist yet.
func NewNetwork() *Network { return &Network{ID: "slipway-hosts-" + strings.ToLower(rand.Text()[:8])} }

// Create creates the network, and the key in a folder. repository is the root of this repository. Call Remove also after an error.
func (n *Network) Create(ctx context.Context, repository, folder string) error {
	if err := n.prepare(ctx, repository, folder); err != nil {
		return err
	}
	return n.create(ctx, n.ID, n.label())
}

// Join is Create for a network of the engine that exists, has the name ID, and is a /24 around an address.
func (n *Network) Join(ctx context.Context, repository, folder string, address netip.Addr) error {
	n.subnet = subnet{name: n.ID, prefix: netip.PrefixFrom(address, 24).Masked()}
	return n.prepare(ctx, repository, folder)
}

func (n *Network) prepare(ctx context.Context, repository, folder string) error {
	n.repository = repository
	if err := errors.Join(EnsureImage(ctx, repository), n.writeKey(folder)); err != nil {
		return err
	}
	return n.inspectEngine(ctx)
}

// MachineFlags returns the flags of docker run for a container that runs systemd and Pods, and that Remove removes.
func (n *Network) MachineFlags() []string {
	return slices.Concat(n.privileges, []string{
		"--pull=never", "--tty", "--label", n.label(), "--cgroupns=private", "--userns=host",
		"--tmpfs=/run", "--tmpfs=/tmp", "--volume=/var", "--env=container=docker",
	})
}

// subnet is a network of the engine.
type subnet struct {
	name   string
	prefix netip.Prefix
}

func (s *subnet) create(ctx context.Context, name, label string, flags ...string) error {
	s.name = name
	// Another test can take the subnet in between.
	for attempt := 1; ; attempt++ {
		if err := s.createInFreeSubnet(ctx, label, flags); err == nil || attempt == 3 || !strings.Contains(err.Error(), "overlaps") {
			return err
		}
	}
}

func (s *subnet) createInFreeSubnet(ctx context.Context, label string, flags []string) error {
	// Only the engine knows a free subnet.
	if _, err := docker(ctx, nil, "network", "create", "--label", label, s.name); err != nil {
		return err
	}
	free, err := docker(ctx, nil, "network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", s.name)
	if err != nil {
		return err
	}
	if s.prefix, err = netip.ParsePrefix(strings.TrimSpace(free)); err != nil {
		return fmt.Errorf("read the subnet of network %s: %w", s.name, err)
	}
	if _, err := docker(ctx, nil, "network", "rm", s.name); err != nil {
		return err
	}
	_, err = docker(ctx, nil, append([]string{
		"network", "create", "--label", label, "--subnet", s.address(0) + "/24", "--ip-range", s.address(0) + "/25",
		"--gateway", s.address(1), "--aux-address", "DefaultGatewayIPv4=" + s.address(gatewayByte),
		"--opt", "com.docker.network.bridge.enable_ip_masquerade=false", s.name,
	}, flags...)...)
	return err
}

func (n *Network) writeKey(folder string) error {
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		return err
	}
	public, err := ssh.NewPublicKey(private.Public())
	if err != nil {
		return err
	}
	n.KeyFile, n.publicKey = filepath.Join(folder, "id_ed25519"), strings.TrimSpace(string(ssh.MarshalAuthorizedKey(public)))
	return os.WriteFile(n.KeyFile, pem.EncodeToMemory(block), 0o600)
}

// inspectEngine finds the rights that containers can have, as the provider for Docker does, and the faults that all hosts would have.
func (n *Network) inspectEngine(ctx context.Context) error {
	inspect := func() (string, error) {
		arguments := append([]string{"run", "--rm", "--pull=never", "--label", n.label(), "--network=none", "--volume=/var"}, n.privileges...)
		return docker(ctx, nil, append(arguments, image, "stat", "--file-system", "--format=%T %b %a", "/sys/fs/cgroup", "/var")...)
	}
	n.privileges = []string{"--privileged"}
	output, err := inspect()
	if err != nil {
		n.privileges = []string{"--cap-add=ALL", "--cap-drop=SYS_RESOURCE", "--security-opt=systempaths=unconfined", "--security-opt=seccomp=unconfined",
			"--security-opt=apparmor=unconfined", "--device-cgroup-rule=a *:* rwm", "--device=/dev/kmsg"}
		if output, err = inspect(); err != nil {
			return err
		}
	}
	var cgroups, other string
	var blocks, free int64
	if _, err := fmt.Sscanf(output, "%s %s %s\n%s %d %d", &cgroups, &other, &other, &other, &blocks, &free); err != nil {
		return fmt.Errorf("read %q: %w", output, err)
	}
	n.cgroupV1, n.lowDisk = cgroups != "cgroup2fs", free < blocks/4
	return nil
}

// AddFlags returns the flags of slipway host add. They ignore the checks that hosts may fail because of the engine's machine.
func (n *Network) AddFlags() []string {
	flags := []string{"--key", n.KeyFile, "--accept-new-keys"}
	if n.cgroupV1 {
		flags = append(flags, "--ignore-check", "CgroupV2")
	}
	if n.lowDisk {
		flags = append(flags, "--ignore-check", "Disk")
	}
	return flags
}

// VirtualIP returns an address that no host gets.
func (n *Network) VirtualIP() string { return n.address(virtualIPByte) }

// SecondVirtualIP returns a free address for another cluster.
func (n *Network) SecondVirtualIP() string { return n.address(virtualIPByte + 1) }

func (s *subnet) address(last byte) string {
	bytes := s.prefix.Addr().As4()
	bytes[3] = last
	return netip.AddrFrom4(bytes).String()
}

func (n *Network) label() string { return containers.LabelManagementCluster + "=" + n.ID }

// Remove removes the hosts with their volumes, and the network.
func (n *Network) Remove() error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	found, err := docker(ctx, nil, "ps", "--all", "--quiet", "--filter", "label="+n.label())
	hosts := strings.Fields(found)
	errs := make([]error, len(hosts))
	var removals sync.WaitGroup
	for i, host := range hosts {
		removals.Go(func() { errs[i] = Remove(ctx, host) })
	}
	removals.Wait()
	errs = append(errs, err)
	if found, err = docker(ctx, nil, "network", "ls", "--quiet", "--filter", "label="+n.label()); found != "" {
		_, err = docker(ctx, nil, strings.Fields("network rm "+found)...)
	}
	return errors.Join(append(errs, err)...)
}
