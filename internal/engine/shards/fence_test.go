// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

type fakeTransport struct {
	sent []*http.Request
	// forbidden is the body of each response with status 403; empty for successful responses.
	forbidden string
}

func (f *fakeTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	f.sent = append(f.sent, request)
	if f.forbidden != "" {
		return &http.Response{StatusCode: http.StatusForbidden, Body: io.NopCloser(strings.NewReader(f.forbidden))}, nil
	}
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

// newTestManager returns a Manager that owns all shards and last renewed its lease some time ago.
func newTestManager(ago time.Duration) *Manager {
	m := NewManager(Options{Name: "fence"})
	m.user = authenticationv1.UserInfo{Username: "slipway:controllers", Groups: []string{"operators"}}
	m.lastRenewal = time.Now().Add(-ago)
	for shard := range Count {
		owned := &ownedShard{manager: m, shard: shard, assignment: Assignment{7, "host"}}
		owned.ctx, owned.cancel = context.WithCancel(context.Background())
		m.owned[shard] = owned
	}
	return m
}

func TestWritesHaveAssignment(t *testing.T) {
	m, transport := newTestManager(0), &fakeTransport{}
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
	reconcile, end, owned := m.Begin(t.Context(), cluster)
	if !owned {
		t.Fatal("the Manager must own the cluster")
	}
	defer end()
	send := func(method string) error {
		request, err := http.NewRequestWithContext(reconcile, method, "https://server/x", strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		response, err := Fence(transport).RoundTrip(request)
		if err == nil {
			_ = response.Body.Close() // it is empty
		}
		return err
	}
	for _, method := range []string{http.MethodGet, http.MethodDelete} {
		if err := send(method); err != nil {
			t.Fatal(err)
		}
	}
	if read := transport.sent[0].Header; len(read) != 0 {
		t.Errorf("a read has the headers %v, want none", read)
	}
	written := transport.sent[1].Header
	if got := written.Values("Impersonate-Extra-Slipway-Shard"); len(got) != 2 || got[1] != "7.host" ||
		written.Get("Impersonate-User") != "slipway:controllers" || !slices.Equal(written.Values("Impersonate-Group"), []string{"operators"}) {
		t.Errorf("a write has the headers %v", written)
	}
	m.lastRenewal = time.Now().Add(-renewDeadline)
	if err := send(http.MethodDelete); !errors.Is(err, errNotOwned) || len(transport.sent) != 2 {
		t.Errorf("with an expired lease, the write returned %v after %d requests", err, len(transport.sent))
	}
	if _, _, owned := m.Begin(t.Context(), cluster); owned {
		t.Error("with an expired lease, a reconcile began")
	}
	m.onLeaseExpiry()
	select {
	case <-reconcile.Done():
	case <-time.After(time.Minute):
		t.Error("with an expired lease, a reconcile is still running")
	}
	if len(m.owned) != 0 {
		t.Errorf("with an expired lease, the Manager owns %d shards", len(m.owned))
	}
}

// Only a refusal by the policy means that another process owns the shard.
func TestRejectedStaleWriteEndsReconcile(t *testing.T) {
	m := newTestManager(0)
	reconcile, end, _ := m.Begin(t.Context(), demo)
	defer end()
	for _, text := range []string{"no permission", "ValidatingAdmissionPolicy 'other' with binding 'other' denied request: " + staleWriteMessage,
		"ValidatingAdmissionPolicy 'fence' with binding 'fence' denied request: any words"} {
		if !m.StillOwns(reconcile) {
			t.Fatal("the Manager must still own the cluster")
		}
		request, err := http.NewRequestWithContext(reconcile, http.MethodPatch, "https://server/x", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		response, err := Fence(&fakeTransport{forbidden: text}).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		if body, err := io.ReadAll(response.Body); err != nil || string(body) != text {
			t.Errorf("the caller reads %q, %v; want %q", body, err, text)
		}
		_ = response.Body.Close() // everything was read
	}
	if m.StillOwns(reconcile) {
		t.Error("the Manager still owns the cluster after a rejected stale write")
	}
}

// All objects of a cluster have the same shard, even with an edited label.
func TestShardForObject(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := clusterv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	meta := func(owner, kind string) metav1.ObjectMeta {
		meta := metav1.ObjectMeta{Namespace: "default", Name: "object", Labels: map[string]string{clusterv1.ClusterNameLabel: "edited"}}
		if owner != "" {
			meta.OwnerReferences = []metav1.OwnerReference{{Kind: kind, Name: owner, UID: "uid"}}
		}
		return meta
	}
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "machine", UID: "uid"}, Spec: clusterv1.MachineSpec{ClusterName: "demo"}}
	reader := fake.NewClientBuilder().WithScheme(scheme).WithObjects(machine).Build()
	want := ForCluster("default", "demo")
	if want == ForCluster("default", "edited") {
		t.Fatal("the test needs two clusters with different shards")
	}
	for name, object := range map[string]*controlplanev1.KubeadmControlPlane{
		"owned by the Cluster": {ObjectMeta: meta("demo", "Cluster")},
		"owned by a Machine":   {ObjectMeta: meta("machine", "Machine")},
	} {
		if got, known := forObject(t.Context(), reader, object); !known || got != want {
			t.Errorf("%s: shard %d, %t, want %d", name, got, known, want)
		}
	}
	if got, known := forObject(t.Context(), reader, machine); !known || got != want {
		t.Errorf("a Machine: shard %d, %t, want %d", got, known, want)
	}
	if _, known := forObject(t.Context(), reader, &controlplanev1.KubeadmControlPlane{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "alone"}}); known {
		t.Error("an object without a cluster must have no shard")
	}
}

// slowServer has admitted a write, and stores it when the channel is closed, even if the client has left.
type slowServer chan struct{}

func (stored slowServer) RoundTrip(request *http.Request) (*http.Response, error) {
	select {
	case <-stored:
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	case <-request.Context().Done():
		return nil, request.Context().Err()
	}
}

func TestReleaseWaitsForSentWrite(t *testing.T) {
	for _, answers := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			m, stored, shard := newTestManager(0), make(slowServer), []int{ForCluster(demo.Namespace, demo.Name)}
			process, stop := context.WithCancel(t.Context())
			reconcile, end, _ := m.Begin(process, demo)
			go func() {
				defer end()
				_, _ = Fence(stored).RoundTrip(httptest.NewRequestWithContext(reconcile, http.MethodPatch, "/", nil)) // only its end matters
			}()
			synctest.Wait()
			stop()
			if len(m.releaseShards(t.Context(), shard)) > 0 {
				t.Error("the shard is released while the server may still store a write")
			}
			if answers {
				close(stored)
			} else {
				time.Sleep(memberTimeout - renewDeadline)
			}
			if len(m.releaseShards(t.Context(), shard)) == 0 {
				t.Errorf("the shard is not released; the server has answered: %t", answers)
			}
		})
	}
}
