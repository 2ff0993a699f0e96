// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/etcd/restorer"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// outside has the answers of machines, etcd members and the store of snapshots at a moment. The methods of bench in this file give them
// to the controllers.
type outside struct {
	// Connected is true if the API of the workload cluster answers.
	Connected bool
	Members   []member
	// Updates has the states of updates on their nodes, by their IDs.
	Updates map[string]string
	// Machines has the states of etcd that a restore finds, by the names of the Machines.
	Machines map[string]machineData
	// Store is the name of a folder in testdata/snapshots. Without one, Snapshot is the only snapshot, and has no file.
	Store, Snapshot string
}

type member struct {
	Name                         string
	ID                           uint64
	Answers, Leads, NoSpace      bool
	Revision, Size, InUse, Quota int64
}

type machineData struct {
	State                 string
	FencedBy, InstalledBy int64
}

func (b *bench) Reader(ctx context.Context, cluster engine.Key) (client.Reader, error) {
	return b.Writer(ctx, cluster)
}

func (b *bench) Writer(context.Context, engine.Key) (client.Client, error) {
	if !b.Connected {
		return nil, engine.ErrNotConnected
	}
	return b.workload, nil
}

// Probe answers for a process that started a minute ago.
func (b *bench) Probe(engine.Key) engine.Probe {
	since := b.now.Add(-time.Minute)
	if !b.Connected {
		return engine.Probe{Since: since, Err: engine.ErrNotConnected.Error()}
	}
	return engine.Probe{Connected: true, Since: since, ReachableSince: since, LastSuccess: b.now}
}

// Subscribe has no events, because a bench reconciles all objects in each round.
func (b *bench) Subscribe(context.Context) <-chan engine.WorkloadEvent { return nil }

func (b *bench) CertificateExpiry(context.Context, engine.Key, string) (time.Time, error) {
	return b.now.AddDate(1, 0, 0), nil
}

func (b *bench) Etcd(context.Context, engine.Key, []string) (etcd.View, error) {
	view, leader := etcd.View{Statuses: map[string]etcd.MemberStatus{}}, uint64(0)
	if !b.Connected {
		return view, engine.ErrNotConnected
	}
	for _, m := range b.Members {
		if m.Leads {
			leader = m.ID
		}
	}
	for _, m := range b.Members {
		listed := etcd.Member{ID: m.ID, Name: m.Name, PeerURLs: []string{"https://" + m.Name + ":2380"}}
		if m.NoSpace {
			listed.Alarms = []string{etcdcare.NoSpace}
		}
		view.Members, view.Statuses[m.Name] = append(view.Members, listed), etcd.MemberStatus{Err: "it does not answer"}
		if m.Answers {
			view.Statuses[m.Name] = etcd.MemberStatus{
				ID: m.ID, Leader: leader, RaftIndex: 1, RaftAppliedIndex: 1, Revision: m.Revision, Size: m.Size, SizeInUse: m.InUse, Quota: m.Quota,
			}
		}
	}
	return view, nil
}

// Progress implements machineupdate.Nodes.
func (b *bench) Progress(_ context.Context, _ *clusterv1.Machine, id string) (inplace.Progress, error) {
	return inplace.Progress{State: inplace.NodeState(b.Updates[id])}, nil
}

// Inspect implements etcdrestore.Systems.
func (b *bench) Inspect(_ context.Context, machines []*clusterv1.Machine) map[string]restore.Member {
	members := map[string]restore.Member{}
	for _, machine := range machines {
		members[machine.Name] = restore.Member{State: restore.Empty}
		if data, known := b.Machines[machine.Name]; known {
			members[machine.Name] = restore.Member{State: restore.State(data.State), FencedBy: data.FencedBy, InstalledBy: data.InstalledBy}
		}
	}
	return members
}

func (b *bench) Unattended(context.Context, *clusterv1.Cluster) bool { return false }

