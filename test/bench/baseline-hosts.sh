#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The baseline for the creation of a cluster on empty hosts: the same archive, the same configuration of kubeadm, and the same
# add-ons as with Slipway, over one connection of ssh to each host. The first host becomes the control plane.
#
#   baseline-hosts.sh ARCHIVE SETUP KEY USER@ADDRESS...     prints "<phase> <seconds since the start>" lines
# shellcheck disable=SC2016 # the hosts expand these scripts
set -euo pipefail
archive=$1 setup=$2 key=$3 first=$4 endpoint=${4#*@}
shift 3
# shellcheck source-path=SCRIPTDIR source=steps.sh
. "$(dirname "$0")/steps.sh"
files=$(dirname "$0")/../../internal/nodeimage/files
work=$(mktemp -d)
ssh=(ssh -F none -i "$key" -o IdentitiesOnly=yes -o BatchMode=yes -o LogLevel=ERROR -o StrictHostKeyChecking=accept-new
	-o UserKnownHostsFile="$work/known_hosts" -o ControlMaster=auto -o ControlPath="$work/%h" -o ControlPersist=60)
trap 'for host; do "${ssh[@]}" -O exit "$host" 2>/dev/null || true; done; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# on HOST SCRIPT runs a script as root.
on() { "${ssh[@]}" "$1" "sudo -n bash -ec $(printf %q "$2")"; }
kubectl() { on "$first" "kubectl --kubeconfig=/etc/kubernetes/admin.conf $*"; }

# Units and configuration are those of the node image.
mkdir -p "$work"/etc/{containerd,kubernetes/kubelet.conf.d,kubernetes/manifests,systemd/system/kubelet.service.d}
cp "$files"/{containerd,kubelet}.service "$work/etc/systemd/system"
cp "$files/10-kubeadm.conf" "$work/etc/systemd/system/kubelet.service.d"
cp "$files/kubelet.conf" "$work/etc/kubernetes/kubelet.conf.d"
cp "$files/containerd.toml" "$work/etc/containerd/config.toml"

install() {
	on "$1" 'tar --extract --zstd --no-overwrite-dir --directory /' <"$archive"
	tar --create --owner=0 --group=0 --directory "$work" etc | on "$1" 'tar --extract --no-overwrite-dir --directory /
		sed -i "s|@PAUSE@|$(cat /opt/slipway-host/pause-image)|" /etc/containerd/config.toml
		sed -i "s|=/usr/bin/kubelet|=/usr/local/bin/kubelet|" /etc/systemd/system/kubelet.service{,.d/*}
		mkdir -p /opt/cni/bin
		ln -s /opt/slipway-host/bin/* /usr/local/bin
		ln -s /opt/slipway-host/cni/* /opt/cni/bin
		echo 1 >/proc/sys/net/ipv4/ip_forward
		systemctl --quiet enable containerd kubelet
		systemctl start containerd'
}

start_clock
jobs=()
for host in "${@:2}"; do
	install "$host" &
	jobs+=($!)
done
install "$first"
report installed
bootstrap "$first" Init
report initialized
for pid in "${jobs[@]}"; do wait "$pid"; done
complete_cluster "${@:2}"
