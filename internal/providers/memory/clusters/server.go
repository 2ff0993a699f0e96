// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"k8s.io/apimachinery/pkg/types"
)

// Server serves the APIs of the clusters in memory. It is safe for concurrent use.
type Server struct {
	mu       sync.Mutex
	clusters map[types.NamespacedName]*cluster
	// occupied are addresses at which another program listens.
	occupied map[netip.Addr]bool
	// subscribers receive the key of each cluster that is opened.
	subscribers map[chan types.NamespacedName]bool
	// stoppedEarly are machines that were stopped before their cluster was opened. The caller of
	// OpenCluster may not know that yet.
	stoppedEarly map[types.UID]bool
	apiServer    *http.Server
	etcdServer   *grpc.Server
	// etcdConns accepts connections to etcd members, apiConns forwarded connections to API servers.
	etcdConns, apiConns *connListener
	key                 *ecdsa.PrivateKey
}

// Cluster describes a cluster to open.
type Cluster struct {
	Key types.NamespacedName
	// Owner is the name of the DevCluster, and UID its first UID.
	Owner string
	UID   types.UID
	// Address is a loopback address. The API answers there at Port.
	Address                         netip.Addr
	Port                            int32
	PodCIDR, ServiceCIDR, DNSDomain string
}

// Endpoint is the address of a cluster's API.
type Endpoint struct {
	Open    bool
	UID     types.UID
	Address netip.Addr
	Port    int32
}

// NewServer returns a server without clusters. It needs hardly any resources until one is opened.
func NewServer() (*Server, error) {
	// All server certificates share this key, which never leaves the process.
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create the key of the clusters in memory: %w", err)
	}
	f := &Server{
		clusters: map[types.NamespacedName]*cluster{}, occupied: map[netip.Addr]bool{}, subscribers: map[chan types.NamespacedName]bool{}, stoppedEarly: map[types.UID]bool{}, key: key,
		etcdConns: newConnListener(), apiConns: newConnListener(), etcdServer: newEtcdServer(),
	}
	f.apiServer = &http.Server{
		Handler:           http.HandlerFunc(f.serve),
		ConnContext:       connContext,
		ReadHeaderTimeout: 10 * time.Second,
		// Failed handshakes are the clients' problem.
		ErrorLog: log.New(io.Discard, "", 0),
	}
	go func() { _ = f.etcdServer.Serve(f.etcdConns) }()
	go func() { _ = f.apiServer.Serve(f.apiConns) }()
	return f, nil
}

// Close closes all clusters.
func (s *Server) Close() {
	s.etcdServer.Stop()
	_ = s.apiServer.Close()
	_ = s.etcdConns.Close()
	_ = s.apiConns.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.clusters {
		_ = c.listener.Close()
	}
	s.clusters = map[types.NamespacedName]*cluster{}
}

// ProposeAddress returns an unused loopback address for a new cluster, always the same one unless it
// becomes occupied.
func (s *Server) ProposeAddress(uid types.UID) netip.Addr {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := maps.Clone(s.occupied)
	for _, c := range s.clusters {
		taken[c.Address] = true
	}
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(uid))
	for place := sum.Sum32(); ; place++ {
		// 127.64.0.0/10 avoids the addresses that other programs usually choose.
		address := netip.AddrFrom4([4]byte{127, 64 | byte(place>>16)&63, byte(place >> 8), 1 + byte(place)%254})
		if !taken[address] {
			return address
		}
	}
}

// Endpoint returns the address of a cluster's API; the zero value if the cluster is not open.
func (s *Server) Endpoint(key types.NamespacedName) Endpoint {
	c := s.cluster(key)
	if c == nil {
		return Endpoint{}
	}
	return Endpoint{Open: true, UID: c.UID, Address: c.Address, Port: c.Port}
}

func (s *Server) cluster(key types.NamespacedName) *cluster {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.clusters[key]
}

// ErrAddressInUse means that another program listens at the address of a cluster.
var ErrAddressInUse = errors.New("stop the program that listens there, or create a new Cluster with another spec.clusterNetwork.apiServerPort")

