// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import "slices"

// mirrorPodsScript outlives the bootstrap, which must not wait for it, by about a minute. It asks as the kubelet, and counts only
// answers: a restart does not help against an API server that is down. Admission may refuse a mirror Pod, so two restarts are the limit.
// With --raw, kubectl leaves no cache on the host.
const mirrorPodsScript = `(
  config=/etc/kubernetes/kubelet.conf user= misses=0 tries=0
  ask() { kubectl --kubeconfig=$config --request-timeout=5s "$@"; }
  while [ $tries -lt 15 ] && sleep 4 && [ -e $config ]; do
    tries=$((tries+1))
    [ -n "$user" ] || user=$(ask auth whoami --output='jsonpath={.status.userInfo.username}') || continue
    node=${user#system:node:} missing=
    [ "$node" != "$user" ] || exit 0
    pods=$(ask get --raw="/api/v1/namespaces/kube-system/pods?fieldSelector=spec.nodeName=$node") || continue
    for name in etcd kube-apiserver kube-controller-manager kube-scheduler; do
      [ -e /etc/kubernetes/manifests/$name.yaml ] || continue
      case $pods in *"\"$name-$node\""*) ;; *) missing=$name ;; esac
    done
    [ -n "$missing" ] || exit 0
    misses=$((misses+1))
    case $misses in 2|7)
      systemd-cat --identifier=slipway echo "restarting the kubelet, because $missing has no mirror Pod" || true
      systemctl try-restart kubelet.service ;;
    esac
  done
) 2>/dev/null &`

// MirrorPodCheck returns the step that restarts the kubelet if a component of the control plane lacks its mirror Pod.
//
// A kubelet closes its connections when it gets a new certificate. If that aborts the creation of a mirror Pod, the next attempt comes
// 60 to 90 seconds later, and the component counts as missing until then. A kubelet that starts tries at once.
func MirrorPodCheck() Setup {
	return Setup{What: "check the mirror Pods in the background", Script: mirrorPodsScript}
}

// WithMirrorPodCheck returns a copy of the steps that ends with MirrorPodCheck if they are those of a control plane.
func WithMirrorPodCheck(steps []Step) []Step {
	if !slices.ContainsFunc(steps, func(step Step) bool {
		file, _ := step.(WriteFile)
		return initKind.Match(file.Content) || joinsControlPlane(step)
	}) {
		return steps
	}
	return append(slices.Clip(steps), MirrorPodCheck())
}
