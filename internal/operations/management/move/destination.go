// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/volumes"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
)

// Prospect is a cluster before a move to a target that is no management cluster yet.
type Prospect struct {
	Destination
	// Problem keeps it in the source, and Extensions does so until they are installed in the target.
	Problem, Extensions error
	// Repositories has the repoURL of each HelmChartProxy.
	Repositories map[string]string
}

// Preview runs the checks that need neither kinds nor controllers in the target. It changes nothing.
func Preview(ctx context.Context, options Options) (prospects []Prospect, err error) {
	m, err := newMover(ctx, options)
	if err != nil {
		return nil, err
	}
	if err := m.loadSource(ctx); err != nil {
		return nil, err
	}
	if err := m.loadTarget(ctx); err != nil {
		return nil, err
	}
	for _, j := range m.addJobs(func(root *object) bool { return is(root, clusterKind) }) {
		problem := cmp.Or(m.checkTurn(j.unit), j.tangled)
		prospects = append(prospects, Prospect{m.destinationOf(j.unit), problem, m.checkExtensions(ctx, j.root), repositoriesOf(j.unit)})
	}
	return prospects, nil
}

func (m *mover) destinationOf(u *unit) Destination {
	destination := Destination{Cluster: u.root, Unmanaged: m.Source == nil && !wasPaused(u.root)}
	if infrastructure := infrastructureOf(u); infrastructure != nil {
		destination.Infrastructure = infrastructure.DeepCopy()
		m.keepManagementID(destination.Infrastructure)
	}
	destination.SafeDefaults = slices.ContainsFunc(u.members, func(o *object) bool { return hardening.DependsOnDefaults(o.Object) })
	destination.Volumes = slices.ContainsFunc(ofKind(u.members, machineKind), func(o *object) bool { return volumeops.Unguarded(o) != "" })
	if !m.AcceptChanges {
		destination.Needs = needsOf(u)
	}
	return destination
}

// infrastructureOf returns nil if a Cluster has none yet.
func infrastructureOf(u *unit) *object {
	ref, _ := field(u.root.Object, "spec", "infrastructureRef").(map[string]any)
	for _, o := range u.members {
		if o.GetKind() == ref["kind"] && o.GetName() == ref["name"] {
			return o
		}
	}
	return nil
}

func needsOf(u *unit) *needs.Needs {
	found := &needs.Needs{}
	record, _ := snapshots.RecordOf(u.root)
	neverWorked := record.Saved.Name == "" && (record.Failures > 0 || record.Failed.Unsupported)
	if policy := policyOf(u.root, u.shared); policy != nil && !neverWorked {
		found.Policy, found.Folder, found.HasSnapshots = policy.Name, policy.Spec.Store.Folder, record.Saved.Name != ""
		if bucket := policy.Spec.Store.S3; bucket != nil {
			found.BucketServer = bucket.Endpoint
		}
	}
	if policy := volumePolicyOf(u.root, u.shared); policy.Spec.Backups != nil {
		store := policy.Spec.Backups.Store
		found.Volumes = needs.Store{
			Policy: storagev1.VolumePolicyKind + " " + policy.Name, Folder: store.Folder, BucketServer: cmp.Or(store.S3, &etcdv1.S3Store{}).Endpoint,
		}
		for _, machine := range ofKind(u.members, machineKind) {
			for _, note := range volumes.NotesOf(typed[clusterv1.Machine](machine)).Claims {
				found.Volumes.HasVolumes = found.Volumes.HasVolumes || note.Backup != ""
			}
		}
	}
	for _, machine := range ofKind(u.members, machineKind) {
		o := hostOf(u, text(machine.Object, "spec", "infrastructureRef", "name"))
		if o == nil || machine.GetDeletionTimestamp() != nil {
			continue
		}
		host := typed[hostsv1.Host](o)
		bundle := needs.Bundle{Version: text(machine.Object, "spec", "version"), Architecture: host.Status.System.Architecture}
		if text(machine.Object, "spec", "providerID") != "" && bundle.Architecture != "" && !slices.Contains(found.Bundles, bundle) {
			found.Bundles = append(found.Bundles, bundle)
		}
		server := cmp.Or(host.Spec.Jump, &host.Spec.SSHServer)
		address := net.JoinHostPort(server.Address, strconv.Itoa(int(server.Port)))
		if findCondition(o, hostsv1.ReachableCondition)["status"] == "True" && !slices.Contains(found.SSHServers, address) {
			found.SSHServers = append(found.SSHServers, address)
		}
	}
	return found
}
