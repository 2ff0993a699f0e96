// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

func observeControlPlanes(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if !addressIsDue(*s) {
		return nil
	}
	holders := &hostsv1.HostMachineList{}
	err := reader.List(ctx, holders, client.InNamespace(s.Host.Namespace), client.UnsafeDisableDeepCopy)
	servers := hosts.APIServers(s.Cluster.Name, s.Others, holders.Items)
	for _, other := range s.Others {
		if other.Name != s.Host.Name && slices.ContainsFunc(servers, func(server hostsv1.APIServer) bool { return server.Host == other.Name }) {
			s.ControlPlanes = append(s.ControlPlanes, hosts.NodeAddress(other.Status.System).Addr())
		}
	}
	return err
}

func observeTwin(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	id := s.Inspection.Facts.ClaimID
	if s.Host.Spec.Claim != nil || id == "" {
		return nil
	}
	all := &hostsv1.HostList{}
	err := reader.List(ctx, all, client.UnsafeDisableDeepCopy)
	for _, other := range all.Items {
		if other.UID != s.Host.UID && other.Spec.Claim != nil && other.Spec.Claim.ID == id {
			s.Twin = other.DeepCopy()
		}
	}
	return err
}
