// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
)

// workloadConnections connects controllers to the simulated workload clusters.
type workloadConnections struct{ simulator *Simulator }

var _ engine.Workloads = workloadConnections{}

func (s workloadConnections) connected(key engine.Key) (*workloadCluster, error) {
	s.simulator.recordRead(s.simulator.Store, apistore.Query{Kind: connectionKind, Name: key})
	c := s.simulator.clusters[key]
	if c == nil || !c.initialized {
		return nil, fmt.Errorf("%w: no API server answers yet", engine.ErrNotConnected)
	}
	if s.simulator.endpointMoved(c) {
		return nil, fmt.Errorf("%w: no API server answers at the Cluster's current endpoint", engine.ErrNotConnected)
	}
	return c, nil
}

func (s workloadConnections) Reader(ctx context.Context, key engine.Key) (client.Reader, error) {
	return s.Writer(ctx, key)
}

func (s workloadConnections) Writer(_ context.Context, key engine.Key) (client.Client, error) {
	c, err := s.connected(key)
	if err != nil {
		return nil, err
	}
	return workloadClient{trackingClient{c.store, s.simulator}, c}, nil
}

func (s workloadConnections) Probe(key engine.Key) engine.Probe {
	if _, err := s.connected(key); err != nil {
		c := s.simulator.clusters[key]
		return engine.Probe{Since: s.simulator.options.Start, Err: err.Error(), EndpointChanged: c != nil && c.initialized}
	}
	return engine.Probe{Connected: true, LastSuccess: s.simulator.now, Since: s.simulator.options.Start, ReachableSince: s.simulator.options.Start}
}

// Subscribe sends no events. The simulator finds out itself which reconciles are affected by a change.
func (s workloadConnections) Subscribe(ctx context.Context) <-chan engine.WorkloadEvent {
	events := make(chan engine.WorkloadEvent)
	context.AfterFunc(ctx, func() { close(events) })
	return events
}

func (s workloadConnections) Etcd(_ context.Context, key engine.Key, nodes []string) (etcd.View, error) {
	c, err := s.connected(key)
	if err != nil {
		return etcd.View{}, err
	}
	s.simulator.recordRead(s.simulator.Store, apistore.Query{Kind: etcdMembersKind, Name: key})
	s.simulator.recordRead(c.store, apistore.Query{Kind: nodeKind.GroupKind()})
	return c.members.view(nodes), nil
}

// certificateValidity is kubeadm's default.
const certificateValidity = 365 * 24 * time.Hour

// CertificateExpiry assumes that the certificate is as old as the Node, or as its last renewal.
func (s workloadConnections) CertificateExpiry(_ context.Context, key engine.Key, node string) (time.Time, error) {
	c, err := s.connected(key)
	if err != nil {
		return time.Time{}, err
	}
	s.simulator.recordRead(c.store, apistore.Query{Kind: nodeKind.GroupKind(), Name: types.NamespacedName{Name: node}})
	existing := c.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: node})
	if existing == nil {
		return time.Time{}, fmt.Errorf("Node %s does not exist", node)
	}
	id, _, _ := unstructured.NestedString(existing.Object, "spec", "providerID")
	if h := c.hosts[id]; h != nil && !h.renewed.IsZero() {
		return h.renewed.Add(certificateValidity), nil
	}
	return existing.GetCreationTimestamp().Add(certificateValidity), nil
}

// toJSONValue converts a value into the form in stored objects.
func toJSONValue(value any) any {
	raw, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("encode %T: %v", value, err)) // API types can always be encoded
	}
	var out any
	if err := utiljson.Unmarshal(raw, &out); err != nil {
		panic(fmt.Sprintf("decode %T: %v", value, err))
	}
	return out
}

// statusOf returns the status of an object that is created together with its status.
func statusOf(object client.Object) any {
	switch object := object.(type) {
	case *corev1.Node:
		return toJSONValue(object.Status)
	case *corev1.Pod:
		return toJSONValue(object.Status)
	default:
		return nil
	}
}

func kindOf(store *apistore.Store, object runtime.Object) schema.GroupVersionKind {
	kind, err := store.GroupVersionKindFor(object)
	if err != nil {
		panic(err) // the scheme must contain the built-in kinds
	}
	return kind
}
