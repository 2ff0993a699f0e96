// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/ed25519"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	certutil "k8s.io/client-go/util/cert"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustercheck"
)

// check runs slipway check cluster, and verifies that it leaves no namespace, volume or data.
func (w *workloadCluster) check(t *testing.T, timeout string, exitCode int) map[string]clustercheck.Result {
	t.Helper()
	got := w.management.slipway("check", "cluster", w.key.Name, "-n", w.key.Namespace, "-o", "json", "--timeout", timeout)
	var report clustercheck.Report
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || got.exitCode != exitCode {
		t.Fatalf("want a report and the exit code %d: %v: %s", exitCode, err, got)
	}
	t.Logf("the check took %.0fs; passed: %v", report.Seconds, report.Named(clustercheck.Passed))
	if left := w.kubectl("", "get", "namespaces,persistentvolumes"); left.exitCode != 0 || strings.Contains(left.stdout, "slipway-check") {
		t.Errorf("after the check: %s", left)
	}
	for _, node := range w.nodes(t) {
		if left, err := w.exec(t, node.Name, "! ls "+manifests.VolumesDir+" | grep slipway-check"); err != nil {
			t.Errorf("data on node %s: %s %v", node.Name, left, err)
		}
	}
	results := map[string]clustercheck.Result{}
	for _, result := range report.Checks {
		results[result.Name] = result
	}
	return results
}

// testCheck expects that the checks pass which the cluster selects, and no others.
func (w *workloadCluster) testCheck(t *testing.T) {
	cluster := &clusterv1.Cluster{}
	w.management.must(w.management.api.Get(t.Context(), w.key, cluster))
	results := w.check(t, "4m", 0)
	for name, selected := range map[string]bool{
		"pods": true, "logs": true, "exec": true, "network": true, "service": true, "dns": true, "cleanup": true,
		"policy": cluster.Annotations[addons.PoliciesAnnotation] == "true", "volume": addons.Selected(cluster, addons.Storage),
		"load-balancer": addons.Selected(cluster, addons.LoadBalancer), "metrics": addons.Selected(cluster, addons.Metrics),
	} {
		if (results[name].Status == clustercheck.Passed) != selected {
			t.Errorf("%s is selected: %t, but the result is %+v", name, selected, results[name])
		}
	}
}

// testCheckNamesFaults needs two nodes and the add-on metrics. It repairs the cluster afterwards.
func (w *workloadCluster) testCheckNamesFaults(t *testing.T) {
	nodes := w.nodes(t)
	node := nodes[len(nodes)-1].Name
	subject := &pkix.Name{CommonName: "system:node:" + node, Organization: []string{"system:nodes"}}
	request, err := certutil.MakeCSR(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), subject, []string{"kubernetes.default.svc"}, nil)
	w.management.must(err)
	w.mustKubectl(t, fmt.Sprintf(`{"apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest", "metadata": {"name": "forged"},
		"spec": {"signerName": "kubernetes.io/kubelet-serving", "usages": ["digital signature", "server auth"], "request": %q}}`,
		base64.StdEncoding.EncodeToString(request)),
		"create", "--validate=false", "-f", "-", "--as", subject.CommonName, "--as-group", "system:nodes")
	defer w.mustKubectl(t, "", "delete", "certificatesigningrequest", "forged")

	w.mustKubectl(t, "", "scale", "deployment", "coredns", "-n", "kube-system", "--replicas", "0")
	defer w.mustKubectl(t, "", "rollout", "status", "deployment/coredns", "-n", "kube-system", "--timeout=4m")
	defer w.mustKubectl(t, "", "scale", "deployment", "coredns", "-n", "kube-system", "--replicas", "2")
	eventually(t, reportTimeout, "CoreDNS has ended", func() string {
		return w.kubectl("", "get", "pods", "-n", "kube-system", "-l", "k8s-app=kube-dns").stdout
	})

	w.expectOnNode(t, node, `nft 'add table inet lossy; add chain inet lossy large { type filter hook forward priority -10; };`+
		` add rule inet lossy large tcp sport 8080 meta length gt 1000 drop'`)
	defer w.expectOnNode(t, node, "nft delete table inet lossy")

	results := w.check(t, "1m", 1)
	for name, pattern := range map[string]string{
		"dns": "failed .*CoreDNS is scaled to 0", "network": "failed .*large packets are lost.*MTU.*" + node, "service": "passed", "exec": "passed",
		"kubelet-certificates": `warning .*forged is not approved: "kubernetes.default.svc" is reserved`,
	} {
		if !regexp.MustCompile(name + " " + pattern).MatchString(fmt.Sprint(results[name])) {
			t.Errorf("%s: %+v; want %s", name, results[name], pattern)
		}
	}
}

// testKubeletWithoutApproval needs the add-on metrics. It puts a kubelet into the state of a new one while no request can be approved.
func (w *workloadCluster) testKubeletWithoutApproval(t *testing.T) {
	m, node := w.management, w.nodes(t)[0].Name
	m.pauseCluster(w.key, true)
	m.waitUntilPaused("Cluster", w.key)
	w.expectOnNode(t, node, "rm /var/lib/kubelet/pki/kubelet.crt /var/lib/kubelet/pki/kubelet.key && systemctl restart kubelet")
	eventually(t, 3*time.Minute, "the node asks for a certificate", func() string {
		if got := w.kubectl("", "get", "certificatesigningrequests"); !regexp.MustCompile("system:node:" + node + " .*Pending").MatchString(got.stdout) {
			return got.String()
		}
		return ""
	})
	w.mustKubectl(t, "", "logs", "-n", "kube-system", "--tail=1", "etcd-"+node)
	w.mustKubectl(t, "", "exec", "-n", "kube-system", "etcd-"+node, "--", "etcdctl", "version")
	m.pauseCluster(w.key, false)
	eventually(t, 3*time.Minute, "the kubelet has a certificate of the cluster", func() string {
		if text, err := w.exec(t, node, "openssl verify -CAfile /etc/kubernetes/pki/ca.crt /var/lib/kubelet/pki/kubelet.crt"); err != nil {
			return fmt.Sprint(text, err)
		}
		return ""
	})
	w.testCheck(t)
}
