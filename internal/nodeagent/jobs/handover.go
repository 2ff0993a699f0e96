// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/endpoint"
)

const (
	apiServerManifest = "/etc/kubernetes/manifests/kube-apiserver.yaml"
	// shutdownLimit is the time for the API server's open requests. It would wait much longer for watches, which clients reopen anyway.
	shutdownLimit = 3 * time.Second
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
			return inOrder(h.terminateAPIServer, h.removeAPIServer)
		}
		return inOrder(
			// With this file, the agent leaves the address in place when it stops, and does not start again.
			func() error { return h.tree.Commit(retiredFile, strings.NewReader("")) },
			func() error { return h.stopUnits(endpointUnit) },
			func() error { return endpoint.Handover(*s.endpoint(), h.terminateAPIServer) },
			h.removeAPIServer,
		)
	})
}

func (h *Host) terminateAPIServer() error {
	for _, pid := range h.processes(process.isAPIServer) {
		h.system.signal(pid, syscall.SIGTERM)
	}
	return nil
}

// removeAPIServer removes the manifest only after the shutdown: the kubelet then sends a second SIGTERM, which ends the server at once.
func (h *Host) removeAPIServer() error {
	for deadline := time.Now().Add(shutdownLimit); len(h.processes(process.isAPIServer)) > 0 && time.Now().Before(deadline); {
		time.Sleep(50 * time.Millisecond)
	}
	if h.tree.Exists(apiServerManifest) {
		h.tree.Changing()
		if err := os.Rename(h.tree.At(apiServerManifest), h.tree.At("/etc/kubernetes/kube-apiserver.yaml.ended")); err != nil {
			return err
		}
	}
	err := h.killAll(process.isAPIServer)
	time.Sleep(kubeletDelay)
	return errors.Join(err, h.killAll(process.isAPIServer), h.sync(filepath.Dir(apiServerManifest)))
}
