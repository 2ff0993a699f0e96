// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/etcd/saver"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
	"github.com/slipway-project/slipway/test/s3server"
)

// savedCluster is a real member behind a port-forward, with the objects that the saver reads.
type savedCluster struct {
	*Connections
	t       *testing.T
	members *etcdMembers
	kubelet *fakeKubelet
	objects client.Client
	cluster *clusterv1.Cluster
	policy  *etcdv1.EtcdSnapshotPolicy
	key     *age.X25519Identity
	// meanwhile runs when the stream has begun.
	meanwhile func()
}

func (c *savedCluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

func startSavedCluster(t *testing.T) *savedCluster {
	c := &savedCluster{t: t, members: startEtcdMembers(t, "a"), meanwhile: func() {}}
	c.kubelet = startFakeKubelet(t, map[string]string{"etcd-a:2379": fmt.Sprint("127.0.0.1:", c.members.byName["a"].clientPort)})
	dial, err := newPortForwarder(c.kubelet.config())
	c.must(err)
	secrets := &secretStore{}
	secrets.setPair("demo-etcd", c.members.ca)
	patient := defaultTiming // a busy disk takes seconds for the large values of fill
	patient.etcdDialTimeout, patient.etcdCallTimeout, patient.etcdViewTimeout = time.Minute, time.Minute, time.Minute
	c.Connections = connectThrough(t, secrets, patient, dial)
	c.members.waitForView(c.Connections, "a leader", hasHealthyMembers(1), "a")

	scheme, folder := runtime.NewScheme(), t.TempDir()
	c.key, err = age.GenerateX25519Identity()
	c.must(err, corev1.AddToScheme(scheme), clusterv1.AddToScheme(scheme), controlplanev1.AddToScheme(scheme), etcdv1.AddToScheme(scheme),
		os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o600))
	name := metav1.ObjectMeta{Namespace: demo.Namespace, Name: demo.Name}
	c.cluster = &clusterv1.Cluster{ObjectMeta: name}
	c.cluster.Spec.ControlPlaneRef.Name = demo.Name
	c.policy = &etcdv1.EtcdSnapshotPolicy{ObjectMeta: name}
	c.policy.Spec = etcdv1.EtcdSnapshotPolicySpec{Store: etcdv1.Store{Folder: folder}, Recipients: []string{c.key.Recipient().String()}}
	machine := &clusterv1.Machine{ObjectMeta: name, Spec: clusterv1.MachineSpec{Version: "v1.37.1"}}
	machine.Labels, machine.Status.NodeRef.Name = map[string]string{clusterv1.ClusterNameLabel: demo.Name, clusterv1.MachineControlPlaneLabel: ""}, "a"
	c.objects = fake.NewClientBuilder().WithScheme(scheme).WithObjects(c.cluster, c.policy, machine, &controlplanev1.KubeadmControlPlane{ObjectMeta: name}).Build()
	return c
}

func (c *savedCluster) EtcdSnapshot(ctx context.Context, cluster engine.Key, node string, use func(io.Reader, string) error) error {
	return c.Connections.EtcdSnapshot(ctx, cluster, node, func(stream io.Reader, version string) error {
		c.meanwhile()
		return use(stream, version)
	})
}

func (c *savedCluster) fill(keys, size int) {
	value := strings.Repeat("x", size)
	for i := range keys {
		c.must(NewEtcdOperator(c.Connections).call(c.t.Context(), demo, "a", func(ctx context.Context, member *etcdClient) error {
			for {
				// The member has a limit of its own.
				if _, err := member.Put(ctx, fmt.Sprint("/registry/", i), value); !errors.Is(err, rpctypes.ErrTimeout) {
					return err
				}
			}
		}))
	}
}

func (c *savedCluster) addSecret(name string, data map[string][]byte) etcdv1.SecretReference {
	c.must(c.objects.Create(c.t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: demo.Namespace, Name: name}, Data: data}))
	return etcdv1.SecretReference{Name: name}
}

