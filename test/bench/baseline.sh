#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The baseline for the creation of a cluster: the same image, the same configuration of kubeadm, and the same
# add-ons as with Slipway, but no controllers and no load balancer. It starts all containers at once, and joins all workers as
# soon as the first node is initialized.
#
#   baseline.sh IMAGE WORKERS SETUP     prints "<phase> <seconds since the start>" lines
#
# It removes the containers at the end and after an interruption. Their network has no route out of the host.
set -euo pipefail
image=$1 workers=$2 setup=$3
name=slipway-baseline-$$
# shellcheck source-path=SCRIPTDIR source=nodes.sh
. "$(dirname "$0")/nodes.sh"
# shellcheck source-path=SCRIPTDIR source=steps.sh
. "$(dirname "$0")/steps.sh"
nodes=("$name-control-plane")
for ((i = 1; i <= workers; i++)); do nodes+=("$name-worker-$i"); done

create_network
detect_privileges "$image"

start_clock
for node in "${nodes[@]:1}"; do start_node "$node" "$image" & done
start_node "${nodes[0]}" "$image"
report booted

endpoint=$(address "${nodes[0]}")
bootstrap "${nodes[0]}" Init
report initialized

wait # until the workers have booted
kubectl() { docker exec -i "${nodes[0]}" kubectl --kubeconfig=/etc/kubernetes/admin.conf "$@"; }
complete_cluster "${nodes[@]:1}"
