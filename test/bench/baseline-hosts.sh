#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The baseline for the creation of a cluster on empty hosts: the same archive, the same steps of kubeadm init and join, and the same
# network manifest as with Slipway, over one connection of ssh to each host. The first host becomes the control plane.
#
#   baseline-hosts.sh VERSION ARCHIVE MANIFEST KEY USER@ADDRESS...     prints "<phase> <seconds since the start>" lines
# shellcheck disable=SC2016 # the hosts expand these scripts
set -euo pipefail
version=$1 archive=$2 manifest=$3 key=$4 first=$5
shift 4
files=$(dirname "$0")/../../internal/nodeimage/files
token=abcdef.0123456789abcdef
ignore=--ignore-preflight-errors=Swap,SystemVerification,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables
work=$(mktemp -d)
ssh=(ssh -F none -i "$key" -o IdentitiesOnly=yes -o BatchMode=yes -o LogLevel=ERROR -o StrictHostKeyChecking=accept-new
	-o UserKnownHostsFile="$work/known_hosts" -o ControlMaster=auto -o ControlPath="$work/%h" -o ControlPersist=60)
trap 'for host; do "${ssh[@]}" -O exit "$host" 2>/dev/null || true; done; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# on HOST SCRIPT runs a script as root.
on() { "${ssh[@]}" "$1" "sudo -n bash -ec $(printf %q "$2")"; }
report() { echo "$1 $(echo "$(date +%s.%N) $start" | awk '{ printf "%.2f", $1 - $2 }')"; }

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

start=$(date +%s.%N)
jobs=()
for host; do
	install "$host" &
	jobs+=($!)
done
for pid in "${jobs[@]}"; do wait "$pid"; done
report installed

on "$first" "cat >/run/kubeadm.yaml; kubeadm init --config=/run/kubeadm.yaml $ignore" >"$work/init" <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $version
controlPlaneEndpoint: ${first#*@}:6443
networking: {podSubnet: 10.244.0.0/16, serviceSubnet: 10.96.0.0/16}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
bootstrapTokens: [{token: $token}]
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: {maxPerCore: 0}
END
report initialized

hash=$(grep -o 'sha256:[0-9a-f]*' "$work/init" | head -n 1)
jobs=()
for host in "${@:2}"; do
	on "$host" "kubeadm join ${first#*@}:6443 --token=$token --discovery-token-ca-cert-hash=$hash $ignore" >/dev/null &
	jobs+=($!)
done
kubectl="kubectl --kubeconfig=/etc/kubernetes/admin.conf"
on "$first" "$kubectl apply -f -" <"$manifest" >/dev/null
for pid in "${jobs[@]}"; do wait "$pid"; done
report joined
on "$first" "$kubectl wait --for=condition=Ready node --all --timeout=180s" >/dev/null
report ready
