// SPDX-License-Identifier: Apache-2.0

package update

import (
	"encoding/json"
	"log"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	managerConfig = "/etc/kubernetes/controller-manager.conf"
	managerLease  = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/" + node.ControllerManager
)

// client reads its kubeconfig each time, because an update renews the certificates.
func (u *update) client(kubeconfig string) (client kubeapi.Client, err error) {
	err = client.Load(u.Tree, kubeconfig)
	return client, err
}

// get asks the API with the kubelet's credentials.
func (u *update) get(path string, answer any) error {
	if err := u.kubelet.Load(u.Tree, kubeapi.KubeletConfig); err != nil {
		return err
	}
	return u.kubelet.Get(path, answer)
}

// releaseLease lets another controller manager lead at once, after this node's has ended. It keeps its Lease when it is stopped, and all
// controllers of the cluster would pause for 15 seconds. After a failure the Lease expires as usual.
func (u *update) releaseLease() {
	ended := u.Now()
	manager, err := u.client(managerConfig)
	var lease map[string]any
	if !u.OK() || !u.Listed(restartList, node.ControllerManager) || err != nil || manager.Get(managerLease, &lease) != nil {
		return
	}
	spec, _ := lease["spec"].(map[string]any)
	holder, _ := spec["holderIdentity"].(string)
	renewal, _ := spec["renewTime"].(string)
	renewed, err := time.Parse(time.RFC3339, renewal)
	// The holder is a host name with a random suffix. Only the name of a Node is unique.
	hostname := strings.TrimSpace(u.Tree.Text("/proc/sys/kernel/hostname"))
	heldByThisNode := strings.HasPrefix(holder, hostname+"_") && strings.EqualFold(hostname, u.NodeName)
	if err != nil || renewed.After(ended) || !heldByThisNode {
		return
	}
	spec["holderIdentity"] = ""
	released, _ := json.Marshal(lease) // it was decoded from JSON, and has its resource version as a precondition
	if err := manager.Put(managerLease, string(released)); err != nil {
		log.Print("the Lease of the controller manager is left to expire: ", err)
	}
}
