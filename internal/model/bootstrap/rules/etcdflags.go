// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var etcdChoices = map[string][]string{
	"tls-min-version":      {"TLS1.2", "TLS1.3"},
	"tls-max-version":      {"TLS1.2", "TLS1.3"},
	"auto-compaction-mode": {"periodic", "revision"},
	"log-format":           {"json", "console"},
	"log-level":            {"debug", "info", "warn", "error", "panic", "fatal"},
}

func (p programFlags) etcdRelationProblem(name string) string {
	milliseconds := func(flag string, otherwise uint64) uint64 {
		if number, err := strconv.ParseUint(p.values[flag], 0, 64); err == nil {
			return number
		}
		return otherwise
	}
	const longestElection = 50000
	heartbeat, election := milliseconds("heartbeat-interval", 100), milliseconds("election-timeout", 1000)
	isTiming := name == "election-timeout" || name == "heartbeat-interval" && p.values["election-timeout"] == ""
	switch {
	case isTiming && (heartbeat == 0 || heartbeat > election/5 || election > longestElection):
		return fmt.Sprintf("election-timeout (1000 by default) must be at least five times heartbeat-interval (100 by default), and at most %d", longestElection)
	case name == "cipher-suites" && p.values["tls-min-version"] == "TLS1.3":
		return "etcd refuses it if tls-min-version allows only TLS 1.3: remove one of them"
	}
	return ""
}

var (
	// ownedEtcdFlags decide where a member keeps its data, which cluster it belongs to, and how it is reached.
	ownedEtcdFlags = regexp.MustCompile(`^(name|data-dir|wal-dir|config-file|force-new-cluster|initial-cluster.*|discovery.*|.*-urls|` +
		`(peer-)?((client-)?(cert|key)-file|trusted-ca-file|client-cert-auth|auto-tls|cert-allowed-.*)|client-cert-allowed-.*)$`)
	// probedMetrics are the addresses for metrics at which the probes of etcd's Pod still get an answer.
	probedMetrics = regexp.MustCompile(`^http://(0\.0\.0\.0|127\.0\.0\.1):2381$`)
)

// OwnedEtcdFlag explains why a flag of etcd cannot have one value on all members that kubeadm sets up; empty if it can.
func OwnedEtcdFlag(name, value string) string {
	switch {
	case name == "listen-metrics-urls" && probedMetrics.MatchString(strings.TrimSpace(value)):
	case name == "listen-metrics-urls":
		return "the probes of etcd use this address: remove the flag, or set http://0.0.0.0:2381 to offer the metrics to other machines"
	case ownedEtcdFlags.MatchString(name):
		return "kubeadm sets the name, the data, the addresses and the certificates of each member: remove the flag"
	}
	return ""
}
