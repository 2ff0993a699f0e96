// SPDX-License-Identifier: Apache-2.0

package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
)

const connectTimeout = 10 * time.Second

// serveServices does the work of kube-proxy for the API server, so that the webhooks that a provider creates itself can name its Service.
func (r *Runner) serveServices(ctx context.Context) error {
	listener, err := net.Listen("unix", r.ServiceSocket)
	if err != nil {
		return err
	}
	server := &http.Server{ReadHeaderTimeout: connectTimeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.connect(ctx, w, request)
	})}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (r *Runner) connect(ctx context.Context, w http.ResponseWriter, request *http.Request) {
	// The API server sends the address only in the request line.
	to, err := r.dial(ctx, request.RequestURI)
	if err != nil {
		r.Log.V(1).Info("cannot connect the API server to a Service", "cause", err.Error())
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	defer to.Close()
	from, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer from.Close()
	defer context.AfterFunc(ctx, func() { _ = to.Close() })()
	_, _ = io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n") // after an error, the copies end at once
	go func() {
		_, _ = io.Copy(to, buffered)
		_ = to.Close()
	}()
	_, _ = io.Copy(from, to)
}

// dial connects only to the webhooks of programs and to the external names of Services, because all local users can open the socket.
func (r *Runner) dial(ctx context.Context, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return nil, errors.New("the request has no address")
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	services := &corev1.ServiceList{}
	if err := r.Client.List(ctx, services); err != nil {
		return nil, err
	}
	var dialer net.Dialer
	for _, service := range services.Items {
		if service.Spec.ExternalName == host {
			return dialer.DialContext(ctx, "tcp", address)
		}
		if service.Spec.ClusterIP != host {
			continue
		}
		for _, d := range r.Deployments() {
			port := strconv.Itoa(portOf(d, webhookPortName))
			if IsProgram(d) && d.Namespace == service.Namespace && port == service.Annotations[runtimev1.LoopbackPortAnnotation] {
				return dialer.DialContext(ctx, "tcp", "127.0.0.1:"+port)
			}
		}
	}
	return nil, fmt.Errorf("no program of a provider serves %s", address)
}
