// SPDX-License-Identifier: Apache-2.0

package tunnel

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

const (
	directTimeout = 2 * time.Second
	readyTimeout  = 3 * time.Second
)

// readiness has no credentials and trusts no answer: it only chooses among the servers, and the client verifies the chosen one.
var readiness = &http.Client{
	Timeout:       readyTimeout,
	Transport:     &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// toServers connects to a control plane behind an endpoint that is a name. Under load no check may pass, so any server is the second choice.
func (t *Tunnels) toServers(ctx context.Context, cluster client.ObjectKey, w way) (net.Conn, error) {
	if len(w.servers) == 0 {
		return nil, errors.New("the cluster has no control plane on a Host")
	}
	_, port, _ := net.SplitHostPort(w.endpoint)
	direct := way{}
	for _, server := range w.servers {
		host := hostsv1.Host{}
		host.Name, host.Spec.Address = server.Host, net.JoinHostPort(server.Address, port)
		direct.hosts = append(direct.hosts, host)
	}
	dial := func(ctx context.Context, host *hostsv1.Host, _ string) (net.Conn, error) {
		return (&net.Dialer{Timeout: directTimeout}).DialContext(ctx, "tcp", host.Spec.Address)
	}
	conn, err := t.first(ctx, cluster, direct, func(ctx context.Context, host *hostsv1.Host, _ string) (net.Conn, error) {
		if err := checkReady(ctx, host.Spec.Address); err != nil {
			return nil, err
		}
		return dial(ctx, host, "")
	})
	if err == nil {
		return conn, nil
	}
	return t.first(ctx, cluster, direct, dial)
}

func checkReady(ctx context.Context, address string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/readyz", nil)
	if err != nil {
		return err
	}
	response, err := readiness.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusInternalServerError { // a server without anonymous access answers 401
		return errors.New("it is not ready")
	}
	return nil
}
