// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"

	"github.com/slipway-project/slipway/test/debianimage"
)

// server is a small Debian server with the account admin. The hooks get the new root as $1.
var server = debianimage.Image{Name: "host", Options: []string{
	"--include=systemd,systemd-sysv,dbus,openssh-server,sudo,mount,iproute2,nftables,zstd,rsync,wireguard-go,wireguard-tools",
	`--customize-hook=chroot "$1" useradd --create-home --shell /bin/bash admin`,
	`--customize-hook=echo "admin ALL=(ALL) NOPASSWD: ALL" >"$1/etc/sudoers.d/admin"`,
	`--customize-hook=rm -f "$1"/etc/ssh/ssh_host_* "$1/etc/machine-id" "$1/var/lib/dbus/machine-id"`,
}}

// Tools is the image of the router of rented hosts, and of Pods that measure their network.
var Tools = debianimage.Image{Name: "tools", Options: []string{"--include=iproute2,nftables,tcpdump,iperf3"}}

var image = server.String()

// EnsureImage builds the image of a host without a System, unless the engine has it. repository is the root of this repository.
func EnsureImage(ctx context.Context, repository string) error { return server.Ensure(ctx, repository) }

func docker(ctx context.Context, stdin io.Reader, arguments ...string) (string, error) {
	return run(ctx, stdin, append([]string{"docker"}, arguments...)...)
}

// run returns the standard output of a command, also if that fails.
func run(ctx context.Context, stdin io.Reader, argv ...string) (string, error) {
	command := exec.CommandContext(ctx, argv[0], argv[1:]...)
	var stdout, stderr bytes.Buffer
	command.Stdin, command.Stdout, command.Stderr = stdin, &stdout, &stderr
	if err := command.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%.100s: %w: %s", strings.Join(argv, " "), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}
