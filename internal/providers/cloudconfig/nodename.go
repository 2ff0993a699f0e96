// SPDX-License-Identifier: Apache-2.0

package cloudconfig

// KeepNodeName makes the kubelet keep the name under which it has joined. kubeadm passes it no name that equals the host name, and after
// a change of that the kubelet would ask for a Node to which its certificate gives no rights.
//
// It is the last step, because the user's commands may set the host name before kubeadm reads it.
type KeepNodeName struct{}

// Title implements Step.
func (KeepNodeName) Title() string { return "keep the name of the Node" }

func (KeepNodeName) step() {}

func keepNodeNameScript() string {
	const named = "if grep -qs '^[^#]*--hostname-override' /var/lib/kubelet/kubeadm-flags.env /etc/default/kubelet; then exit 0; fi\n"
	return named + kubeletArgumentScript(`"--hostname-override=$(uname -n | tr A-Z a-z)"`)
}
