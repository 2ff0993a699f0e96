// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
)

const (
	// etcdPort is the client port of etcd in kubeadm clusters. etcd also listens on the loopback address, which
	// a port-forward to a Pod in the host network reaches.
	etcdPort = 2379
)

func etcdPod(node string) string { return "etcd-" + node }

// etcdClients manages the connections to the etcd members of one workload cluster, one per node. They are
// opened on demand and closed after a failure, with the link, and when idle unless the cluster is settled.
type etcdClients struct {
	cluster engine.Key
	secrets client.Reader
	dialPod podDialer
	timing  timing
	// Each connection to a member of any cluster counts in either openClients or keptClients.
	openClients, keptClients *atomic.Int64
	// settled is the state of the cluster at the last view.
	settled atomic.Bool
	// snapshots counts the snapshots that are being read from this cluster.
	snapshots atomic.Int32

	ctx    context.Context
	cancel context.CancelFunc

	mu     sync.Mutex
	byNode map[string]*etcdNode
	// closeIdleScheduled is true while a timer for closeIdle runs.
	closeIdleScheduled bool
	// tls is nil until the first connection.
	tls *etcdTLS
}

// etcdNode is the connection to one member: open (client), in progress (dialing), or neither.
type etcdNode struct {
	client   *etcdClient
	dialing  *etcdDial
	lastUsed time.Time
	// dialError explains why the last attempt failed; empty if it succeeded.
	dialError string
}

// etcdDial is an attempt to connect, shared by all callers.
type etcdDial struct {
	done   chan struct{}
	client *etcdClient
	err    error
}

// etcdClient talks to one member over one stream that is never replaced.
type etcdClient struct {
	node string
	*clientv3.Client
	// Maintenance replaces the client's own, which opens a connection for each Status.
	clientv3.Maintenance
	// activeCalls counts calls in progress.
	activeCalls atomic.Int32
	// overSPDY is true for a stream that takes most of a megabyte.
	overSPDY bool
	// keptUntil is zero unless the connection counts in keptClients. It is set under the mutex of etcdClients, before the connection leaves byNode.
	keptUntil time.Time
	// closeOnce closes the connection.
	closeOnce func() error
}

// Close may be called several times.
func (c *etcdClient) Close() error { return c.closeOnce() }

func newEtcdClients(cluster engine.Key, owner *Connections, dialPod podDialer) *etcdClients {
	live, end := context.WithCancel(context.Background())
	return &etcdClients{
		cluster: cluster, secrets: owner.options.Secrets, dialPod: dialPod, timing: owner.timing, openClients: &owner.openEtcdClients,
		keptClients: &owner.keptEtcdClients, ctx: live, cancel: end, byNode: map[string]*etcdNode{},
	}
}

// close also cancels attempts in progress.
func (e *etcdClients) close() {
	e.mu.Lock()
	e.cancel()
	nodes := e.byNode
	e.byNode = map[string]*etcdNode{}
	e.mu.Unlock()
	for _, node := range nodes {
		if node.client != nil {
			_ = node.client.Close()
		}
	}
}

// call runs a function with a client for the member on a node, limited to the timeout of a call. If a reused
// connection fails, call immediately retries with a new one, because the cause (such as a restarted API server)
// is often over. The first try on a reused connection is limited to firstTimeout, which leaves time for the
// second.
func (e *etcdClients) call(ctx context.Context, node string, firstTimeout time.Duration, call func(context.Context, *etcdClient) error) error {
	for retry := true; ; retry = false {
		member, reused, err := e.client(ctx, node)
		if errors.As(err, &caError{}) {
			return err
		}
		if err != nil {
			return errors.New(portErrorMessage(err, node, etcdPod(node), etcdPort))
		}
		limit := e.timing.etcdCallTimeout
		if reused && retry {
			limit = firstTimeout
		}
		err = callWithTimeout(ctx, limit, member, call)
		if err == nil || !isConnectionError(err) {
			return err
		}
		e.discard(member)
		if !reused {
			// A member that does not accept our certificate reports this after the handshake, or just closes
			// the connection.
			e.resetTLS()
		}
		if !reused || !retry || ctx.Err() != nil {
			return e.callError(err, node)
		}
	}
}

func callWithTimeout(ctx context.Context, limit time.Duration, member *etcdClient, call func(context.Context, *etcdClient) error) error {
	member.activeCalls.Add(1)
	defer member.activeCalls.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return call(ctx, member)
}

