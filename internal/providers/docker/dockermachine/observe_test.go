// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"context"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// fakeReader reads from a fake API server.
type fakeReader struct{ client.Client }

func (s fakeReader) APIReader() client.Reader   { return s }
func (s fakeReader) Now() time.Time             { return now }
func (s fakeReader) LastFailure() *plan.Failure { return nil }
func (s fakeReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return nil, engine.ErrNoProvider
}
func (s fakeReader) Workloads() engine.Workloads { return nil }

// observeMachine returns the snapshot of DockerMachine default/m.
func observeMachine(t *testing.T, docker *fakeEngine) Snapshot {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := infrav1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	object := &infrav1.DockerMachine{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "m", UID: "dm-uid"}}
	observer := &observer{connector: docker.connector, waiter: &jobs.Waiter{}, networkImage: "slipway.dev/network:v0.1"}
	reader := fakeReader{fake.NewClientBuilder().WithScheme(scheme).WithObjects(object).Build()}
	snapshot, err := observer.observe(t.Context(), reader, engine.Key{Namespace: "default", Name: "m"})
	if err != nil || !snapshot.Container.OK() || !snapshot.Container.Value.Exists {
		t.Fatalf("snapshot is %+v, %v", snapshot, err)
	}
	return snapshot
}

const manyOpenFiles = "systemd[1]: Failed to create control group inotify object: Too many open files\r\nExiting PID 1...\r\n"

// Only a node that exceeds the grace period is diagnosed.
func TestDiagnoseSlowBoot(t *testing.T) {
	docker := newFakeEngine(t)
	docker.console = "[\x1b[0;32m  OK  \x1b[0m] Reached target basic.target.\r\n"
	docker.setRunning(now.Add(-20 * time.Second))
	if snapshot := observeMachine(t, docker); snapshot.Diagnosis != (plan.Known[Diagnosis]{}) || docker.countCalls("/logs") > 0 {
		t.Errorf("after 20 s the diagnosis is %+v after %d reads", snapshot.Diagnosis, docker.countCalls("/logs"))
	}
	docker.setRunning(now.Add(-40 * time.Second))
	if snapshot := observeMachine(t, docker); snapshot.Diagnosis != plan.KnownValue(Diagnosis{LastLine: "[  OK  ] Reached target basic.target."}, now) {
		t.Errorf("the diagnosis is %+v", snapshot.Diagnosis)
	}
	docker.commands["journalctl"] = "kubelet: inotify_add_watch /sys/fs/cgroup: no space left on device\n"
	if found := observeMachine(t, docker).Diagnosis.Value; found.Reason != "KernelLimitReached" || !strings.Contains(found.Cause, "max_user_watches") {
		t.Errorf("from the journal the diagnosis is %+v", found)
	}
	docker.console = manyOpenFiles
	if found := observeMachine(t, docker).Diagnosis.Value; found.Reason != "KernelLimitReached" || !strings.Contains(found.Cause, "max_user_instances") || found.LastLine != "Exiting PID 1..." {
		t.Errorf("from the console the diagnosis is %+v", found)
	}
	docker.commands["is-system-running"] = "running\nactive\n"
	looks := docker.countCalls("/logs")
	if snapshot := observeMachine(t, docker); snapshot.Diagnosis.Value.Cause != "" || docker.countCalls("/logs") > looks {
		t.Errorf("the diagnosis of a booted node is %+v", snapshot.Diagnosis)
	}
}

// A container that stops soon after its start is diagnosed.
func TestDiagnoseStoppedContainer(t *testing.T) {
	docker := newFakeEngine(t)
	docker.console = manyOpenFiles
	stopped := func(ran time.Duration) {
		docker.state = map[string]any{"Status": "exited", "ExitCode": 255,
			"StartedAt": now.Add(-time.Minute - ran).Format(time.RFC3339Nano), "FinishedAt": now.Add(-time.Minute).Format(time.RFC3339Nano)}
	}
	stopped(time.Second)
	if found := observeMachine(t, docker).Diagnosis.Value; found.Reason != "KernelLimitReached" || !strings.Contains(found.Cause, "max_user_instances") {
		t.Errorf("the diagnosis is %+v", found)
	}
	stopped(time.Hour)
	if found := observeMachine(t, docker).Diagnosis.Value; found != (Diagnosis{}) {
		t.Errorf("after an hour's run the diagnosis is %+v", found)
	}
}

// The network image is looked up only if the node's image does not contain it.
func TestNetworkImage(t *testing.T) {
	const image = "slipway.dev/network:v0.1"
	for name, test := range map[string]struct {
		label  string // of the node's image
		engine bool   // has the image
		want   string
		looks  int
	}{
		"own image":                     {label: "v0.1.0", engine: true},
		"own image, same minor version": {label: "v0.1", engine: true},
		"own image with both tags":      {label: "v0.2.0", engine: true},
		"own image with all tags":       {label: "v0.3.0", engine: true},
		"older own image":               {label: "v0.0.9", engine: true, want: image, looks: 1},
		"newer own image":               {label: "v0.10.0", engine: true, want: image, looks: 1},
		"foreign image":                 {engine: true, want: image, looks: 1},
		"foreign image and network":     {looks: 1},
	} {
		t.Run(name, func(t *testing.T) {
			docker := newFakeEngine(t)
			docker.setRunning(now.Add(-time.Second))
			docker.commands["is-system-running"] = "running\nactive\n"
			docker.commands["images list"] = "docker.io/library/busybox:latest\n"
			docker.commands["started finished"] = "unit=inactive\noutput:\n"
			if test.label != "" {
				docker.labels["slipway.dev/network"] = test.label
			}
			if test.engine {
				docker.images = []string{image}
			}
			snapshot := observeMachine(t, docker)
			if snapshot.NetworkImage != plan.KnownValue(test.want, now) || docker.countCalls("/images/") != test.looks {
				t.Errorf("the image is %+v after %d reads", snapshot.NetworkImage, docker.countCalls("/images/"))
			}
			if !snapshot.LoadedImages.OK() || len(snapshot.LoadedImages.Value) != map[bool]int{true: 1}[test.want != ""] {
				t.Errorf("images in the node are %+v", snapshot.LoadedImages)
			}
			if !snapshot.Bootstrap.OK() || snapshot.Bootstrap.Value.Phase != cloudconfig.NotStarted {
				t.Errorf("bootstrap is %+v", snapshot.Bootstrap)
			}
		})
	}
}

