// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/model/etcd"
)

// ErrNotConnected reports that a workload cluster is currently unreachable.
var ErrNotConnected = errors.New("workload cluster is not connected")

// Workloads connects to workload clusters. Package workload implements it.
type Workloads interface {
	// Reader reads from a workload cluster: Nodes from a cache, everything else from its API server.
	// Without a connection the error wraps ErrNotConnected. The connection is then established in the
	// background, and Subscribe reports it.
	Reader(ctx context.Context, cluster Key) (client.Reader, error)
	// Writer writes to a workload cluster. It returns the same errors as Reader.
	Writer(ctx context.Context, cluster Key) (client.Client, error)
	// Probe returns the state of the connection.
	Probe(cluster Key) Probe
	// Subscribe streams events until the context ends.
	Subscribe(ctx context.Context) <-chan WorkloadEvent
	// Etcd queries the etcd members that run as static Pods on the given Nodes, all at once and each for
	// a few seconds at most. The view has an error for each member that does not answer. Etcd fails when
	// no member returns the member list, and with the errors of Reader.
	Etcd(ctx context.Context, cluster Key, nodes []string) (etcd.View, error)
	// CertificateExpiry returns the expiry of the serving certificate of the API server on a Node.
	CertificateExpiry(ctx context.Context, cluster Key, node string) (time.Time, error)
}

// Inspector is the part of Workloads that simulated clusters lack, because nothing runs in them.
type Inspector interface {
	// Addons returns the last known state at once. The first call on a connection starts the watches, and Subscribe reports changes.
	Addons(cluster Key) addons.View
	// APIServerMetrics reads the named metrics from each API server that runs as a static Pod. If none answers, it also asks the endpoint.
	APIServerMetrics(ctx context.Context, cluster Key, names ...string) ([]ServerMetrics, error)
}

// AdmissionProber is another part of Workloads that simulated clusters lack.
type AdmissionProber interface {
	// FailingWebhook returns the last result of a Pod's dry run at once. These are repeated until a call with suspected false, and
	// Subscribe reports changes.
	FailingWebhook(cluster Key, suspected bool) (_ podadmission.Webhook, known bool)
}

// DocumentReader is another part of Workloads that simulated clusters lack.
type DocumentReader interface {
	// Document returns the API server's answer for a path; nil after any failure.
	Document(ctx context.Context, cluster Key, path string) []byte
}

// ServerMetrics is the answer of one API server.
type ServerMetrics struct {
	// Node is empty for the server behind the endpoint.
	Node string
	// Samples are lines in the text format of Prometheus.
	Samples []string
	Err     error
}

// Probe is the state of the connection to a workload cluster.
type Probe struct {
	// Connected is true when the last probe succeeded.
	Connected bool
	// LastSuccess is the time of the last successful probe; zero when there was none.
	LastSuccess time.Time
	// ReachableSince is the beginning of the current or last uninterrupted series of successful probes,
	// which ends at LastSuccess. PreviousSuccess is the end of the series before it. Between the two
	// times this process has not seen the cluster. Both are zero without such a series.
	ReachableSince, PreviousSuccess time.Time
	// EndpointChanged is true when the endpoint has changed since LastSuccess and the cluster has not
	// answered at the new one.
	EndpointChanged bool
	// Since is the time at which this process began to maintain the connection.
	Since time.Time
	// Err is the error of the last probe.
	Err string
}

// WorkloadEvent reports the change of a Node in a workload cluster or, when Node is nil, of the
// connection.
type WorkloadEvent struct {
	Cluster Key
	Node    *corev1.Node
	// Addons is true if only the add-ons have changed.
	Addons bool
}
