// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	clientv3 "go.etcd.io/etcd/client/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/etcd/saver"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/programs"
)

// This file records the stages that the simulation does not reach.

func (p *photographer) follow(b *bench) *bench {
	p.scene = func() (moment, *apistore.Store) {
		now := b.outside
		now.Members, now.Updates, now.Machines = slices.Clone(b.Members), nil, maps.Clone(b.Machines)
		return moment{Now: b.now, Outside: now}, b.workload
	}
	p.watch(b.management)
	return b
}

// refuseRollout asks for new workers, which no update in place can give.
func (p *photographer) refuseRollout(b *bench) {
	deployment := b.management.All(clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind).GroupKind())[0]
	b.patch(deployment, `{"metadata": {"annotations": {%q: %q}}, "spec": {"rollout": {"after": %q}}}`,
		inplace.StrategyAnnotation, inplace.IfPossible, b.now.Add(-time.Minute).Format(time.RFC3339))
	rollout, key := recordKinds["rollout"], client.ObjectKeyFromObject(b.management.All(machineSetKind)[0])
	b.continueWork(rollout, key)
	if b.continueWork(rollout, key); b.meaning(rollout, key)["refused"] == "" {
		p.Fatalf("the MachineSet does not refuse: %v", b.work)
	}
}

func (b *bench) patch(object *unstructured.Unstructured, format string, values ...any) {
	b.Helper()
	must(b.T, b.management.Patch(b.Context(), object.DeepCopy(), client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, values...))))
}

// fillEtcd raises the alarm NOSPACE, which leads to a compaction, defragmentations, and the end of the alarm.
func (p *photographer) fillEtcd(b *bench) {
	const quota = 2 << 30
	care, key := recordKinds["etcd-care"], client.ObjectKeyFromObject(b.management.All(controlPlaneKind)[0])
	b.now = b.now.Add(2 * time.Hour)
	for i := range b.Members {
		m := &b.Members[i]
		m.NoSpace, m.Revision, m.Quota, m.Size, m.InUse = true, 5000, quota, quota, quota/2
	}
	for range len(b.Members) + 2 {
		b.continueWork(care, key)
		for i, m := range b.Members {
			if slices.Contains(b.work, fmt.Sprintf("defragments member %x", m.ID)) {
				b.Members[i].Size = m.InUse
			}
		}
		b.now = b.now.Add(2 * time.Minute)
	}
	if b.meaning(care, key)["cleared"] == "" {
		p.Fatalf("the alarm stays after %v", b.work)
	}
}

// saveSnapshots records a failure, a requested snapshot before an upgrade with its file, and another failure.
func (p *photographer) saveSnapshots(b *bench) {
	b.now, b.Store = time.Now(), *record // the saver has no other clock
	folder := filepath.Join(snapshotsFolder, *record)
	key, err := age.GenerateX25519Identity()
	must(p.T, errors.Join(err, os.RemoveAll(folder), os.MkdirAll(folder, 0o755)))
	must(p.T, errors.Join(os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o644), os.WriteFile(folder+".key", []byte(key.String()+"\n"), 0o644)))
	must(p.T, b.management.Create(p.Context(), &etcdv1.EtcdSnapshotPolicy{
		ObjectMeta: metav1.ObjectMeta{Namespace: simulatedCluster.Namespace, Name: "hourly"},
		Spec:       etcdv1.EtcdSnapshotPolicySpec{Recipients: []string{key.Recipient().String()}, Store: etcdv1.Store{Folder: "/mnt/snapshots"}},
	}))
	request := func() { must(p.T, recovery.RequestSnapshot(p.Context(), b.management, b.cluster(), b.now)) }
	controlPlane := b.management.All(controlPlaneKind)[0]
	setVersion := func(version string) { b.patch(controlPlane, `{"spec": {"version": %q}}`, version) }
	version, _, _ := unstructured.NestedString(controlPlane.Object, "spec", "version")

	b.attemptSnapshot(nil)
	request()
	setVersion("v1.99.0")
	b.attemptSnapshot(p.startEtcd())
	setVersion(version)
	request()
	b.attemptSnapshot(nil)
}

