// SPDX-License-Identifier: Apache-2.0

// Package testhosts runs containers that pass for empty Linux servers: Debian with systemd, sshd and sudo, and nothing of Kubernetes.
// Their network has no route out of this machine. Tests and benchmarks of the provider for hosts use them.
// Rented hosts share no link, but sit behind a router at which a test can watch or drop their packets.
//
// It needs the command docker. The first use builds the image from Debian's mirror with mmdebstrap, as root or with sudo.
package testhosts
