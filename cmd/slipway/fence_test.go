// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/shards"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// interruptibleTransport can simulate a lost connection to the server.
type interruptibleTransport struct {
	http.RoundTripper
	disconnected *atomic.Bool
}

func (c interruptibleTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if c.disconnected.Load() {
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	return c.RoundTripper.RoundTrip(request)
}

// clientFor connects as a service account, with the fence of processes that share clusters.
func (p *sharingProcesses) clientFor(account string, off *atomic.Bool) client.Client {
	p.Helper()
	token, _ := p.newToken(account)
	config := &rest.Config{Host: p.server.AdminConfig().Host, BearerToken: token, QPS: -1,
		TLSClientConfig: rest.TLSClientConfig{CAFile: p.server.AdminConfig().CAFile}}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return interruptibleTransport{next, off} })
	config.Wrap(shards.Fence)
	c, err := client.New(config, client.Options{Scheme: p.client.Scheme()})
	if err != nil {
		p.Fatal(err)
	}
	return c
}

// On a real API server, a process that has lost a cluster without noticing cannot write to it. Without the policy that
// rejects such writes, no process shares clusters.
func TestServerRefusesStaleWrites(t *testing.T) {
	t.Parallel()
	p := newProcesses(t, sharedServer.Get(t))
	// The policy concerns only processes that share clusters, which no other test of this server runs.
	if err := install.Objects(t.Context(), p.server.AdminConfig(), sharingObjects()); err != nil {
		t.Fatal(err)
	}
	p.inNamespace(metav1.NamespaceSystem).apply("../../deploy/controllers/controllers.yaml") // no node runs the Deployment; the server validates its fields
	t.Run("a stale write", func(t *testing.T) { testStaleWriteRefused(t, p) })

	stranger := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, GenerateName: "stranger-"}}
	if err := p.client.Create(t.Context(), stranger); err != nil {
		t.Fatal(err)
	}
	manager := shards.NewManager(shards.Options{Client: p.clientFor(stranger.Name, &atomic.Bool{}), Name: roleName, Host: "stranger", Log: logr.Discard()})
	refused := make(chan error, 1)
	go func() { refused <- manager.Start(t.Context()) }()

	if err := p.client.Delete(t.Context(), &admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: metav1.ObjectMeta{Name: roleName}}); err != nil {
		t.Fatal(err)
	}
	p.waitUntilPolicyInactive()
	before := p.shardsByHolder()
	alone := p.start()
	tooLong := time.AfterFunc(eventually.Limit, func() { _ = alone.command.Process.Kill() })
	_ = alone.command.Wait() // the exit code is checked below
	tooLong.Stop()
	if output := alone.readOutput(); alone.command.ProcessState.ExitCode() != 1 || !strings.Contains(output, "cannot share the clusters") || !strings.Contains(output, "slipway controllers --install --share") {
		t.Errorf("without the policy: got %s with output\n%s", alone.command.ProcessState, output)
	}
	if diff := cmp.Diff(before, p.shardsByHolder()); diff != "" {
		t.Errorf("without the policy: shard holders changed (-before +after):\n%s", diff)
	}
	if err := <-refused; err == nil || !strings.Contains(err.Error(), "impersonate") || !strings.Contains(err.Error(), "slipway controllers --install --share") {
		t.Errorf("without the right to impersonate: got error %v", err)
	}
}

// waitUntilPolicyInactive waits until the server stops enforcing the deleted policy. A process that starts to share
// earlier would still take free shards.
func (p *sharingProcesses) waitUntilPolicyInactive() {
	p.Helper()
	eventually.True(p, "the server accepts stale writes without the policy", func() bool {
		// Start fails after 15 seconds, because the server may not have seen a new policy yet.
		ctx, stop := context.WithTimeout(p.Context(), 20*time.Second)
		defer stop()
		manager := shards.NewManager(shards.Options{Client: p.clientFor(roleName, &atomic.Bool{}), Name: roleName, Host: "early", Log: logr.Discard()})
		return manager.Start(ctx) != nil
	})
}

func testStaleWriteRefused(t *testing.T, p *sharingProcesses) {
	t.Helper()
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: servers.Namespace(t, p.client), Name: "demo"}, Spec: clusterv1.ClusterSpec{
		InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DevCluster", Name: "demo"},
	}}
	if err := p.client.Create(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	var never, off atomic.Bool
	writer := p.clientFor(roleName, &never)
	manager := shards.NewManager(shards.Options{Client: p.clientFor(roleName, &off), Cache: writer, Name: roleName, Host: "test", Log: logr.Discard()})
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- manager.Start(ctx) }()
	reconcile, end, owned := manager.Begin(t.Context(), cluster)
	for deadline := time.Now().Add(eventually.Limit); !owned; reconcile, end, owned = manager.Begin(t.Context(), cluster) {
		select {
		case err := <-ended:
			t.Fatalf("sharing ended: %v", err)
		case <-time.After(50 * time.Millisecond):
		}
		if time.Now().After(deadline) {
			t.Fatal("the only process does not hold the cluster")
		}
	}
	write := func() error {
		return writer.Patch(reconcile, cluster.DeepCopy(), client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"annotations":{"at":"`+time.Now().String()+`"}}}`)))
	}
	if err := write(); err != nil {
		t.Fatalf("the holder of the cluster cannot write: %v", err)
	}

	off.Store(true)
	table := newTable()
	if err := p.client.Get(t.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: shards.TableName(roleName)}, table); err != nil {
		t.Fatal(err)
	}
	shard := strconv.Itoa(shards.ForCluster(cluster.Namespace, cluster.Name))
	epoch, _, _ := strings.Cut(table.Data[shard], ".")
	number, err := strconv.Atoi(epoch)
	if err != nil {
		t.Fatalf("the assignment of the shard is %q: %v", table.Data[shard], err)
	}
	table.Data[shard] = strconv.Itoa(number+1) + ".another"
	if err := p.client.Update(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	// The server reads the table through a watch.
	for err == nil {
		err = write()
	}
	if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "another process looks after this cluster now") {
		t.Errorf("stale write: got error %v", err)
	}
	if manager.StillOwns(reconcile) {
		t.Error("the process continues after a rejected write")
	}
	end()
	off.Store(false)
	stop()
	<-ended
}