func (b *bench) cluster() *clusterv1.Cluster {
	return typed[clusterv1.Cluster](b.management.Find(clusterKind, simulatedCluster))
}

// attemptSnapshot gives the controller's operation to the saver, and its result to the controller. It fails without a member.
func (b *bench) attemptSnapshot(member *clientv3.Client) {
	kind := recordKinds["snapshots"]
	b.job = nil
	if b.continueWork(kind, simulatedCluster); b.job == nil {
		b.Fatalf("the controller takes no snapshot: %v", b.work)
	}
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	jobs := saver.New(ctx, b.withStore(), streaming{b, member})
	must(b.T, jobs.Operate(ctx, b.job.Take))
	jobs.Watch(ctx, func(engine.Key) { cancel() })
	if b.job, b.now = jobs.Job(simulatedCluster), time.Now(); (b.job.Result.Problem == "") != (member != nil) {
		b.Fatalf("the attempt ends with %+v", b.job.Result)
	}
	b.continueWork(kind, simulatedCluster)
}

type streaming struct {
	*bench
	member *clientv3.Client
}

func (s streaming) EtcdSnapshot(ctx context.Context, _ engine.Key, _ string, use func(io.Reader, string) error) error {
	if s.member == nil {
		return errors.New("the member does not answer")
	}
	response, err := s.member.SnapshotWithVersion(ctx)
	if err != nil {
		return err
	}
	return errors.Join(use(response.Snapshot, response.Version), response.Snapshot.Close())
}

// startEtcd starts a member with one key, which keeps its snapshot small.
func (p *photographer) startEtcd() *clientv3.Client {
	url := func() string { return fmt.Sprintf("http://127.0.0.1:%d", ports.Free(p.T)) }
	clients := url()
	command := exec.CommandContext(p.Context(), filepath.Join(programs.Binaries(p.T), "etcd"), "--data-dir", p.TempDir(),
		"--listen-client-urls", clients, "--advertise-client-urls", clients, "--listen-peer-urls", url())
	must(p.T, command.Start())
	p.Cleanup(func() { _ = command.Wait() }) // the context has killed it
	member, err := clientv3.New(clientv3.Config{Endpoints: []string{clients}, Context: p.Context()})
	must(p.T, err)
	ctx, cancel := context.WithTimeout(p.Context(), patience)
	defer cancel()
	_, err = member.Put(ctx, "/registry/configmaps/default/greeting", "hello")
	must(p.T, err)
	return member
}

// restoreSnapshot does the work of slipway snapshot restore --key with --manual, or without it on one survivor. slipway recover --again then
// undoes the second one.
func (p *photographer) restoreSnapshot(b *bench, manual bool) {
	request := restore.Request{Snapshot: b.meaning(recordKinds["snapshots"], simulatedCluster)["saved.name"], Manual: manual}
	b.Connected = false
	// These moments differ from earlier ones in their snapshot file and its key.
	maps.DeleteFunc(p.seen, func(stage string, _ bool) bool { return strings.HasPrefix(stage, "restore") })
	for _, m := range b.Members {
		b.Machines[m.Name], request.Fenced = machineData{State: string(restore.Silent)}, append(request.Fenced, m.Name)
	}
	if !manual {
		request.Fenced, b.Machines[b.Members[0].Name] = request.Fenced[1:], machineData{State: string(restore.Stopped)}
	}
	if b.beginRestore(request); !manual {
		b.beginRestore(restore.Request{})
	}
}

func (b *bench) beginRestore(request restore.Request) {
	command := recovery.NewRequest(answering{b.management, b}, b.cluster(), request)
	proposal, err := command.Propose(b.Context())
	must(b.T, err)
	fileKey, err := recovery.FileKey(proposal, readKey(b.T, filepath.Join(snapshotsFolder, *record+".key")))
	must(b.T, err)
	_, err = command.Approve(b.Context(), fileKey)
	must(b.T, err)
	b.continueWork(recordKinds["restore"], simulatedCluster)
}

// answering runs the controller before each read of a command.
type answering struct {
	client.Client
	bench *bench
}

func (a answering) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	a.bench.reconcile("etcdrestore", simulatedCluster)
	return a.Client.Get(ctx, key, object, options...)
}
