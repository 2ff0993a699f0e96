// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/cri-streaming/pkg/streaming/portforward"
	"k8s.io/klog/v2"
)

const (
	// forwardIdleTimeout closes unused port-forwards, as container runtimes do. It exceeds the interval between checks of a settled etcd.
	forwardIdleTimeout = 10 * time.Minute
	// forwardStreamTimeout is how long a client may take to open the streams of a connection.
	forwardStreamTimeout = 30 * time.Second
)

// forward serves a port-forward to a Pod with the kubelet's library.
func (c *cluster) forward(w http.ResponseWriter, r *http.Request, key types.NamespacedName) {
	pod, exists := read[corev1.Pod](c.objects, pods, key)
	if !exists {
		respondError(w, apierrors.NewNotFound(pods.groupResource(), key.Name))
		return
	}
	c.mu.Lock()
	h := c.hostOfNode(pod.Spec.NodeName)
	off := h == nil || h.stopped
	c.mu.Unlock()
	if off {
		respondError(w, apierrors.NewInternalError(kubeletUnavailable(pod)))
		return
	}
	// Clients send "ports" to an API server, which sends "port" to the kubelet. The library would log
	// the end of each connection as an error.
	req := r.Clone(klog.NewContext(r.Context(), logr.Discard()))
	query := req.URL.Query()
	query[portforward.PortHeader] = query["ports"]
	req.URL.RawQuery = query.Encode()
	options, err := portforward.NewV4Options(req)
	if err != nil {
		respondError(w, apierrors.NewBadRequest(err.Error()))
		return
	}
	portforward.ServePortForward(w, req, forwarder{c, pod}, pod.Name, string(pod.UID), options, forwardIdleTimeout, forwardStreamTimeout, portforward.SupportedProtocols)
}

func kubeletUnavailable(pod *corev1.Pod) error {
	return fmt.Errorf("error dialing backend: the kubelet of Node %s does not answer", pod.Spec.NodeName)
}

// forwarder connects streams to the ports of a Pod.
type forwarder struct {
	cluster *cluster
	pod     *corev1.Pod
}

// PortForward returns when the connection ends, or with the reason why there is none.
func (f forwarder) PortForward(_ context.Context, _, _ string, port int32, stream io.ReadWriteCloser) error {
	conn := &streamConn{ReadWriteCloser: stream, closed: make(chan struct{})}
	if err := f.cluster.connect(f.pod, port, conn); err != nil {
		return err
	}
	<-conn.closed
	return nil
}

// connect connects to the etcd member or API server at a port of a Pod.
func (c *cluster) connect(pod *corev1.Pod, port int32, conn net.Conn) error {
	refused := fmt.Errorf("dial tcp4 127.0.0.1:%d: connect: connection refused", port)
	c.mu.Lock()
	h := c.hostOfNode(pod.Spec.NodeName)
	if h == nil || h.stopped {
		c.mu.Unlock()
		return kubeletUnavailable(pod)
	}
	etcdAuthority, from := c.etcdCA, h.readySince[VM]
	c.mu.Unlock()
	switch {
	case pod.Labels["component"] == "etcd" && port == 2379 && c.isMemberRunning(h.node):
		certificate, err := c.server.issueCertificate(etcdAuthority, h.node, []string{h.node, "localhost"}, []net.IP{net.IPv4(127, 0, 0, 1), net.ParseIP(h.Address)}, from)
		if err != nil {
			return err
		}
		trusted := x509.NewCertPool()
		trusted.AppendCertsFromPEM(etcdAuthority.Cert)
		over := tls.Server(conn, &tls.Config{
			MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*certificate}, NextProtos: []string{"h2"},
			ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: trusted, SessionTicketsDisabled: true,
		})
		if err := over.Handshake(); err != nil {
			return fmt.Errorf("handshake: %w", err)
		}
		c.server.etcdConns.deliver(&memberConn{Conn: over, to: memberAddress{c, h.node}})
		return nil
	case pod.Labels["component"] == "kube-apiserver" && port == 6443:
		c.mu.Lock()
		certificate, err := c.serverCertificate(from)
		c.mu.Unlock()
		if err != nil {
			return err
		}
		over := &apiConn{Conn: conn, cluster: c, certificate: certificate}
		if !c.trackConn(over) {
			return refused
		}
		c.server.apiConns.deliver(tls.Server(over, c.server.tlsConfig()))
		return nil
	default:
		return refused
	}
}

// streamConn turns a forwarded stream into a net.Conn. It has no deadlines, as the library closes idle
// streams.
type streamConn struct {
	io.ReadWriteCloser
	once   sync.Once
	closed chan struct{}
}

func (s *streamConn) Close() error {
	s.once.Do(func() { close(s.closed) })
	return s.ReadWriteCloser.Close()
}

func (s *streamConn) LocalAddr() net.Addr              { return memberAddress{} }
func (s *streamConn) RemoteAddr() net.Addr             { return memberAddress{} }
func (s *streamConn) SetDeadline(time.Time) error      { return os.ErrNoDeadline }
func (s *streamConn) SetReadDeadline(time.Time) error  { return os.ErrNoDeadline }
func (s *streamConn) SetWriteDeadline(time.Time) error { return os.ErrNoDeadline }
