// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// podDialer opens a connection to a port of a Pod in kube-system. The context applies only to opening it.
type podDialer func(ctx context.Context, pod string, port int) (net.Conn, error)

// portForwarder connects to ports of Pods through the API server's port-forward.
type portForwarder struct {
	config  *rest.Config
	baseURL *url.URL
	// noWebSocket is set after the server refused a WebSocket and accepted SPDY.
	noWebSocket atomic.Bool
}

// newPortForwarder returns a dialer that uses the port-forward of the configured server, with one session per
// connection.
func newPortForwarder(config *rest.Config) (podDialer, error) {
	base, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, fmt.Errorf("find the server's address: %w", err)
	}
	return (&portForwarder{config: config, baseURL: base}).dial, nil
}

func (f *portForwarder) dial(ctx context.Context, pod string, port int) (net.Conn, error) {
	target := f.baseURL.JoinPath("api/v1/namespaces", metav1.NamespaceSystem, "pods", pod, "portforward")
	address := podAddress{pod, port}
	if f.noWebSocket.Load() {
		return f.dialSPDY(ctx, target, address)
	}
	conn, err := f.dialWebSocket(ctx, target, address)
	if err == nil || !mayLackWebSocket(err) {
		return conn, err
	}
	if conn, err = f.dialSPDY(ctx, target, address); err == nil {
		f.noWebSocket.Store(true)
	}
	return conn, err
}

// upgradeRefusedError is the response of a server that did not upgrade the connection.
type upgradeRefusedError struct{ error }

func (r upgradeRefusedError) Unwrap() error { return r.error }

// plainRefusalError is a refusal without a Status, which comes from the kubelet or a proxy.
type plainRefusalError struct {
	code int
	error
}

// mayLackWebSocket reports whether the server, or a proxy before it, may not support WebSockets. SPDY would not
// help with a missing Pod, missing rights, or a node that does not answer.
func mayLackWebSocket(err error) bool {
	var status *apierrors.StatusError
	if errors.As(err, &status) {
		code := status.ErrStatus.Code
		if code == http.StatusUnauthorized || code == http.StatusNotFound || code >= http.StatusInternalServerError {
			return false
		}
	}
	return errors.As(err, &upgradeRefusedError{}) || httpstream.IsHTTPSProxyError(err)
}

// forwardError is the kubelet's reason for not reaching the port.
type forwardError string

func (e forwardError) Error() string { return string(e) }

// podAddress is the address of a port-forward.
type podAddress struct {
	pod  string
	port int
}

func (podAddress) Network() string  { return "portforward" }
func (a podAddress) String() string { return net.JoinHostPort(a.pod, strconv.Itoa(a.port)) }

// tlsHandshake starts TLS on a connection, and closes the connection if that fails.
func tlsHandshake(ctx context.Context, conn net.Conn, config *tls.Config) (*tls.Conn, error) {
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secured, nil
}

// portErrorMessage explains why a port of a Pod cannot be reached. The text is the same for each occurrence of
// the same problem. The API server and the kubelet report some problems only as text.
func portErrorMessage(err error, node, pod string, port int) string {
	var reason forwardError
	var invalid *tls.CertificateVerificationError
	switch {
	case apierrors.IsNotFound(apiStatusOf(err)):
		return fmt.Sprintf("Pod %s/%s does not exist", metav1.NamespaceSystem, pod)
	case apierrors.IsForbidden(apiStatusOf(err)), apierrors.IsUnauthorized(apiStatusOf(err)):
		return fmt.Sprintf("the credentials in the kubeconfig may not forward ports of Pod %s/%s", metav1.NamespaceSystem, pod)
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Sprintf("port %d of Pod %s/%s does not answer in time", port, metav1.NamespaceSystem, pod)
	case errors.As(err, &invalid):
		return fmt.Sprintf("Pod %s/%s has an invalid certificate: %v", metav1.NamespaceSystem, pod, invalid.Err)
	case foreign.KubeletUnreachable(err):
		return fmt.Sprintf("the API server cannot reach the kubelet of Node %s", node)
	case foreign.KubeletLacksPod(err):
		return fmt.Sprintf("the kubelet of Node %s does not run Pod %s/%s", node, metav1.NamespaceSystem, pod)
	case errors.As(err, &reason) && foreign.PodPortClosed(reason):
		return fmt.Sprintf("nothing listens at port %d of Pod %s/%s", port, metav1.NamespaceSystem, pod)
	case slices.ContainsFunc([]error{io.EOF, io.ErrUnexpectedEOF, net.ErrClosed}, func(end error) bool { return errors.Is(err, end) }):
		return fmt.Sprintf("the connection to port %d of Pod %s/%s was closed", port, metav1.NamespaceSystem, pod)
	case failedAtNode(err) && port == etcdPort:
		return fmt.Sprintf("the member in Pod %s/%s is down, or Node %s does not answer yet", metav1.NamespaceSystem, pod, node)
	case failedAtNode(err):
		return fmt.Sprintf("Pod %s/%s is down, or Node %s does not answer yet", metav1.NamespaceSystem, pod, node)
	}
	return fmt.Sprintf("port %d of Pod %s/%s cannot be reached: %v", port, metav1.NamespaceSystem, pod, stableError(err))
}

// failedAtNode reports whether the kubelet could not serve a port-forward. Its words mislead: while the API server of its node lacks etcd,
// it can check no request, and reports an "Authorization error". Other refusals, such as that of a proxy, keep their text.
func failedAtNode(err error) bool {
	code := http.StatusInternalServerError
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		code = int(status.ErrStatus.Code)
	} else if plain, ok := errors.AsType[plainRefusalError](err); ok {
		code = plain.code
	}
	answered := errors.As(err, new(upgradeRefusedError)) || errors.As(err, new(forwardError))
	return answered && (code >= http.StatusInternalServerError || code == http.StatusUnauthorized)
}

// apiStatusOf returns the API server's status error in err, or err itself.
func apiStatusOf(err error) error {
	var status *apierrors.StatusError
	if errors.As(err, &status) {
		return status
	}
	return err
}
