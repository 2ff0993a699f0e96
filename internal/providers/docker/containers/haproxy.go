// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/internal/model/templates"
)

// Backend is a control-plane machine behind a load balancer.
type Backend struct {
	Name    string // the machine's name; letters, digits, ".", "_", ":" and "-"
	Address string
	Port    int // default APIServerPort
	// Weight is the relative share of new connections from 0 (none) to 256; default 100.
	Weight *int
	// Backup servers get connections only while no other server is up.
	Backup bool
}

const defaultWeight = 100

// defaultTemplate is the default configuration. Reasons for its settings:
//
//   - stats socket with expose-fd listeners: a reload passes the listening sockets on, so no connection attempt
//     fails.
//   - maxconn: without it, HAProxy derives its connection limit from the host's file limit and reserves memory for
//     each connection. Some hosts allow a billion files. HAProxy 2.6 could limit this by fd-hard-limit, which the
//     images with HAProxy 2.2 reject.
//   - no strict-limits: HAProxy starts with fewer connections where the host allows fewer files.
//   - hard-stop-after: after a reload, old workers exit with their last connection or after this time.
//   - timeouts of a day: watches can be idle for long, and both ends use TCP keep-alive.
//   - the second bind: the engine publishes that port on the host, whatever the port of the endpoint.
//   - two checks: a server that is not ready keeps its open connections, because a busy or starting server still answers
//     them. Only a server that is not live loses them. The backend "ready" only checks, and gets no connections.
//   - use-server: while a server is live but not ready, new connections go to the first one that is ready, if there is any.
//   - httpchk over unverified TLS: it only checks the health of the API server; clients verify the certificate
//     themselves. API servers without anonymous access answer 401 or 403 and are up.
//   - downinter, rise: a new control plane gets connections within half a second.
//   - timeout connect, redispatch: a connection that one control plane does not accept goes to another at once. On
//     the same host the kernel accepts it, however busy the API server is.
//   - no timeout check: a whole check then has the time of inter. With that setting, its TLS handshake would have to
//     end within timeout connect, which a busy API server exceeds. After a reload, one failed check marks a server down.
//     The price is that a frozen server among several gets new connections for up to 9 seconds, and keeps its open ones for up to 24.
//   - log-health-checks: the container's log explains each change of a server's health.
//   - observe, on-error: after a failed connection, the next failure of a connection or a check marks the server down.
//   - shutdown-sessions: clients of a failed control plane reconnect at once instead of waiting for a timeout.
//   - fall 10, exclude=etcd: the only API server that stays keeps its connections while it or its etcd is busy, as when it
//     takes over all clients.
//   - backup: a terminating control plane still serves while no other does, and HAProxy is the first to notice that.
const defaultTemplate = `# Written by slipway; changes are overwritten.
global
  log stdout format raw local0 notice
  maxconn 8000
  no strict-limits
  hard-stop-after 30m
  stats socket /tmp/haproxy.sock mode 600 level admin expose-fd listeners

defaults
  log global
  mode tcp
  option dontlognull
  timeout connect 500ms
  timeout client 24h
  timeout server 24h
  retries 3
  option redispatch 1
  option log-health-checks
  default-server check check-ssl verify none downinter 500ms rise 1 fall 3

frontend stats
  mode http
  bind *:{{ .StatisticsPort }}
  timeout client 10s
  stats enable
  stats uri /stats
  stats refresh 5s

frontend control-plane
  bind *:{{ .FrontendControlPlanePort }}
{{- if ne .FrontendControlPlanePort .BackendControlPlanePort }}
  bind *:{{ .BackendControlPlanePort }}
{{- end }}
  default_backend kube-apiservers
{{- $alone := le (len .BackendServers) 1 }}
{{- if not $alone }}

backend ready
  option httpchk GET /readyz
  http-check expect rstatus ^(200|401|403)$
  default-server inter 2s fastinter 500ms
{{- range $name, $server := .BackendServers }}
  server {{ $name }} {{ JoinHostPort $server.Address $server.Port }}
{{- end }}
{{- end }}

backend kube-apiservers
  balance roundrobin
  option httpchk GET /livez{{ if $alone }}?exclude=etcd{{ end }}
  http-check expect rstatus ^(200|401|403)$
  default-server inter 5s fastinter 2s observe layer4 error-limit 1 on-error sudden-death on-marked-down shutdown-sessions
{{- range $name, $server := .BackendServers }}{{ if and $server.Weight (not $alone) }}
  tcp-request content set-var(txn.unready) bool(1) if { srv_is_up({{ $name }}) } !{ srv_is_up(ready/{{ $name }}) }
{{- end }}{{ end }}
{{- range $name, $server := .BackendServers }}{{ if and $server.Weight (not $alone) }}
  use-server {{ $name }} if { var(txn.unready) -m bool } { srv_is_up(ready/{{ $name }}) }
{{- end }}{{ end }}
{{- range $name, $server := .BackendServers }}
  server {{ $name }} {{ JoinHostPort $server.Address $server.Port }} weight {{ $server.Weight }}
{{- if $alone }} fall 10{{ end }}
{{- end }}
{{- range $name, $server := .BackupServers }}
  server {{ $name }} {{ JoinHostPort $server.Address $server.Port }} weight {{ $server.Weight }} backup
{{- end }}
`