// client returns the connection to the member on a node and opens one if necessary. reused is true if it
// already existed.
func (e *etcdClients) client(ctx context.Context, node string) (member *etcdClient, reused bool, err error) {
	e.mu.Lock()
	if e.ctx.Err() != nil {
		e.mu.Unlock()
		return nil, false, net.ErrClosed
	}
	state := e.byNode[node]
	if state == nil {
		state = &etcdNode{}
		e.byNode[node] = state
	}
	state.lastUsed = time.Now()
	if state.client != nil {
		defer e.mu.Unlock()
		return state.client, true, nil
	}
	dial := state.dialing
	if dial == nil {
		dial = &etcdDial{done: make(chan struct{})}
		state.dialing = dial
		// Independent of ctx, because other callers share the attempt.
		go e.runDial(node, state, dial)
	}
	e.mu.Unlock()
	select {
	case <-dial.done:
		return dial.client, false, dial.err
	case <-ctx.Done():
		return nil, false, ctx.Err()
	}
}

// runDial completes an attempt.
func (e *etcdClients) runDial(node string, state *etcdNode, dial *etcdDial) {
	ctx, cancel := context.WithTimeout(e.ctx, e.timing.etcdDialTimeout)
	defer cancel()
	dial.client, dial.err = e.dial(ctx, node)
	e.mu.Lock()
	state.dialing, state.dialError = nil, ""
	if dial.err != nil {
		state.dialError = portErrorMessage(dial.err, node, etcdPod(node), etcdPort)
	}
	keep := dial.err == nil && e.ctx.Err() == nil && e.byNode[node] == state
	if keep {
		state.client = dial.client
		e.scheduleCloseIdle()
	}
	e.mu.Unlock()
	if !keep && dial.err == nil {
		_ = dial.client.Close()
		dial.err = net.ErrClosed
	}
	close(dial.done)
}

// dial opens the stream, performs the TLS handshake, and creates etcd's client. The handshake is done here to
// get its exact error.
func (e *etcdClients) dial(ctx context.Context, node string) (*etcdClient, error) {
	config, err := e.tlsConfig(ctx)
	if err != nil {
		return nil, err
	}
	stream, err := e.dialPod(ctx, etcdPod(node), etcdPort)
	if err != nil {
		return nil, err
	}
	config = config.Clone()
	// kubeadm adds the Node's name to the certificate, next to localhost and the addresses. No other member's
	// certificate has this name.
	config.ServerName = node
	secured, err := tlsHandshake(ctx, stream, config)
	if err != nil {
		// The CA may have been replaced; read it again next time.
		e.resetTLS()
		return nil, err
	}
	conns := make(chan net.Conn, 1)
	conns <- secured
	e.openClients.Add(1)
	created, err := clientv3.New(clientv3.Config{
		Endpoints: []string{net.JoinHostPort(etcdPod(node), strconv.Itoa(etcdPort))},
		// call retries with a new stream.
		MaxUnaryRetries: 1,
		Logger:          zap.NewNop(),
		DialOptions: []grpc.DialOption{
			grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
				select {
				case conn := <-conns:
					return conn, nil
				default:
					return nil, net.ErrClosed
				}
			}),
			grpc.WithTransportCredentials(establishedTLS{secured}),
			grpc.WithChainUnaryInterceptor(failFast),
			grpc.WithIdleTimeout(0),
			grpc.WithReadBufferSize(0), // TLS has a buffer
		},
	})
	if err != nil {
		e.openClients.Add(-1)
		_ = secured.Close()
		return nil, err
	}
	_, overSPDY := stream.(*spdyConn)
	member := &etcdClient{
		node: node, Client: created, overSPDY: overSPDY,
		Maintenance: clientv3.NewMaintenanceFromMaintenanceClient(clientv3.RetryMaintenanceClient(created, created.ActiveConnection()), created),
	}
	member.closeOnce = sync.OnceValue(func() error {
		e.counterOf(member).Add(-1)
		// The client closes the connection only if it made a call.
		err := created.Close()
		_ = secured.Close()
		return err
	})
	return member, nil
}

// failFast makes calls fail immediately when the connection is broken. etcd's client would wait for another
// connection, and there is none.
func failFast(ctx context.Context, method string, request, answer any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	return invoke(ctx, method, request, answer, connection, append(options, grpc.WaitForReady(false))...)
}

// lastError explains why a node has not answered yet. It repeats the last known error, so that the message
// stays the same in every view.
func (e *etcdClients) lastError(node string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	if state := e.byNode[node]; state != nil && state.dialError != "" {
		return state.dialError
	}
	return e.callError(context.DeadlineExceeded, node).Error()
}

// discard closes a connection; the next call opens a new one.
func (e *etcdClients) discard(member *etcdClient) {
	e.mu.Lock()
	if state := e.byNode[member.node]; state != nil && state.client == member {
		state.client = nil
	}
	e.mu.Unlock()
	_ = member.Close()
}