func (b *bench) FindSnapshot(ctx context.Context, cluster *clusterv1.Cluster, name, version string, spec bootstrapv1.KubeadmConfigSpec,
) (restore.Snapshot, error) {
	switch {
	case b.Store != "":
		return restorer.Operator{Objects: b.withStore()}.FindSnapshot(ctx, cluster, name, version, spec)
	case b.Snapshot == "":
		return restore.Snapshot{}, errors.New("there is no snapshot")
	}
	return restore.Snapshot{Name: b.Snapshot, KubernetesVersion: version}, nil
}

// Job implements etcdsnapshot.Jobs. A new process has none.
func (b *bench) Job(engine.Key) *snapshots.Job { return b.job }

func (b *bench) Watch(context.Context, func(engine.Key)) {}

// Operate notes an operation, which succeeds at once.
func (b *bench) Operate(ctx context.Context, operation plan.Operation) error {
	switch o := operation.(type) {
	case inplace.Prepare:
		b.note("prepares update %s from %s to %s, image %q, renewal %t", o.ID, o.From, o.To, o.Image, o.Renew)
		b.Updates[o.ID] = string(inplace.NodePrepared)
	case inplace.Start:
		b.note("starts update %s, irreversible %t", o.ID, o.Irreversible)
		b.Updates[o.ID] = string(inplace.NodeSucceeded)
	case inplace.RollBack:
		b.note("rolls back update %s", o.ID)
		b.Updates[o.ID] = string(inplace.NodeRolledBack)
	case inplace.CleanUp:
		b.note("cleans up update %s", o.ID)
	case restore.Verify:
		b.note("verifies %s", sourceOf(restore.Install(o)))
		return b.readSnapshot(ctx, o)
	case restore.Fence:
		b.note("fences %s for restore %d", o.Machine.Name, o.ID)
		b.Machines[o.Machine.Name] = machineData{State: string(restore.Stopped), FencedBy: o.ID}
	case restore.Install:
		target := map[bool]string{true: "a new Machine", false: o.Machine.Name}[o.New]
		b.note("installs %s on %s for restore %d, undo %q", sourceOf(o), target, o.ID, o.Undo)
		b.Machines[o.Machine.Name] = machineData{State: string(restore.Stopped), FencedBy: o.ID, InstalledBy: o.ID}
		return b.readSnapshot(ctx, restore.Verify(o))
	case restore.RestartKubelets:
		b.note("restarts the kubelets for restore %d", o.ID)
	case snapshots.Take:
		b.note("takes snapshot %d for the occasion %s", o.Number, o.Reason)
		b.job = &snapshots.Job{Take: o}
	case etcdcare.Compact:
		b.note("compacts to revision %d", o.Revision)
	case etcdcare.Defragment:
		b.note("defragments member %x", o.Member.ID)
	case etcdcare.ClearNoSpace:
		b.note("clears the alarm")
	case etcd.MoveLeader:
		b.note("moves the leadership from %s", o.From.Name)
		for i := range b.Members {
			b.Members[i].Leads = b.Members[i].ID == o.To.ID
		}
	default:
		b.note("%s", operation)
	}
	return nil
}

func sourceOf(install restore.Install) string {
	if install.Snapshot != "" {
		return install.Snapshot
	}
	var names []string
	for _, survivor := range install.Survivors {
		names = append(names, survivor.Name)
	}
	return fmt.Sprintf("the data of [%s]", strings.Join(names, " "))
}

// readSnapshot decrypts a recorded file, with the key that the command has left in its Secret.
func (b *bench) readSnapshot(ctx context.Context, verify restore.Verify) error {
	if b.Store == "" || verify.Snapshot == "" {
		return nil
	}
	return restorer.Operator{Objects: b.withStore()}.Operate(ctx, verify)
}

func (b *bench) withStore() client.Reader {
	return mounted{b.management, filepath.Join(snapshotsFolder, b.Store)}
}

// mounted replaces the folder of each policy, whose recorded path exists on no machine.
type mounted struct {
	client.Reader
	folder string
}

func (m mounted) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	err := m.Reader.List(ctx, list, options...)
	if policies, ok := list.(*etcdv1.EtcdSnapshotPolicyList); ok {
		for i := range policies.Items {
			policies.Items[i].Spec.Store.Folder = m.folder
		}
	}
	return err
}