// HAProxyData is the input of HAProxy configuration templates, next to the function JoinHostPort(address, port).
// Existing custom templates use these names.
type HAProxyData struct {
	FrontendControlPlanePort string // to listen on
	BackendControlPlanePort  string // default port of backends
	StatisticsPort           string
	// BackendServers is keyed by machine name; templates iterate over it in order.
	BackendServers map[string]HAProxyServer
	// BackupServers get connections only while none of BackendServers is up. Templates may ignore them.
	BackupServers map[string]HAProxyServer
	IPv6          bool // true if a backend has an IPv6 address
}

// HAProxyServer is one backend in HAProxyData.
type HAProxyServer struct {
	Address string
	Port    string
	Weight  int
}

// HAProxyConfig returns the default configuration for these backends. The result does not depend on their order.
// Without backends, HAProxy refuses connections. Invalid backends are an error.
func HAProxyConfig(backends []Backend) (string, error) {
	return RenderHAProxyTemplate(defaultTemplate, backends)
}

// RenderHAProxyTemplate renders a user's template (from the ConfigMap in customHAProxyConfigTemplateRef) with these
// backends. HAProxyData lists the available fields; package templates limits its size and steps. HAProxy validates
// the result when it loads it.
func RenderHAProxyTemplate(text string, backends []Backend) (string, error) {
	return HAProxyConfigAt(APIServerPort, text, backends)
}

// HAProxyConfigAt is RenderHAProxyTemplate for an endpoint with any port. An empty text is the default template.
func HAProxyConfigAt(port int, text string, backends []Backend) (string, error) {
	data := HAProxyData{
		FrontendControlPlanePort: strconv.Itoa(port),
		BackendControlPlanePort:  strconv.Itoa(APIServerPort),
		StatisticsPort:           strconv.Itoa(StatisticsPort),
		BackendServers:           map[string]HAProxyServer{},
		BackupServers:            map[string]HAProxyServer{},
	}
	for _, backend := range slices.SortedFunc(slices.Values(backends), func(a, b Backend) int { return strings.Compare(a.Name, b.Name) }) {
		server, err := backend.server()
		if err != nil {
			return "", fmt.Errorf("load balancer backend %q: %w", backend.Name, err)
		}
		_, active := data.BackendServers[backend.Name]
		if _, backup := data.BackupServers[backend.Name]; active || backup {
			return "", fmt.Errorf("duplicate load balancer backend %q", backend.Name)
		}
		if backend.Backup {
			data.BackupServers[backend.Name] = server
		} else {
			data.BackendServers[backend.Name] = server
		}
		data.IPv6 = data.IPv6 || net.ParseIP(backend.Address).To4() == nil
	}
	parsed, err := templates.Parse("haproxy.cfg", cmp.Or(text, defaultTemplate), map[string]func(a, b string) string{"JoinHostPort": net.JoinHostPort})
	if err != nil {
		return "", fmt.Errorf("parse HAProxy configuration template: %w", err)
	}
	config, err := parsed.Execute(data)
	if err != nil {
		return "", fmt.Errorf("render HAProxy configuration template: %w", err)
	}
	return config, nil
}

// server validates the backend and sets its defaults.
func (b Backend) server() (HAProxyServer, error) {
	if net.ParseIP(b.Address) == nil {
		return HAProxyServer{}, fmt.Errorf("%q is not an IP address", b.Address)
	}
	if b.Name == "" || strings.ContainsFunc(b.Name, func(r rune) bool { return !strings.ContainsRune(serverNameCharacters, r) }) {
		return HAProxyServer{}, errors.New("not a name that HAProxy accepts")
	}
	weight := defaultWeight
	if b.Weight != nil {
		weight = *b.Weight
	}
	if weight < 0 || weight > 256 {
		return HAProxyServer{}, fmt.Errorf("weight %d is not between 0 and 256", weight)
	}
	return HAProxyServer{Address: b.Address, Port: strconv.Itoa(cmp.Or(b.Port, APIServerPort)), Weight: weight}, nil
}

// ConfigRoutesTo reports whether a configuration sends new connections to an address while other servers are up: the
// address is a server but no backup.
func ConfigRoutesTo(config, address string) bool {
	for line := range strings.Lines(config) {
		words := strings.Fields(line)
		if len(words) < 3 || words[0] != "server" || slices.Contains(words[3:], "backup") {
			continue
		}
		if host, _, err := net.SplitHostPort(words[2]); words[2] == address || (err == nil && host == address) {
			return true
		}
	}
	return false
}

const serverNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:"
