#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The baseline for changes of a cluster. It adds two control planes to a cluster of one control plane and one worker, then
# replaces all machines with ones of a newer version: the control planes one after the other, and the worker last. Images, load
# balancer, flags, and the steps of kubeadm and on etcd are the same as with Slipway. The script boots each machine while the previous
# one joins, copies images before they are needed, and omits all checks that the next step does not require.
#
#   baseline-upgrade.sh OLD-IMAGE NEW-IMAGE LOAD-BALANCER-IMAGE SETUP KUBECONFIG
#
# It prints "<phase> <seconds>" lines. The phases scale-up and upgrade start the clock, so they are 0. Before them the script
# writes KUBECONFIG, a kubeconfig with the endpoint of the cluster.
#
# It removes the containers at the end and after an interruption. Their network has no route out of the host.
set -euo pipefail
old_image=$1 new_image=$2 balancer_image=$3 setup=$4 kubeconfig=$5
name=slipway-baseline-$$
# shellcheck source-path=SCRIPTDIR source=nodes.sh
. "$(dirname "$0")/nodes.sh"
# shellcheck source-path=SCRIPTDIR source=steps.sh
. "$(dirname "$0")/steps.sh"
old=("$name-old-1" "$name-old-2" "$name-old-3") new=("$name-new-1" "$name-new-2" "$name-new-3")
old_worker=$name-old-worker new_worker=$name-new-worker
balancer=$name-lb

# kubectl runs in admin_node, a control plane that is not about to be removed.
admin_node=${old[0]}
kubectl() { docker exec -i "$admin_node" kubectl --kubeconfig=/etc/kubernetes/admin.conf "$@"; }

# set_backends NODES... configures the load balancer as Slipway does.
set_backends() {
	local node
	{
		cat <<-'END'
		global
		  log stdout format raw local0 notice
		  fd-hard-limit 16384
		  hard-stop-after 30m
		  stats socket /tmp/haproxy.sock mode 600 level admin expose-fd listeners
		defaults
		  log global
		  mode tcp
		  timeout connect 2s
		  timeout client 24h
		  timeout server 24h
		  timeout check 3s
		  retries 3
		  option redispatch 1
		frontend control-plane
		  bind *:6443
		  default_backend kube-apiservers
		backend kube-apiservers
		  balance roundrobin
		  option httpchk GET /readyz
		  http-check expect rstatus ^(200|401|403)$
		  default-server check check-ssl verify none inter 2s downinter 500ms fastinter 500ms rise 1 fall 3 on-marked-down shutdown-sessions observe layer4 error-limit 2 on-error mark-down
		END
		for node in "$@"; do echo "  server $node $(address "$node"):6443"; done
	} >"$work/haproxy.cfg"
	docker cp "$work/haproxy.cfg" "$balancer:/usr/local/etc/haproxy/haproxy.cfg" >/dev/null 2>&1
	docker kill --signal HUP "$balancer" >/dev/null
}

# copy_authorities NODE copies the certificate authorities of the control plane to a node.
authorities=(pki/ca.crt pki/ca.key pki/sa.key pki/sa.pub pki/front-proxy-ca.crt pki/front-proxy-ca.key pki/etcd/ca.crt pki/etcd/ca.key)
copy_authorities() { docker exec "$admin_node" tar -C /etc/kubernetes -c "${authorities[@]}" | docker exec -i "$1" tar -C /etc/kubernetes -x; }

# addon_images NODE lists the images of kube-proxy and CoreDNS in a node.
addon_images() { docker exec "$1" sh -c 'ctr -n k8s.io images ls -q | grep -E "/(kube-proxy|coredns):"' 2>/dev/null; }

# export_images NODE FOLDER IMAGES... writes each image of a node to a file in a folder. Node images do not contain the archives of
# layers that ctr images export requires, so this packs the unpacked files again.
export_images() {
	local node=$1 folder=$2 image
	mkdir "$folder"
	for image in "${@:3}"; do
		docker exec -i "$node" bash -euo pipefail -s "$image" >"$folder/${image//\//_}" 2>"$work/export" <<-'END' || { cat "$work/export" >&2; return 1; }
		ctr() { command ctr -n k8s.io "$@"; }
		cd "$(mktemp -d -p /var/tmp)"
		mkdir files archive
		ctr images mount "$1" "$PWD/files" >/dev/null # containerd names the mount after its path, and frees the name late
		tar -C files -cf archive/layer.tar .
		ctr images unmount --rm "$PWD/files" >/dev/null
		layer=$(sha256sum <archive/layer.tar | cut -d' ' -f1)
		config=$(ctr images inspect --content "$1" | grep -o 'image\.config\.v1+json @sha256:[0-9a-f]*' | cut -d@ -f2)
		ctr content get "$config" | jq -c --arg layer "sha256:$layer" '.rootfs.diff_ids = [$layer] | del(.history)' >archive/config.json
		jq -n -c --arg name "$1" '[{Config: "config.json", RepoTags: [$name], Layers: ["layer.tar"]}]' >archive/manifest.json
		tar -C archive -c manifest.json config.json layer.tar
		rm -rf "$PWD"
		END
	done
}

