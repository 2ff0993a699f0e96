// SPDX-License-Identifier: Apache-2.0

// Package ctr has the shell code with which the controllers use the containerd of a node.
package ctr

// Prologue begins a script for sh or bash. It adds the folders of ctr, which the PATH of sudo may lack.
// import_image reads an archive from its input, and has the needed bytes and flags of ctr as arguments. Without the lock, a delayed import
// could replace a later one. It ends by itself after a lost connection, because the release of a Host waits for it.
const Prologue = `set -eu
export PATH=/opt/slipway-host/bin:/usr/local/bin:$PATH LC_ALL=C CONTAINERD_NAMESPACE=k8s.io CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=true
fail() { echo "$1" >&2; exit 1; }
import_image() {
  needed=$(($1 / 1000000 + 1)); shift
  exec 7</run/containerd; flock -w 300 7 || fail "another import does not end"
  free=$(df -P -B 1000000 /var/lib/containerd 2>/dev/null | { read -r _ && read -r _ _ _ free _ && echo "$free"; }) || free=$needed
  [ "$free" -ge "$needed" ] || fail "/var/lib/containerd has $free MB free, and the image needs $needed MB; free some space"
  timeout 540 ctr images import "$@" - >/dev/null
}
`
