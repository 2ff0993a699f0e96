#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154
# The files of an update, which docs/in-place-nodes.md lists. Hosts need only a shell, coreutils, grep and sed. Tests set SLIPWAY_ROOT.
root=${SLIPWAY_ROOT:-}
host=$root/var/lib/slipway/host agent=$root/opt/slipway-host/slipway-host
dir=$host/update
new=$dir/new old=$dir/old
manifests=/etc/kubernetes/manifests
unit=slipway-update.service units=$root/etc/systemd/system
umask 022
export CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=true

fail() { echo "$1" >&2; exit 1; }
get() { cat "$1" 2>/dev/null || true; }
# store writes with cat, because the printf of some shells hides that the disk is full.
store() { printf '%s\n' "$2" | cat >"$1.next" && sync "$1.next" && mv -f "$1.next" "$1" && sync "${1%/*}"; }
listed() { grep -qsxF -e "$2" "$1"; }
add() { listed "$1" "$2" || store "$1" "$(get "$1"; printf '%s\n' "$2")"; }
# each calls a function with each line of a file.
each() { [ ! -e "$1" ] || while IFS= read -r line <&7; do [ -z "$line" ] || "$2" "$line"; done 7<"$1"; }
exists() { [ -e "$1" ] || [ -L "$1" ]; }
state() { get "$new/state"; }
runs() { case $(state) in Running | RollingBack) ;; *) return 1 ;; esac; }
ctr() { timeout 60 ctr --namespace=k8s.io "$@"; }
kube() { timeout 20 kubectl --kubeconfig="$root/etc/kubernetes/kubelet.conf" --cache-dir="$new/cache" --request-timeout=5s "$@"; }
relabel() { ! command -v restorecon >/dev/null || restorecon -R "$1"; }
etcd_database() { echo "$root$(get "$root$manifests/etcd.yaml" | sed -n 's/^ *- --data-dir=//p' | tail -n 1)/member/snap/db"; }

# need_space has the arguments folder and MiB.
need_space() {
  free=$(($(stat -f -c '%a * %S' "$1") / 1048576))
  [ "$free" -ge "$2" ] || fail "the update needs $2 MiB in $1, and the disk has $free MiB; free some space on the machine"
}
