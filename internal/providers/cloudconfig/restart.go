// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"regexp"
	"slices"
)

// KubeletRestart restarts the kubelet of a joining control plane once, when its API server has become ready.
//
// That kubelet asks the API server on its own node for its certificate, its Node and its CSINode, and has to start that server first.
// By then it retries each of them after pauses of up to 20 seconds. A restart ends the pauses, and leaves the containers running.
type KubeletRestart struct{}

// Title implements Step.
func (KubeletRestart) Title() string { return "restart the kubelet when its API server is ready" }

func (KubeletRestart) step() {}

// kubeletRestartScript runs in the background, until the bootstrap ends at the latest. It asks with the kubelet's own address and
// token, which kubeadm removes when the kubelet has its certificate. A kubelet whose server was ready at once needs no restart, and
// a node without kubectl gets none.
const kubeletRestartScript = `(
  config=/etc/kubernetes/bootstrap-kubelet.conf refused=
  while kill -0 $$; do
    if [ -e $config ]; then
      if kubectl --kubeconfig=$config --request-timeout=10s get --raw=/readyz; then
        [ -z "$refused" ] || systemctl try-restart kubelet.service
        exit
      fi
      refused=1
    fi
    sleep 1
  done
) >/dev/null 2>&1 &`

var (
	joinKind         = kindLine("JoinConfiguration")
	joinControlPlane = regexp.MustCompile(`(?m)^controlPlane:`)
)

func joinsControlPlane(step Step) bool {
	file, ok := step.(WriteFile)
	return ok && joinKind.Match(file.Content) && joinControlPlane.Match(file.Content)
}

// WithKubeletRestart returns a copy of the steps with a KubeletRestart if they join a control plane.
func WithKubeletRestart(steps []Step) []Step {
	if !slices.ContainsFunc(steps, joinsControlPlane) {
		return steps
	}
	return insertBeforeRun(steps, KubeletRestart{})
}
