# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: Apache-2.0
# The steps that all baselines share. They need the folder $setup of setup.go, a folder $work, and the functions "on NODE SCRIPT" and kubectl.

start_clock() { start=$(date +%s.%N); }

# report PHASE prints a phase with the seconds since start_clock.
report() { echo "$1 $(echo "$(date +%s.%N) $start" | awk '{ printf "%.2f", $1 - $2 }')"; }

# bootstrap NODE Init|JoinControlPlane|JoinWorker runs kubeadm for $endpoint, and prints its output only if it fails.
bootstrap() {
	sed "s/endpoint\.invalid/$endpoint/; s/sha256:0\{64\}/${hash:-}/" "$setup/$2" |
		on "$1" 'mkdir -p /run/cluster-api; cat >/run/bootstrap; sh -e /run/bootstrap' >"$work/$1" 2>&1 || { tail -n 20 "$work/$1" >&2; return 1; }
	[ "$2" != Init ] || hash=$(grep -m 1 -o 'sha256:[0-9a-f]*' "$work/$1")
}

apply() { kubectl apply --server-side --force-conflicts --validate=false -f - <"$setup/$1.yaml" >/dev/null; }

# complete_cluster WORKER... joins the workers at once. As with Slipway, the add-ons follow when the nodes are Ready.
complete_cluster() {
	local node pid namespace requests joins=() deadline=$((SECONDS + 600))
	{ apply network && report network; } &
	joins+=($!)
	# A join that finds no signature of its token sleeps for five seconds. Slipway signs the token itself.
	kubectl wait --namespace=kube-public configmap/cluster-info '--for=jsonpath={.data.jws-kubeconfig-abcdef}' --timeout=300s >/dev/null
	for node; do
		bootstrap "$node" JoinWorker &
		joins+=($!)
	done
	for pid in "${joins[@]}"; do wait "$pid"; done
	report joined
	kubectl wait --for=condition=Ready node --all --timeout=300s >/dev/null
	report ready
	apply addons
	# metrics-server verifies the kubelets, each of which now asks for a certificate.
	until mapfile -t requests < <(kubectl get csr -o name --field-selector=spec.signerName=kubernetes.io/kubelet-serving) && ((${#requests[@]} > $#)); do
		((SECONDS < deadline)) || { echo "not all kubelets ask for a certificate" >&2; return 1; }
		sleep 0.5
	done
	kubectl certificate approve "${requests[@]}" >/dev/null
	for namespace in slipway-storage slipway-load-balancer kube-system; do
		kubectl --namespace=$namespace rollout status daemonset,deployment --timeout=300s >/dev/null
	done
	apply last
	report complete
}
