// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/endpoint"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	apiServerManifest = node.Manifests + "/kube-apiserver.yaml"
	// kubeletDelay is the time for the kubelet to notice that a manifest is gone. Until then it may start the server again.
	kubeletDelay = 500 * time.Millisecond
	// listenerLimit is the time for a terminated API server to close its port. It writes to etcd first, which may be slow or down.
	listenerLimit = 15 * time.Second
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
	grace := node.APIServerGrace
	if virtualIP == nil {
		grace += closeListener(n, apiServer()) // a slow server needs longer for its open requests too
	} else {
		n.Fail(endpoint.Handover(*virtualIP, func() error { n.Terminate(apiServer); return nil }))
	}
	n.AwaitEnd(apiServer, grace)
}

// closeListener terminates API servers, and returns how long they still listened. Only then do they send their clients away.
func closeListener(n *node.Node, pids []int) time.Duration {
	start := n.Now()
	n.Terminate(func() []int { return pids })
	n.AwaitEnd(func() []int {
		return slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return !process{n.Tree, pid}.listens() })
	}, listenerLimit)
	return n.Now().Sub(start)
}
