// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/test/eventually"
)

func systemPodOn(node, name string, labels map[string]string) *corev1.Pod {
	return &corev1.Pod{
		// Mirror Pods need no ServiceAccount.
		ObjectMeta: metav1.ObjectMeta{
			Namespace: metav1.NamespaceSystem, Name: name, Labels: labels, Annotations: map[string]string{corev1.MirrorPodAnnotationKey: "a"},
		},
		Spec: corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{Name: "a", Image: "a"}}},
	}
}

func connectToReal(t *testing.T, dial podDialer) *Connections {
	server, store := realServer.Get(t), &secretStore{}
	store.set("demo-kubeconfig", server.Kubeconfig(t, server.Address()))
	c, events := startConnections(t, store, defaultTiming)
	c.newPodDialer = func(*rest.Config) (podDialer, error) { return dial, nil }
	awaitEvent(t, events, "connected", isConnected(c))
	return c
}

func TestAddonsAreFollowed(t *testing.T) {
	t.Parallel()
	server, ctx := realServer.Get(t), t.Context()
	var answer atomic.Value
	answer.Store("no route")
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, answer.Load().(string), http.StatusServiceUnavailable)
	}))
	defer agent.Close()
	c := connectToReal(t, func(context.Context, string, int) (net.Conn, error) {
		return net.Dial("tcp", agent.Listener.Addr().String())
	})
	direct, events := directClient(t, server), c.Subscribe(ctx)
	await := func(goal string, holds func(addons.Addon) bool) {
		t.Helper()
		awaitEvent(t, events, goal, func() bool { found := c.Addons(demo).Addons; return len(found) == 1 && holds(found[0]) })
	}
	awaitEvent(t, events, "the first read", func() bool { return c.Addons(demo).Read })

	pod := systemPodOn("far", addons.Network, map[string]string{"app": "network"})
	set := &appsv1.DaemonSet{ObjectMeta: pod.ObjectMeta, Spec: appsv1.DaemonSetSpec{
		Selector: &metav1.LabelSelector{MatchLabels: pod.Labels}, Template: corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec},
	}}
	set = set.DeepCopy()
	createUntilCleanup(t, direct, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "far"}})
	createUntilCleanup(t, direct, pod)
	createUntilCleanup(t, direct, &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: "sandbox"}, Type: corev1.EventTypeWarning, Message: "no sandbox",
		InvolvedObject: corev1.ObjectReference{Namespace: pod.Namespace, UID: pod.UID},
	})
	createUntilCleanup(t, direct, set)
	await("the cause in an event", func(a addons.Addon) bool { return a.Trouble.Cause == "no sandbox" && a.Trouble.Node == "far" })

	pod.Status.Phase = corev1.PodRunning
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "a", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}
	eventually.NoError(t, "the Pod runs", func() error { return direct.Status().Update(ctx, pod) })
	await("the answer of the probe", func(a addons.Addon) bool { return a.Trouble.Cause == addons.ProbeFails+": no route" })
	answer.Store("DNS fails: silence")
	await("the report", func(a addons.Addon) bool {
		return a.Trouble.Cause == answer.Load() && a.Trouble.Fault == foreign.DNSFails
	})
	agent.Close()
	await("the end of a dead agent's report", func(a addons.Addon) bool { return a.Trouble.Cause == addons.ProbeFails })

	set.Status.ObservedGeneration = set.Generation
	eventually.NoError(t, "the DaemonSet is complete", func() error { return direct.Status().Update(ctx, set) })
	await("readiness", addons.Addon.Complete)
	eventually.NoError(t, "delete the DaemonSet", func() error { return direct.Delete(ctx, set) })
	awaitEvent(t, events, "the deletion", func() bool { view := c.Addons(demo); return view.Read && len(view.Addons) == 0 })

	slice := &discoveryv1.EndpointSlice{AddressType: discoveryv1.AddressTypeIPv4, Endpoints: []discoveryv1.Endpoint{{Addresses: []string{"192.0.2.1"}}}}
	slice.Namespace, slice.Name, slice.Labels = pod.Namespace, "dns", map[string]string{discoveryv1.LabelServiceName: addons.DNSService}
	createUntilCleanup(t, direct, slice)
	awaitEvent(t, events, "DNS", func() bool { return c.Addons(demo).DNSServed })
	eventually.NoError(t, "delete the endpoints", func() error { return direct.Delete(ctx, slice) })
	awaitEvent(t, events, "the missing Service", func() bool { return c.Addons(demo).DNSAbsence == addons.Deleted })
}

func TestMetricsOfEachServer(t *testing.T) {
	t.Parallel()
	server := realServer.Get(t)
	for _, node := range []string{"down", "gone", "up"} {
		if node != "gone" {
			createUntilCleanup(t, directClient(t, server), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node}})
		}
		createUntilCleanup(t, directClient(t, server), systemPodOn(node, node, map[string]string{"component": "kube-apiserver", "tier": "control-plane"}))
	}
	c := connectToReal(t, func(_ context.Context, pod string, _ int) (net.Conn, error) {
		if pod == "down" {
			return nil, errors.New("refused")
		}
		return net.Dial("tcp", server.Address())
	})
	got, err := c.APIServerMetrics(t.Context(), demo, "process_start_time_seconds")
	if err != nil || len(got) != 2 || got[0].Err == nil || got[1].Node != "up" || len(got[1].Samples) != 1 {
		t.Errorf("got %+v, %v", got, err)
	}
}
