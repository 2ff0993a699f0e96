// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"context"
	"crypto/tls"
	"errors"
	"hash/fnv"
	"net"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
)

// etcdVersion is the version that members report, similar to the one that kubeadm installs.
const etcdVersion = "3.6.5"

// etcdServer serves the members of all clusters. The connection determines the member.
type etcdServer struct {
	etcdserverpb.UnimplementedClusterServer
	etcdserverpb.UnimplementedMaintenanceServer
}

// memberAddress identifies the member that a connection leads to. gRPC passes it on as the remote
// address.
type memberAddress struct {
	cluster *cluster
	node    string
}

func (memberAddress) Network() string  { return "memory" }
func (a memberAddress) String() string { return a.node + ":2379" }

// newEtcdServer returns a server for connections whose remote address is a memberAddress.
func newEtcdServer() *grpc.Server {
	server := grpc.NewServer(grpc.Creds(tlsCredentials{}), grpc.WriteBufferSize(0), grpc.ReadBufferSize(0))
	etcdserverpb.RegisterClusterServer(server, etcdServer{})
	etcdserverpb.RegisterMaintenanceServer(server, etcdServer{})
	return server
}

// tlsCredentials are for connections whose TLS handshake is already done.
type tlsCredentials struct{}

func (tlsCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	over, ok := conn.(*memberConn)
	if !ok {
		return nil, nil, errors.New("the connection has no etcd member")
	}
	return conn, credentials.TLSInfo{
		State:          over.Conn.(*tls.Conn).ConnectionState(),
		CommonAuthInfo: credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity},
	}, nil
}

func (tlsCredentials) ClientHandshake(context.Context, string, net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errors.New("these credentials are for servers")
}
func (tlsCredentials) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "tls"}
}
func (tlsCredentials) Clone() credentials.TransportCredentials { return tlsCredentials{} }
func (tlsCredentials) OverrideServerName(string) error         { return nil }

// memberConn is a TLS connection to a member.
type memberConn struct {
	net.Conn
	to memberAddress
}

func (c *memberConn) RemoteAddr() net.Addr { return c.to }

// lockMember returns the member that a request is for, and locks its cluster until done is called. A
// linearizable request needs a leader.
func lockMember(ctx context.Context, linearizable bool) (c *cluster, self etcdmodel.Member, done func(), err error) {
	from, ok := peer.FromContext(ctx)
	to, known := memberAddress{}, false
	if ok {
		to, known = from.Addr.(memberAddress)
	}
	if !known {
		return nil, etcdmodel.Member{}, nil, errors.New("the connection has no etcd member")
	}
	to.cluster.mu.Lock()
	self, _ = to.cluster.members.FindByName(to.node)
	switch {
	case !self.Running:
		err = rpctypes.ErrGRPCStopped
	case linearizable && to.cluster.members.Leader == 0:
		err = rpctypes.ErrGRPCNoLeader
	case linearizable && self.Learner:
		err = rpctypes.ErrGRPCNotSupportedForLearner
	}
	if err != nil {
		to.cluster.mu.Unlock()
		return nil, etcdmodel.Member{}, nil, err
	}
	return to.cluster, self, to.cluster.mu.Unlock, nil
}

func clusterID(uid types.UID) uint64 {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(uid))
	return hash.Sum64()
}

func (c *cluster) responseHeader(self etcdmodel.Member) *etcdserverpb.ResponseHeader {
	return &etcdserverpb.ResponseHeader{ClusterId: clusterID(c.UID), MemberId: self.ID, Revision: int64(c.members.Index), RaftTerm: c.members.Term}
}

func (c *cluster) memberList() []*etcdserverpb.Member {
	var list []*etcdserverpb.Member
	for _, one := range c.members.Members {
		member := &etcdserverpb.Member{ID: one.ID, Name: one.Name, PeerURLs: []string{one.PeerURL}, IsLearner: one.Learner}
		if one.Name != "" {
			member.ClientURLs = []string{"https://" + one.Name + ":2379"}
		}
		list = append(list, member)
	}
	return list
}

