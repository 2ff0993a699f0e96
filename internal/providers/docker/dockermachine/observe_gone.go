// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"context"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// isGone reports whether a missing container was certainly deleted. After a move or a restore, no record may show that this is another
// engine, in which all containers are missing. The load balancer does not identify the engine, because it is created again.
func isGone(ctx context.Context, docker *containers.Client, s *Snapshot) bool {
	missing := !s.Container.Value.Exists && s.Container.Value.TakenBy == ""
	if !missing || s.Cluster == nil || s.DockerMachine.Spec.ProviderID != s.ProviderID {
		return false
	}
	runs, err := docker.HasRunningControlPlane(ctx, keyOf(s.Cluster))
	return err == nil && runs
}