# import_images FOLDER NODE loads all images of a folder into a node.
import_images() {
	local file
	for file in "$1"/*; do docker exec -i "$2" ctr -n k8s.io images import - <"$file" >/dev/null 2>"$work/import-$2" || { cat "$work/import-$2" >&2; return 1; }; done
}

remove_node() {
	docker rm -fv "$1" >/dev/null
	kubectl delete node "$1" >/dev/null
}

drain() { kubectl drain "$1" --ignore-daemonsets --delete-emptydir-data --force --timeout=120s >"$work/drain" 2>&1 || { cat "$work/drain" >&2; return 1; }; }

# boot NODE IMAGE [PREPARE] starts a node in the background, and then runs PREPARE NODE.
declare -A boots
boot() {
	local prepare=${3:-true}
	(
		start_node "$1" "$2"
		$prepare "$1"
	) &
	boots[$1]=$!
}
wait_for_boot() { wait "${boots[$1]}"; }

create_network
detect_privileges "$old_image"
docker run -d --name "$balancer" --label "slipway.baseline=$name" --network "$name" --tmpfs /tmp:mode=1777 -p 127.0.0.1::6443 "$balancer_image" >/dev/null
endpoint=$(address "$balancer")

# One control plane and one worker, which are not measured.
boot "$old_worker" "$old_image"
start_node "${old[0]}" "$old_image"
set_backends "${old[0]}"
bootstrap "${old[0]}" Init
apply network
wait_for_boot "$old_worker"
bootstrap "$old_worker" JoinWorker
kubectl wait --for=condition=Ready node --all --timeout=180s >/dev/null
kubectl -n kube-system rollout status deployment/coredns --timeout=180s >/dev/null
(umask 077 && docker exec "${old[0]}" sed "s|server: .*|server: https://$(docker port "$balancer" 6443/tcp | head -n 1)|" /etc/kubernetes/admin.conf >"$kubeconfig")

start_clock
report scale-up
boot "${old[1]}" "$old_image" copy_authorities
boot "${old[2]}" "$old_image" copy_authorities
phases=(scale-up-second scale-up-third)
for i in 1 2; do
	wait_for_boot "${old[i]}"
	bootstrap "${old[i]}" JoinControlPlane
	set_backends "${old[@]:0:i+1}"
	report "${phases[i-1]}"
done
kubectl wait --for=condition=Ready node --all --timeout=180s >/dev/null
report scale-up-ready

start_clock
report upgrade
# New nodes run the old add-ons until these are upgraded. Then the old worker runs the new ones.
prepare_control_plane() {
	copy_authorities "$1"
	until [ -e "$work/exported" ]; do sleep 0.1; done
	import_images "$work/addons-old" "$1"
}
boot "${new[0]}" "$new_image" prepare_control_plane
mapfile -t images < <(addon_images "${old[0]}")
export_images "${old[0]}" "$work/addons-old" "${images[@]}"
touch "$work/exported"
kubectl -n kube-system get configmap kubeadm-config -o yaml >"$work/config"
sed "s/kubernetesVersion: .*/kubernetesVersion: ${new_image##*:}/" "$work/config" | kubectl replace -f - >/dev/null
phases=(upgrade-first upgrade-second upgrade-third)
for i in 0 1 2; do
	wait_for_boot "${new[i]}"
	# Boot only the next node while this one joins: more would slow each other down.
	case $i in
	2) boot "$new_worker" "$new_image" ;;
	*) boot "${new[i + 1]}" "$new_image" prepare_control_plane ;;
	esac
	bootstrap "${new[i]}" JoinControlPlane
	admin_node=${new[i]}
	set_backends "${old[@]:i+1}" "${new[@]:0:i+1}"
	drain "${old[i]}"
	kubeadm "${old[i]}" reset phase remove-etcd-member
	remove_node "${old[i]}"
	report "${phases[i]}"
	[ "$i" != 0 ] || {
		mapfile -t images < <(addon_images "$admin_node" | grep -vxF "$(printf '%s\n' "${images[@]}")")
		(
			export_images "$admin_node" "$work/addons-new" "${images[@]}"
			import_images "$work/addons-new" "$old_worker"
		) &
		import=$!
	}
done

wait "$import"
for image in "${images[@]}"; do
	case $image in
	*/kube-proxy:*) kubectl -n kube-system set image daemonset/kube-proxy "kube-proxy=$image" >/dev/null ;;
	*/coredns:*) kubectl -n kube-system set image deployment/coredns "coredns=$image" >/dev/null ;;
	esac
done
wait_for_boot "$new_worker"
bootstrap "$new_worker" JoinWorker
drain "$old_worker"
remove_node "$old_worker"
report upgrade-workers
kubectl -n kube-system rollout status daemonset/kube-proxy --timeout=180s >/dev/null
kubectl -n kube-system rollout status deployment/coredns --timeout=180s >/dev/null
report upgrade-addons
kubectl wait --for=condition=Ready node --all --timeout=180s >/dev/null
report upgrade-complete