// save checks the problem of one attempt and the number of snapshots after it, and returns the newest.
func (c *savedCluster) save(problem string, stored int) snapshots.Info {
	c.t.Helper()
	ctx, done := context.WithCancel(c.t.Context())
	saving := saver.New(c.t.Context(), c.objects, c)
	c.must(c.objects.Update(ctx, c.policy), saving.Operate(ctx, snapshots.Take{Cluster: plan.Ref{Namespace: demo.Namespace, Name: demo.Name}}))
	saving.Watch(ctx, func(engine.Key) { done() })
	place, err := store.Open(c.t.Context(), c.objects, c.policy)
	c.must(err)
	list, err := place.List(c.t.Context(), demo)
	if got := saving.Job(demo).Result.Problem; (got == "") != (problem == "") || !strings.Contains(got, problem) || len(list) != stored {
		c.t.Fatalf("problem %q and %d snapshots (%v), want %q and %d", got, len(list), err, problem, stored)
	}
	return list[0]
}

func TestEtcdSnapshot(t *testing.T) {
	t.Parallel()
	c := startSavedCluster(t)
	c.fill(100, 3000)
	info := c.save("", 1)
	file, err := os.Create(filepath.Join(t.TempDir(), "db"))
	c.must(err, store.Folder(c.policy.Spec.Store.Folder).Read(t.Context(), demo, info.Name, file, c.key), file.Close())
	status, err := etcdfiles.Status(file.Name())
	if err != nil || status.TotalKey != 100 || status.Revision != info.Revision || !strings.HasPrefix(info.EtcdVersion, "3.") {
		t.Errorf("etcdutl reads %+v (%v) from %+v", status, err, info)
	}
	if c.save("", 1).Name == info.Name {
		t.Error("the retention has kept the older snapshot")
	}

	c.meanwhile = func() {
		c.cluster.Annotations = map[string]string{clusterv1.EtcdRestoreAnnotation: "{}"}
		c.must(c.objects.Update(t.Context(), c.cluster))
	}
	c.save("", 2)
	c.save("a restore is in progress", 2)
	c.meanwhile, c.cluster.Annotations = func() {}, nil
	other, err := age.GenerateX25519Identity()
	c.must(err, c.objects.Update(t.Context(), c.cluster))
	c.policy.Spec.KeySecret = c.addSecret("other", map[string][]byte{store.KeyEntry: []byte(other.String())})
	c.save("Secret other does not open it", 3)

	c.fill(24, 1<<20) // more than the connection buffers
	c.meanwhile = c.kubelet.closeConnections
	c.save("save from Node a: etcd:", 3)
}

// The peak of resident memory includes mapped files, and here also the kubelet's side of the port-forward.
func TestEtcdSnapshotMemory(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_LARGE_SNAPSHOT") == "" {
		t.Skip("set SLIPWAY_TEST_LARGE_SNAPSHOT=1 to measure a database of 1 GiB; it needs 6 GiB of disk")
	}
	c, server := startSavedCluster(t), s3server.Start(t)
	c.fill(1<<14, 1<<16)
	secret := c.addSecret("s3", map[string][]byte{store.AccessKeyEntry: []byte(server.AccessKey), store.SecretKeyEntry: []byte(server.SecretKey)})
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // as in the program; make test raises it
	peak := func() (kib int) {
		status, err := os.ReadFile("/proc/self/status")
		_, line, _ := strings.Cut(string(status), "VmHWM:")
		_, scanErr := fmt.Sscan(line, &kib)
		c.must(err, scanErr)
		return kib
	}
	for name, place := range map[string]etcdv1.Store{
		"folder": c.policy.Spec.Store, "bucket": {S3: &etcdv1.S3Store{Endpoint: server.Endpoint, Bucket: server.Bucket, CredentialsSecret: secret}},
	} {
		c.policy.Spec.Store = place
		debug.FreeOSMemory()
		c.must(os.WriteFile("/proc/self/clear_refs", []byte("5"), 0)) // resets the peak
		before, began := peak(), time.Now()
		size := c.save("", 1).Size >> 20
		added := (peak() - before) >> 10
		if t.Logf("%s: %d MiB in %s with %d MiB of additional memory", name, size, time.Since(began).Round(time.Second), added); size < 1024 || added >= 100 {
			t.Fail()
		}
	}
}
