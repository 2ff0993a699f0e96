// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"
)

const (
	dialTimeout  = 5 * time.Second // connections to a service address without kube-proxy time out
	dialInterval = 30 * time.Second
)

// apiServers returns the addresses of the API server in order of preference. The address in the
// kubelet's kubeconfig works immediately; the service address in the environment works only after
// kube-proxy has started. One of them can be missing.
func apiServers(kubeletConfig string, getenv func(string) string) ([]*url.URL, error) {
	var found []*url.URL
	var problems []error
	if kubeletConfig != "" {
		u, err := kubeconfigServer(kubeletConfig)
		if err != nil {
			problems = append(problems, err)
		} else {
			found = append(found, u)
		}
	}
	if host, port := getenv("KUBERNETES_SERVICE_HOST"), getenv("KUBERNETES_SERVICE_PORT"); host != "" && port != "" {
		found = append(found, &url.URL{Scheme: "https", Host: net.JoinHostPort(host, port)})
	} else {
		problems = append(problems, errors.New("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set"))
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("find the API server: %w; mount the kubelet's kubeconfig and set --kubelet-kubeconfig to its path", errors.Join(problems...))
	}
	return found, nil
}

// kubeconfigServer returns the server of a kubeconfig's current context. It does not read the
// credentials, which belong to the kubelet.
func kubeconfigServer(path string) (*url.URL, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read kubelet's kubeconfig: %w", err)
	}
	var config struct {
		CurrentContext string `json:"current-context"`
		Contexts       []struct {
			Name    string `json:"name"`
			Context struct {
				Cluster string `json:"cluster"`
			} `json:"context"`
		} `json:"contexts"`
		Clusters []struct {
			Name    string `json:"name"`
			Cluster struct {
				Server string `json:"server"`
			} `json:"cluster"`
		} `json:"clusters"`
	}
	if err := yaml.Unmarshal(b, &config); err != nil {
		return nil, fmt.Errorf("parse %s: %w", path, err)
	}
	cluster := ""
	for _, c := range config.Contexts {
		if c.Name == config.CurrentContext {
			cluster = c.Context.Cluster
		}
	}
	for _, c := range config.Clusters {
		if c.Name != cluster {
			continue
		}
		u, err := url.Parse(c.Cluster.Server)
		if err != nil || u.Scheme != "https" || u.Host == "" {
			return nil, fmt.Errorf("parse %s: server %q of cluster %q is not an https address", path, c.Cluster.Server, cluster)
		}
		return &url.URL{Scheme: u.Scheme, Host: u.Host}, nil
	}
	return nil, fmt.Errorf("parse %s: current context %q has no cluster", path, config.CurrentContext)
}

// apiClient returns a REST client for three groups only, because the complete clientset would double
// the size of the binary. credentials is a directory with the files ca.crt and token.
func apiClient(servers []*url.URL, credentials string, log *slog.Logger) (*rest.RESTClient, error) {
	token, ca := filepath.Join(credentials, "token"), filepath.Join(credentials, "ca.crt")
	for _, f := range []string{token, ca} {
		if _, err := os.ReadFile(f); err != nil {
			return nil, fmt.Errorf("read service account credentials: %w; run as a pod with automountServiceAccountToken", err)
		}
	}
	scheme := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(scheme), networkingv1.AddToScheme(scheme), discoveryv1.AddToScheme(scheme)); err != nil {
		return nil, fmt.Errorf("register API types: %w", err)
	}
	metav1.AddToGroupVersion(scheme, corev1.SchemeGroupVersion)
	dialer := &net.Dialer{Timeout: dialTimeout, KeepAlive: dialInterval}
	config := &rest.Config{
		Host:            servers[0].String(),
		APIPath:         "/api",
		BearerTokenFile: token,
		TLSClientConfig: rest.TLSClientConfig{CAFile: ca},
		UserAgent:       "slipway-network/" + version,
		Dial:            dialer.DialContext,
		ContentConfig: rest.ContentConfig{
			GroupVersion:         &corev1.SchemeGroupVersion,
			NegotiatedSerializer: serializer.NewCodecFactory(scheme).WithoutConversion(),
			AcceptContentTypes:   "application/vnd.kubernetes.protobuf,application/json",
			ContentType:          "application/vnd.kubernetes.protobuf",
		},
	}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return &failover{next: next, servers: servers, log: log}
	})
	client, err := rest.RESTClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("create API client: %w", err)
	}
	return client, nil
}

// failover sends requests to one of several addresses of the same API server. If a request fails, later
// requests use the next address. It does not retry requests; client-go does.
type failover struct {
	next    http.RoundTripper
	servers []*url.URL
	log     *slog.Logger

	mu      sync.Mutex
	current int // index into servers
}

// RoundTrip implements http.RoundTripper.
func (f *failover) RoundTrip(request *http.Request) (*http.Response, error) {
	f.mu.Lock()
	used := f.current
	f.mu.Unlock()
	sent := request.Clone(request.Context())
	sent.URL.Scheme, sent.URL.Host = f.servers[used].Scheme, f.servers[used].Host
	sent.Host = ""
	response, err := f.next.RoundTrip(sent)
	if err == nil || request.Context().Err() != nil || len(f.servers) == 1 {
		return response, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.current == used { // a concurrent request may have changed the address already
		f.current = (used + 1) % len(f.servers)
		f.log.Warn("API server is unreachable; trying its next address",
			"address", f.servers[used].Host, "next", f.servers[f.current].Host, "error", err)
	}
	return response, err
}
