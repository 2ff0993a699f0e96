// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
)

// observeUpdate asks the API server before a cordon is lifted: the cache of Nodes may be ahead of the cache of Machines.
func observeUpdate(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if drainsForUpdate(s.Machine) {
		observeDrain(ctx, reader, s)
	}
	if !hasUpdateCordon(s.Node.Value) || s.Machine.DeletionTimestamp != nil || keepsCordon(s.Machine) {
		return nil
	}
	current := &clusterv1.Machine{}
	err := reader.APIReader().Get(ctx, client.ObjectKeyFromObject(s.Machine), current)
	s.StaleUpdate = keepsCordon(current)
	return client.IgnoreNotFound(err)
}
