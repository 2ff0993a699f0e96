#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A Kubernetes cluster of one node that Slipway does not manage: plain kubeadm in a container, which has the socket of the
# container engine.
#
#   kubeadm.sh IMAGE MANIFEST KUBECONFIG     writes KUBECONFIG and prints the container's name when the node is Ready
#
# The cluster exists until the standard input ends.
set -euo pipefail
image=$1 manifest=$2 kubeconfig=$3
name=kubeadm-$$ # the first network by name has the default route, and those of clusters begin with "slipway"
# shellcheck source-path=SCRIPTDIR source=../bench/nodes.sh
. "$(dirname "$0")/../bench/nodes.sh"
node=$name-node

create_network
detect_privileges "$image"
start_node "$node" "$image" --volume /var/run/docker.sock:/docker.sock
docker exec -i "$node" tee /kind/kubeadm.yaml >/dev/null <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: ${image##*:}
controlPlaneEndpoint: $(address "$node"):6443
networking: {podSubnet: 10.244.0.0/16, serviceSubnet: 10.96.0.0/16}
apiServer: {certSANs: [localhost, 127.0.0.1]}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration:
  kubeletExtraArgs: [{name: eviction-hard, value: "nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%"}]
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: {maxPerCore: 0}
END
kubeadm "$node" init --config=/kind/kubeadm.yaml --ignore-preflight-errors=Swap,SystemVerification,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables
kubectl() { docker exec -i "$node" kubectl --kubeconfig=/etc/kubernetes/admin.conf "$@"; }
kubectl apply -f - <"$manifest" >/dev/null
kubectl taint node "$node" node-role.kubernetes.io/control-plane- >/dev/null
kubectl wait --for=condition=Ready node --all --timeout=180s >/dev/null
docker exec "$node" cat /etc/kubernetes/admin.conf >"$kubeconfig"
echo "$node"
cat >/dev/null
