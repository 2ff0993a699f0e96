// SPDX-License-Identifier: Apache-2.0

package addons

// ReinstallAnnotation on a control-plane Machine, with the value coredns or kube-proxy, makes kubeadm on that container or host write
// the add-on again. Slipway removes the annotation afterwards.
const ReinstallAnnotation = "slipway.dev/reinstall-addon"
