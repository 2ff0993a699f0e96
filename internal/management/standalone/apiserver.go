// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

const serviceCIDR = "10.96.0.0/24"

const authenticationConfig = `apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
anonymous:
  enabled: true
  conditions:
  - path: /livez
  - path: /readyz
  - path: /healthz
`

// egressConfig takes the name of a socket. Without nodes, nothing else routes the address of a Service.
const egressConfig = `apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
- name: cluster
  connection:
    proxyProtocol: HTTPConnect
    transport: {uds: {udsName: %q}}
`

// disabledAdmissionPlugins are default plugins that a cluster without nodes and pods does not need.
// ServiceAccount and the storage protection wait for controllers that do not run here, or add
// finalizers for them. The others only concern pods, and each costs an informer.
var disabledAdmissionPlugins = []string{
	"ServiceAccount", "StorageObjectInUseProtection", "PersistentVolumeClaimResize", "DefaultStorageClass",
	"DefaultIngressClass", "DefaultTolerationSeconds", "TaintNodesByCondition", "Priority", "RuntimeClass",
	"PodSecurity", "LimitRanger",
}

// apiServerURL returns the address for clients on this machine.
func apiServerURL(listen net.IP, port int) string {
	host := listen
	if host.IsUnspecified() {
		host = net.IPv4(127, 0, 0, 1)
	}
	return "https://" + net.JoinHostPort(host.String(), strconv.Itoa(port))
}

// apiServerArguments returns paths relative to the data directory, which is the working directory.
func apiServerArguments(listen net.IP, port, etcdPort int, url string) []string {
	file := func(name string) string { return "pki/" + name }
	return []string{
		"--bind-address=" + listen.String(),
		"--secure-port=" + strconv.Itoa(port),
		"--tls-cert-file=" + file(pki.APIServerFile+".crt"),
		"--tls-private-key-file=" + file(pki.APIServerFile+".key"),
		"--client-ca-file=" + file(pki.AuthorityFile+".crt"),
		// No pod needs the endpoints of the Service "kubernetes". Without these two flags,
		// kube-apiserver does not start on a machine without a default route.
		"--advertise-address=127.0.0.1",
		"--endpoint-reconciler-type=none",
		"--etcd-servers=" + localetcd.URL(etcdPort),
		"--etcd-cafile=" + file(pki.EtcdAuthorityFile+".crt"),
		"--etcd-certfile=" + file(pki.APIServerEtcdClientFile+".crt"),
		"--etcd-keyfile=" + file(pki.APIServerEtcdClientFile+".key"),
		"--etcd-compaction-interval=5m",
		supervisor.IdentifyingArguments[supervisor.APIServerName],
		"--authentication-config=" + datadir.AuthenticationFile,
		"--egress-selector-config-file=" + datadir.EgressFile,
		"--authorization-mode=RBAC",
		// New tokens name the first issuer, so they outlast a change of the address. Older tokens name the URL.
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-issuer=" + url,
		"--service-account-key-file=" + file(pki.ServiceAccountFile+".key"),
		"--service-account-signing-key-file=" + file(pki.ServiceAccountFile+".key"),
		"--service-cluster-ip-range=" + serviceCIDR,
		"--disable-admission-plugins=" + strings.Join(disabledAdmissionPlugins, ","),
		// A single user and one set of controllers need no priority levels; the limit on requests in
		// flight still applies.
		"--enable-priority-and-fairness=false",
		// The few clients have caches of their own. This one would hold each object in each served version; see ADR 49.
		"--watch-cache=false",
		// Otherwise an open watch, such as one of slipway ui, delays the stop until the process is killed.
		"--shutdown-watch-termination-grace-period=1s",
		"--enable-logs-handler=false",
		"--profiling=false",
		"--v=1",
	}
}

// readinessProbe calls /readyz of the API server without credentials.
type readinessProbe struct {
	client *http.Client
	url    string
}

func newReadinessProbe(home datadir.Dir, url string) (*readinessProbe, error) {
	bundle, err := os.ReadFile(home.CertificatePath(pki.AuthorityFile))
	if err != nil {
		return nil, fmt.Errorf("load certificate authority: %w", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(bundle)
	return &readinessProbe{url: url, client: &http.Client{Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		DisableKeepAlives: true,
	}}}, nil
}

// checkStarted returns an error that lists the failed checks of /readyz.
func (p *readinessProbe) checkStarted(ctx context.Context) error {
	return p.get(ctx, "/readyz?verbose")
}

// checkHealthy is checkStarted for a server that has started. Its check informer-sync fails for a moment whenever an admission policy
// is the first to use a kind for its parameters, as within a second of slipway up. The server answers all requests meanwhile.
func (p *readinessProbe) checkHealthy(ctx context.Context) error {
	return p.get(ctx, "/readyz?verbose&exclude=informer-sync")
}

// isStarting reports whether the server answers, and has not finished the steps of its start. It needs no etcd.
func (p *readinessProbe) isStarting(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return foreign.StartHookPending(p.get(ctx, "/readyz?verbose&exclude=etcd&exclude=etcd-readiness"))
}

func (p *readinessProbe) get(ctx context.Context, path string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url+path, nil)
	if err != nil {
		return fmt.Errorf("call /readyz: %w", err)
	}
	response, err := p.client.Do(request)
	if err != nil {
		return fmt.Errorf("call /readyz: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	if err != nil {
		return fmt.Errorf("call /readyz: %w", err)
	}
	if response.StatusCode == http.StatusOK {
		return nil
	}
	return fmt.Errorf("/readyz returned %d: %s", response.StatusCode, strings.Join(failedChecks(string(body)), ", "))
}

// failedChecks returns the names of the failed checks in a verbose response, which has lines such as
// "[-]poststarthook/x failed: reason withheld".
func failedChecks(body string) []string {
	var failed []string
	for line := range strings.Lines(body) {
		if rest, ok := strings.CutPrefix(line, "[-]"); ok {
			name, _, _ := strings.Cut(rest, " ")
			failed = append(failed, strings.TrimSpace(name))
		}
	}
	if len(failed) == 0 {
		return []string{logfile.TruncateLine(strings.TrimSpace(body))}
	}
	return failed
}