// OpenCluster starts to serve a cluster with its earlier machines. It does nothing if the cluster is
// already open for the same DevCluster, and replaces the cluster of an earlier one.
func (s *Server) OpenCluster(ctx context.Context, wanted Cluster, machines []RestoredMachine, now time.Time) error {
	if existing := s.cluster(wanted.Key); existing != nil {
		if existing.Cluster == wanted {
			return nil
		}
		s.CloseCluster(wanted.Key, existing.UID)
	}
	c := &cluster{Cluster: wanted, server: s, objects: newObjectStore(), hosts: map[string]*host{}}
	// Clients may resume watches of an earlier instance of the cluster. With higher resource versions they list again.
	c.objects.resourceVersion = uint64(max(now.UnixMicro(), 0))
	c.objects.compactedVersion = c.objects.resourceVersion
	if err := c.restore(machines, now); err != nil {
		return fmt.Errorf("restore cluster %s: %w", wanted.Key, err)
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", netip.AddrPortFrom(wanted.Address, uint16(wanted.Port)).String())
	if err != nil {
		s.mu.Lock()
		s.occupied[wanted.Address] = true
		s.mu.Unlock()
		return fmt.Errorf("listen at the endpoint of cluster %s: %w: %w", wanted.Key, err, ErrAddressInUse)
	}
	c.listener = listener
	s.mu.Lock()
	if s.clusters[wanted.Key] != nil {
		s.mu.Unlock()
		_ = listener.Close()
		return fmt.Errorf("open cluster %s: another call is opening it", wanted.Key)
	}
	s.clusters[wanted.Key] = c
	off := slices.DeleteFunc(slices.Clone(machines), func(machine RestoredMachine) bool { return !s.stoppedEarly[machine.UID] })
	for _, machine := range off {
		delete(s.stoppedEarly, machine.UID)
	}
	waiting := make([]chan types.NamespacedName, 0, len(s.subscribers))
	for subscriber := range s.subscribers {
		waiting = append(waiting, subscriber)
	}
	s.mu.Unlock()
	go func() { _ = s.apiServer.Serve(&endpointListener{Listener: listener, cluster: c}) }()
	for _, subscriber := range waiting {
		select {
		case subscriber <- wanted.Key:
		case <-ctx.Done():
		}
	}
	for _, machine := range off {
		if err := s.StopMachine(wanted.Key, machine.Name, machine.UID, now); err != nil {
			return fmt.Errorf("stop machine %s of cluster %s: %w", machine.Name, wanted.Key, err)
		}
	}
	return nil
}

// WatchOpened calls a function for every cluster that is opened, until the context ends.
func (s *Server) WatchOpened(ctx context.Context, tell func(types.NamespacedName)) {
	subscriber := make(chan types.NamespacedName, 64)
	s.mu.Lock()
	s.subscribers[subscriber] = true
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		delete(s.subscribers, subscriber)
		s.mu.Unlock()
	}()
	for {
		select {
		case <-ctx.Done():
			return
		case key := <-subscriber:
			tell(key)
		}
	}
}

// CloseCluster closes a cluster and drops its state, unless it belongs to another DevCluster.
func (s *Server) CloseCluster(key types.NamespacedName, uid types.UID) {
	s.mu.Lock()
	c := s.clusters[key]
	if c == nil || c.UID != uid {
		s.mu.Unlock()
		return
	}
	delete(s.clusters, key)
	s.mu.Unlock()
	c.shutDown()
}

// CloseOthers closes the clusters for which ours returns false. Another process then restores them from
// the objects in the management cluster.
func (s *Server) CloseOthers(ours func(types.NamespacedName) bool) {
	s.closeWhere(func(c Cluster) bool { return !ours(c.Key) })
}

// CloseOwnedBy closes the cluster of a DevCluster, if it is open.
func (s *Server) CloseOwnedBy(owner types.NamespacedName) {
	s.closeWhere(func(c Cluster) bool { return c.Key.Namespace == owner.Namespace && c.Owner == owner.Name })
}

func (s *Server) closeWhere(matches func(Cluster) bool) {
	s.mu.Lock()
	open := slices.Collect(maps.Values(s.clusters))
	s.mu.Unlock()
	for _, c := range open {
		if matches(c.Cluster) {
			s.CloseCluster(c.Key, c.UID)
		}
	}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	caller, ok := r.Context().Value(callerKey{}).(*caller)
	if !ok {
		http.Error(w, "the connection has no cluster", http.StatusInternalServerError)
		return
	}
	caller.cluster.serve(w, r)
}

// connListener is a listener for connections that were accepted elsewhere.
type connListener struct {
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func newConnListener() *connListener {
	return &connListener{conns: make(chan net.Conn), done: make(chan struct{})}
}

func (h *connListener) deliver(conn net.Conn) {
	select {
	case h.conns <- conn:
	case <-h.done:
		_ = conn.Close()
	}
}

func (h *connListener) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.done:
		return nil, net.ErrClosed
	}
}

func (h *connListener) Close() error {
	h.once.Do(func() { close(h.done) })
	return nil
}

func (h *connListener) Addr() net.Addr { return memberAddress{} }

// endpointListener accepts connections at a cluster's endpoint. While no API server runs it closes
// them, as a load balancer without backends does.
type endpointListener struct {
	net.Listener
	cluster *cluster
}

func (d *endpointListener) Accept() (net.Conn, error) {
	for {
		conn, err := d.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if d.cluster.acceptsConnections() {
			over := &apiConn{Conn: conn, cluster: d.cluster}
			if d.cluster.trackConn(over) {
				return tls.Server(over, d.cluster.server.tlsConfig()), nil
			}
		}
		_ = conn.Close()
	}
}

// apiConn is a connection to a cluster's API. If certificate is nil, the server uses the certificate of
// the endpoint.
type apiConn struct {
	net.Conn
	cluster     *cluster
	certificate *tls.Certificate
}

// Close also stops tracking the connection.
func (c *apiConn) Close() error {
	c.cluster.untrackConn(c)
	return c.Conn.Close()
}

// trackConn returns false if the cluster is closed.
func (c *cluster) trackConn(conn *apiConn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.conns = append(c.conns, conn)
	return true
}

func (c *cluster) untrackConn(conn *apiConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := slices.Index(c.conns, conn); at >= 0 {
		c.conns = slices.Delete(c.conns, at, at+1)
	}
}

// shutDown closes the endpoint and all connections.
func (c *cluster) shutDown() {
	_ = c.listener.Close()
	c.mu.Lock()
	c.closed = true
	conns := slices.Clone(c.conns)
	c.mu.Unlock()
	for _, conn := range conns {
		_ = conn.Close()
	}
}