// Status returns the state of a member. It needs no leader.
func (etcdServer) Status(ctx context.Context, _ *etcdserverpb.StatusRequest) (*etcdserverpb.StatusResponse, error) {
	c, self, done, err := lockMember(ctx, false)
	if err != nil {
		return nil, err
	}
	defer done()
	answer := &etcdserverpb.StatusResponse{
		Header: c.responseHeader(self), Version: etcdVersion, DbSize: 1 << 20, Leader: c.members.Leader, IsLearner: self.Learner,
		RaftIndex: c.members.Index, RaftTerm: c.members.Term, RaftAppliedIndex: c.members.Index, DbSizeInUse: 1 << 20,
	}
	if c.members.Leader == 0 {
		answer.Errors = []string{rpctypes.ErrNoLeader.Error()}
	}
	return answer, nil
}

// Alarm reports no alarms.
func (etcdServer) Alarm(ctx context.Context, _ *etcdserverpb.AlarmRequest) (*etcdserverpb.AlarmResponse, error) {
	c, self, done, err := lockMember(ctx, true)
	if err != nil {
		return nil, err
	}
	defer done()
	return &etcdserverpb.AlarmResponse{Header: c.responseHeader(self)}, nil
}

// MoveLeader transfers the leadership.
func (etcdServer) MoveLeader(ctx context.Context, request *etcdserverpb.MoveLeaderRequest) (*etcdserverpb.MoveLeaderResponse, error) {
	c, self, done, err := lockMember(ctx, true)
	if err != nil {
		return nil, err
	}
	defer done()
	if self.ID != c.members.Leader {
		return nil, rpctypes.ErrGRPCNotLeader
	}
	if err := c.members.MoveLeader(request.TargetID); err != nil {
		return nil, err
	}
	return &etcdserverpb.MoveLeaderResponse{Header: c.responseHeader(self)}, nil
}

// MemberList returns the members.
func (etcdServer) MemberList(ctx context.Context, request *etcdserverpb.MemberListRequest) (*etcdserverpb.MemberListResponse, error) {
	c, self, done, err := lockMember(ctx, request.Linearizable)
	if err != nil {
		return nil, err
	}
	defer done()
	return &etcdserverpb.MemberListResponse{Header: c.responseHeader(self), Members: c.memberList()}, nil
}

// MemberAdd adds a member that has not started yet.
func (etcdServer) MemberAdd(ctx context.Context, request *etcdserverpb.MemberAddRequest) (*etcdserverpb.MemberAddResponse, error) {
	c, self, done, err := lockMember(ctx, true)
	if err != nil {
		return nil, err
	}
	defer done()
	if len(request.PeerURLs) == 0 {
		return nil, rpctypes.ErrGRPCMemberBadURLs
	}
	id, err := c.members.Add(request.PeerURLs[0], request.IsLearner, time.Now())
	if err != nil {
		return nil, err
	}
	list := c.memberList()
	answer := &etcdserverpb.MemberAddResponse{Header: c.responseHeader(self), Members: list}
	for _, one := range list {
		if one.ID == id {
			answer.Member = one
		}
	}
	return answer, nil
}

// MemberPromote makes a learner a voting member.
func (etcdServer) MemberPromote(ctx context.Context, request *etcdserverpb.MemberPromoteRequest) (*etcdserverpb.MemberPromoteResponse, error) {
	c, self, done, err := lockMember(ctx, true)
	if err != nil {
		return nil, err
	}
	defer done()
	if err := c.members.Promote(request.ID); err != nil {
		return nil, err
	}
	return &etcdserverpb.MemberPromoteResponse{Header: c.responseHeader(self), Members: c.memberList()}, nil
}

// MemberRemove removes a member, which also stops it.
func (etcdServer) MemberRemove(ctx context.Context, request *etcdserverpb.MemberRemoveRequest) (*etcdserverpb.MemberRemoveResponse, error) {
	c, self, done, err := lockMember(ctx, true)
	if err != nil {
		return nil, err
	}
	defer done()
	if err := c.members.Remove(request.ID, time.Now()); err != nil {
		return nil, err
	}
	return &etcdserverpb.MemberRemoveResponse{Header: c.responseHeader(self), Members: c.memberList()}, nil
}
