// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	protocol "k8s.io/apimachinery/pkg/util/portforward"
	"k8s.io/client-go/rest"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

const (
	// pingPeriod keeps idle connections alive in load balancers.
	pingPeriod = 10 * time.Second
	// errorStreamTimeout is how long to wait for the kubelet's reason after the data stream has ended.
	errorStreamTimeout = time.Second
)

// spdySession is an upgraded connection with its TCP connection. Closing the SPDY connection alone writes to
// the network and may hang.
type spdySession struct {
	httpstream.Connection
	conn io.Closer
}

func (s spdySession) close() {
	_ = s.conn.Close()
	_ = s.Connection.Close()
}

// dialSPDY supports proxies that do not support WebSockets.
func (f *portForwarder) dialSPDY(ctx context.Context, target *url.URL, address podAddress) (net.Conn, error) {
	s, err := f.newSPDYSession(ctx, target)
	if err != nil {
		return nil, err
	}
	type outcome struct {
		conn net.Conn
		err  error
	}
	opened := make(chan outcome, 1)
	go func() {
		conn, err := openStreams(s, address)
		opened <- outcome{conn, err}
	}()
	select {
	case o := <-opened:
		if o.err != nil {
			s.close()
			return nil, o.err
		}
		return o.conn, nil
	case <-ctx.Done():
		// CreateStream returns after its own timeout of 30 s.
		s.close()
		return nil, ctx.Err()
	}
}

// newSPDYSession upgrades a connection. The library's round tripper ignores the context while it waits for the
// response.
func (f *portForwarder) newSPDYSession(ctx context.Context, target *url.URL) (spdySession, error) {
	tlsConfig, err := rest.TLSConfigFor(f.config)
	if err != nil {
		return spdySession{}, fmt.Errorf("make client: %w", err)
	}
	upgrade, err := spdy.NewRoundTripperWithConfig(spdy.RoundTripperConfig{TLS: tlsConfig, Proxier: f.config.Proxy})
	if err != nil {
		return spdySession{}, fmt.Errorf("make client: %w", err)
	}
	var below net.Conn
	transport, err := rest.HTTPWrappersForConfig(f.config, roundTripperFunc(func(request *http.Request) (*http.Response, error) {
		request = request.Clone(request.Context())
		request.Header.Set(httpstream.HeaderConnection, httpstream.HeaderUpgrade)
		request.Header.Set(httpstream.HeaderUpgrade, "SPDY/3.1")
		request.Header.Set(httpstream.HeaderProtocolVersion, protocol.PortForwardV1Name)
		var err error
		if below, err = upgrade.Dial(request); err != nil {
			return nil, err
		}
		if deadline, ok := request.Context().Deadline(); ok {
			_ = below.SetDeadline(deadline)
		}
		return http.ReadResponse(bufio.NewReader(below), request)
	}))
	if err != nil {
		return spdySession{}, fmt.Errorf("make client: %w", err)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), nil)
	if err != nil {
		return spdySession{}, err
	}
	response, err := transport.RoundTrip(request)
	if err == nil && response.StatusCode != http.StatusSwitchingProtocols {
		err = upgradeError(response)
	}
	if err == nil {
		err = below.SetDeadline(time.Time{})
	}
	if err != nil {
		if below != nil {
			_ = below.Close()
		}
		return spdySession{}, err
	}
	connection, err := spdy.NewClientConnectionWithPings(below, pingPeriod)
	if err != nil {
		return spdySession{}, err
	}
	return spdySession{connection, below}, nil
}

type roundTripperFunc func(*http.Request) (*http.Response, error)

func (f roundTripperFunc) RoundTrip(request *http.Request) (*http.Response, error) { return f(request) }

// upgradeError returns the error in a response that is not an upgrade.
func upgradeError(response *http.Response) error {
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<16))
	if err != nil {
		return err
	}
	status := &apierrors.StatusError{}
	if json.Unmarshal(text, &status.ErrStatus) == nil && status.ErrStatus.Status == metav1.StatusFailure {
		return upgradeRefusedError{status}
	}
	return upgradeRefusedError{plainRefusalError{response.StatusCode, fmt.Errorf("%s: %s", response.Status, strings.TrimSpace(string(text)))}}
}

// openStreams opens the two streams of a connection: one for the data and one for errors from the kubelet.
func openStreams(s spdySession, address podAddress) (net.Conn, error) {
	open := func(kind string) (httpstream.Stream, error) {
		headers := http.Header{}
		headers.Set(corev1.PortHeader, strconv.Itoa(address.port))
		headers.Set(corev1.PortForwardRequestIDHeader, "0")
		headers.Set(corev1.StreamType, kind)
		return s.CreateStream(headers)
	}
	// Open the error stream first: an error that arrives before its stream is open would be lost.
	reasons, err := open(corev1.StreamTypeError)
	if err != nil {
		return nil, err
	}
	_ = reasons.Close() // nothing is written to it
	conn := &spdyConn{session: s, address: address, nodeErrRead: make(chan struct{})}
	go func() {
		defer close(conn.nodeErrRead)
		text, err := io.ReadAll(io.LimitReader(reasons, 1<<12))
		if err == nil && len(text) > 0 {
			conn.nodeErr = forwardError(strings.TrimSpace(string(text)))
		}
	}()
	if conn.Stream, err = open(corev1.StreamTypeData); err != nil {
		return nil, conn.errorFor(err)
	}
	return conn, nil
}

// spdyConn is a connection to the port of a Pod over SPDY. It has no deadlines; users close it after a timeout.
type spdyConn struct {
	httpstream.Stream
	session     spdySession
	address     podAddress
	nodeErr     error
	nodeErrRead chan struct{} // closed when nodeErr is final
}

func (c *spdyConn) Read(into []byte) (int, error) {
	n, err := c.Stream.Read(into)
	if err == nil || n > 0 {
		return n, nil
	}
	return 0, c.errorFor(err)
}

// errorFor returns the kubelet's reason for the end of the data, if it arrives in time, or else end.
func (c *spdyConn) errorFor(end error) error {
	timer := time.NewTimer(errorStreamTimeout)
	defer timer.Stop()
	select {
	case <-c.nodeErrRead:
		if c.nodeErr != nil {
			return c.nodeErr
		}
	case <-timer.C:
	}
	return end
}

func (c *spdyConn) Close() error {
	c.session.close()
	return nil
}

func (c *spdyConn) LocalAddr() net.Addr              { return c.address }
func (c *spdyConn) RemoteAddr() net.Addr             { return c.address }
func (c *spdyConn) SetDeadline(time.Time) error      { return os.ErrNoDeadline }
func (c *spdyConn) SetReadDeadline(time.Time) error  { return os.ErrNoDeadline }
func (c *spdyConn) SetWriteDeadline(time.Time) error { return os.ErrNoDeadline }
