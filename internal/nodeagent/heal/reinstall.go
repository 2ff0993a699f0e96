// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// ReinstallAddon writes coredns or kube-proxy, and keeps the add-on's ConfigMap. kubeadm would reset a Corefile that only has other upstream servers.
func ReinstallAddon(n *node.Node, name string) {
	var api kubeapi.Client
	var config struct {
		Data map[string]string `json:"data"`
	}
	path := "/api/v1/namespaces/kube-system/configmaps/" + name
	n.Fail(api.Load(n.Tree, kubeapi.AdminConfig))
	if !n.OK() {
		return
	}
	if err := api.Get(path, &config); !errors.Is(err, kubeapi.Status(http.StatusNotFound)) {
		n.Fail(err)
	}
	if _, rest, found := strings.Cut(n.Run("kubeadm", "upgrade", "node", "phase", "addon", name), "[upgrade/addon] Skipping "); found {
		n.Failf("kubeadm is skipping %s", strings.TrimSpace(rest))
	}
	if len(config.Data) > 0 { // also after a failure
		patch, _ := json.Marshal(config) // it has only strings
		n.Fail(api.Patch(path, string(patch)))
	}
}