func TestNodeIsNotAskedBeforeItsBootstrapCanStart(t *testing.T) {
	docker := newFakeEngine(t)
	docker.setRunning(now)
	docker.commands["started finished"] = "unit=inactive\noutput:\n"
	connected, err := docker.connector.Client(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var cached nodeState
	for i, step := range []struct {
		data    string
		deleted *metav1.Time
		reads   int
	}{{reads: 1}, {reads: 1}, {deleted: new(metav1.NewTime(now)), reads: 2}, {reads: 3}, {data: "data", reads: 3}, {data: "data", reads: 4}} {
		snapshot := Snapshot{Now: now, DockerMachine: &infrav1.DockerMachine{}, Machine: &clusterv1.Machine{}}
		snapshot.Machine.Spec.Bootstrap.DataSecretName, snapshot.Machine.DeletionTimestamp = &step.data, step.deleted
		(&observer{}).observeBootstrap(t.Context(), connected.Node(engine.Key{Namespace: "default", Name: "m"}), &cached, &snapshot)
		if reads := docker.countCalls("/exec/e/start"); reads != step.reads || snapshot.Bootstrap.Value.Phase != cloudconfig.NotStarted {
			t.Errorf("reconcile %d finds %+v after %d reads, want %d", i, snapshot.Bootstrap, reads, step.reads)
		}
	}
}

// Cached state is valid for one run of the container.
func TestNodeCache(t *testing.T) {
	key := engine.Key{Namespace: "default", Name: "m"}
	run := func(id string, started time.Time) containers.Machine {
		return containers.Machine{Container: containers.Container{ID: id, Started: started}}
	}
	var remembered nodeCache
	first := remembered.get(key, run("a", now))
	if first.boot.Ready {
		t.Error("an unknown node has booted")
	}
	first.boot = containers.BootState{Ready: true}
	remembered.set(key, first)
	for name, test := range map[string]struct {
		machine containers.Machine
		want    bool
	}{
		"the same run":       {run("a", now), true},
		"started again":      {run("a", now.Add(time.Second)), false},
		"another container":  {run("b", now), false},
		"the same run again": {run("a", now), true},
	} {
		if got := remembered.get(key, test.machine).boot.Ready; got != test.want {
			t.Errorf("%s: booted is %t, want %t", name, got, test.want)
		}
	}
	remembered.delete(key)
	if remembered.get(key, run("a", now)).boot.Ready {
		t.Error("a deleted entry is still cached")
	}
}

// The engine's only container was created by management cluster m0.
func TestConnectFindsManagementID(t *testing.T) {
	moved := containers.ProviderID(containers.MachineName("m0", containers.Key{Namespace: "default", Name: "m"}))
	annotated := func(id string) *infrav1.DockerCluster {
		return &infrav1.DockerCluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{clusterv1.ManagementIDAnnotation: id}}}
	}
	for name, test := range map[string]struct {
		infrastructure           *infrav1.DockerCluster
		origin, providerID, want string
		waits                    bool
	}{
		"new machine":                         {infrastructure: annotated("m0"), want: "m0"},
		"new machine, lost annotation":        {infrastructure: &infrav1.DockerCluster{}, want: "m1", waits: true},
		"new machine, invalid annotation":     {infrastructure: annotated("m 0"), want: "m1", waits: true},
		"new machine of other infrastructure": {want: "m1"},
		"provider ID, wrong annotation":       {infrastructure: annotated("m7"), providerID: moved, want: "m0"},
		"first UID, without owners":           {origin: "default/m dm-uid 2026-01-01T00:00:00Z", want: "m0"},
	} {
		t.Run(name, func(t *testing.T) {
			docker := newFakeEngine(t)
			docker.labels[containers.LabelManagementCluster] = "m0"
			snapshot := Snapshot{DockerMachine: &infrav1.DockerMachine{
				ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "m", UID: "new-uid", Annotations: map[string]string{clusterv1.OriginAnnotation: test.origin}},
				Spec:       infrav1.DockerMachineSpec{ProviderID: test.providerID},
			}}
			got, err := (&observer{connector: docker.connector}).connect(t.Context(), test.infrastructure, &snapshot)
			if err != nil || got.ManagementID() != test.want || snapshot.WaitForManagementID != test.waits || (snapshot.ProviderID == moved) != (test.want == "m0") {
				t.Errorf("snapshot is %+v, %v", snapshot, err)
			}
		})
	}
}
