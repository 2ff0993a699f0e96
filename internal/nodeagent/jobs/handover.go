// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/endpoint"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	apiServerManifest = node.Manifests + "/kube-apiserver.yaml"
	// kubeletDelay is the time for the kubelet to notice that a manifest is gone. Until then it may start the server again.
	kubeletDelay = 500 * time.Millisecond
)

// Endpoint runs the agent of the virtual IP until the context ends.
func (h *Host) Endpoint(ctx context.Context) error {
	s, err := h.settings()
	if err != nil {
		return err
	}
	if s.Endpoint == nil {
		return fmt.Errorf("%s has no endpoint", settingsFile)
	}
	retired := func() bool { return h.tree.Exists(retiredFile) }
	if retired() {
		return nil
	}
	return endpoint.Run(ctx, *s.endpoint(), retired)
}

// Handover permanently stops the API server, and gives up the virtual IP, so that no request fails.
func (h *Host) Handover() error {
	return h.job("handover", "handover", func() error {
		s, err := h.settings()
		if err != nil {
			return err
		}
		if s.Endpoint == nil {
			return h.stopAPIServer(process.isAPIServer, nil)
		}
		return inOrder(
			// With this file, the agent leaves the address in place when it stops, and does not start again.
			func() error { return h.tree.Commit(retiredFile, strings.NewReader("")) },
			func() error { return h.stopUnits(endpointUnit) },
			func() error { return h.stopAPIServer(process.isAPIServer, s.endpoint()) },
		)
	})
}

// StopAPIServer is the handover of a container. It has no settings, and its image chooses the cgroups of Pods.
func (h *Host) StopAPIServer() error { return h.stopAPIServer(process.servesAPI, nil) }

// stopAPIServer removes the manifest only after the shutdown: the kubelet then sends a second SIGTERM, which ends the server at once.
func (h *Host) stopAPIServer(match func(process) bool, virtualIP *endpoint.Config) error {
	n, find := h.asNode(), func() []int { return h.processes(match) }
	shutDown(n, find, virtualIP)
	if n.Has(apiServerManifest) {
		n.Move(apiServerManifest, node.EndedManifest)
	}
	for _, path := range n.Copies(node.APIServer) {
		n.Move(path, node.EndedManifest+"."+filepath.Base(path))
	}
	n.Kill(find)
	n.Sleep(kubeletDelay)
	n.Kill(find)
	return n.Err
}

func shutDown(n *node.Node, apiServer node.Processes, virtualIP *endpoint.Config) {
	if virtualIP == nil {
		n.Terminate(apiServer)
	} else {
		n.Fail(endpoint.Handover(*virtualIP, func() error { n.Terminate(apiServer); return nil }))
	}
	n.AwaitRequests(apiServer)
}
