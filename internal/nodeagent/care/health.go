// SPDX-License-Identifier: Apache-2.0

package care

import (
	"crypto/tls"
	"net/http"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// Starting names the first service that does not answer. It asks the services themselves, because the Node and its Pods still look ready
// after a quick reboot.
func Starting(n *node.Node) string {
	// The kubelet opens its ports after containerd has answered. Users can change or close either.
	if !n.Listens("10248") && !n.Listens("10250") {
		return "kubelet"
	}
	for _, name := range slices.Backward(node.Components) {
		if probe := n.Pod(node.Manifest(node.Manifests, name)).Main().HealthProbe(); probe.HTTP.Path != "" && !passes(probe) {
			return name
		}
	}
	return ""
}

// passes sends no credentials, so the certificate does not matter. A server that refuses anonymous requests shows only that it runs.
func passes(probe node.Probe) bool {
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := (&http.Client{Timeout: 3 * time.Second, Transport: transport}).Get(probe.Server() + probe.HTTP.Path)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode < http.StatusInternalServerError
}
