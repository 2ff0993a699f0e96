// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"strings"
	"testing"
)

const storedSecret = `cd /etc/kubernetes/pki/etcd
etcdctl --command-timeout=1m --cacert=ca.crt --cert=healthcheck-client.crt --key=healthcheck-client.key get /registry/secrets/default/safe |
  grep -ao 'k8s:enc:secretbox:v1:slipway'`

// testSafeDefaults needs a cluster of create cluster or of a built-in class.
func (w *workloadCluster) testSafeDefaults(t *testing.T) {
	w.mustKubectl(t, "", "create", "secret", "generic", "safe", "--from-literal=password=hunter2")
	var audited string // only the API server that got the request has it in its log
	for _, node := range w.nodes(t) {
		if isControlPlaneNode(node) {
			w.expectOnNode(t, node.Name, storedSecret, "secretbox")
			audited += w.mustExec(t, node.Name, `sed -n '/"name":"safe"/p' /var/log/slipway-audit/audit.log`)
		}
	}
	expectParts(t, audited, `"level":"Metadata"`)
	if got := w.kubectl("", "get", "--raw", "/debug/pprof/cmdline"); !strings.Contains(got.stderr, "NotFound") {
		t.Errorf("the API server has profiling: %s", got)
	}
	w.expectKubeletSettings(t, `"enableProfilingHandler":false`)
}

func (w *workloadCluster) testSafeDefaultsOnHosts(t *testing.T) {
	w.testSafeDefaults(t)
	w.expectKubeletSettings(t, `"shutdownGracePeriod":"30s"`, `"kubeReserved":{`, `"systemReserved":{`)
	w.expectOnNode(t, w.nodes(t)[0].Name, "systemd-inhibit --list --no-pager\n"+
		"busctl get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager InhibitDelayMaxUSec", "kubelet", "t 30000000")
}

func (w *workloadCluster) expectKubeletSettings(t *testing.T, settings ...string) {
	t.Helper()
	for _, node := range w.nodes(t) {
		eventually(t, creationTimeout, "the kubelet of "+node.Name+" has "+strings.Join(settings, " "), func() string {
			if got := w.kubectl("", "get", "--raw", "/api/v1/nodes/"+node.Name+"/proxy/configz"); !containsAll(got.stdout, settings) {
				return got.String()
			}
			return ""
		})
	}
}
