# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: Apache-2.0
# Functions that baseline.sh, baseline-upgrade.sh and test/e2e/kubeadm.sh share: nodes in containers, on a network without a route
# out of the host, and kubeadm in them. Source it with $name set. All resources have that name as prefix or label, and are removed
# at the end and after an interruption.
work=$(mktemp -d)

# Containers that were starting at the interruption may appear late, so clean_up tries several times.
clean_up() {
	trap '' INT TERM
	for _ in 1 2 3 4 5; do
		docker ps -aq --filter "label=slipway.baseline=$name" | xargs -r docker rm -fv >/dev/null 2>&1 || true
		wait
		docker network rm "$name" >/dev/null 2>&1 || true
		docker network inspect "$name" >/dev/null 2>&1 || break
		sleep 1
	done
	rm -rf "$work"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# create_network creates a network in a free subnet, with an unused address as the default gateway.
create_network() {
	docker network create "$name" >/dev/null
	local subnet prefix
	subnet=$(docker network inspect -f '{{(index .IPAM.Config 0).Subnet}}' "$name")
	docker network rm "$name" >/dev/null
	prefix=${subnet%.*}
	docker network create --subnet "$subnet" --gateway "$prefix.1" --aux-address "DefaultGatewayIPv4=$prefix.254" \
		-o com.docker.network.bridge.enable_ip_masquerade=false "$name" >/dev/null
}

# detect_privileges IMAGE sets the privileges of nodes. If the host does not allow privileged containers, they get all others.
detect_privileges() {
	privileges=(--privileged)
	if ! docker run --rm --privileged --entrypoint /bin/true "$1" >/dev/null 2>&1; then
		privileges=(--cap-add ALL --cap-drop SYS_RESOURCE --security-opt systempaths=unconfined --security-opt seccomp=unconfined
			--security-opt apparmor=unconfined --device-cgroup-rule 'a *:* rwm' --device /dev/kmsg)
		[ ! -e /dev/fuse ] || privileges+=(--device /dev/fuse)
	fi
}

# start_node NODE IMAGE [OPTION...] starts a node, with further options of docker run, and waits until it has booted.
start_node() {
	docker run -d -t --name "$1" --hostname "$1" --label "slipway.baseline=$name" --network "$name" "${privileges[@]}" --cgroupns=private \
		--tmpfs /run --tmpfs /tmp -v /var -v /lib/modules:/lib/modules:ro -e container=docker "${@:3}" "$2" >/dev/null
	docker exec "$1" /bin/sh -c 'i=0; while [ $i -lt 600 ]; do systemctl is-active --quiet containerd 2>/dev/null && exit 0; i=$((i+1)); sleep 0.1; done; exit 1'
}

address() { docker inspect -f "{{(index .NetworkSettings.Networks \"$name\").IPAddress}}" "$1"; }

on() { docker exec -i "$1" sh -ec "$2"; }

# kubeadm NODE ARGUMENTS... runs kubeadm, and prints its output only if it fails.
kubeadm() {
	docker exec "$1" kubeadm "${@:2}" >"$work/$1" 2>&1 || { tail -n 20 "$work/$1" >&2; return 1; }
}
