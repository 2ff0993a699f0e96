// SPDX-License-Identifier: Apache-2.0

package update

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/sandbox"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
	"github.com/slipway-project/slipway/test/programs"
)

const testKubeadm = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: one}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
apiServer: {extraVolumes: [{name: audit, hostPath: /var/log/slipway-audit, mountPath: /audit, pathType: DirectoryOrCreate}]}
encryptionAlgorithm: ECDSA-P256
kubernetesVersion: %s
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
`

// TestTrial runs the real programs.
func TestTrial(t *testing.T) {
	binaries := programs.Binaries(t)
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("needs root; set SLIPWAY_TEST_NETNS=1")
	}
	u, outside := &update{Node: newTestNode(t).open(), Work: protocol.Work{Components: node.Components}}, t.TempDir()+"/file"
	socket, err := net.Listen("unix", outside+".sock")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	expectError(t, sandbox.Enter(t.TempDir(), func(string) bool { return false }, func(box sandbox.Box) {
		tr := trial{u, box, &node.Node{Tree: box.Tree, System: node.Linux{}}}
		for _, name := range []string{"kubeadm", "kubelet"} {
			expectError(t, box.Put(undo.Tree{}.Resolve(binaries+"/"+name), "/usr/local/sbin/"+name), "")
		}
		version, _ := box.Run(nil, "sh", "-c", "touch "+outside+" && mkdir -p /etc/conf.d && kubeadm version -o short >&2")
		tr.view.Store(kubeadmFile, fmt.Sprintf(testKubeadm, version.Messages))
		tr.view.Store("/etc/systemd/system/"+kubeletUnit, testService)
		for _, phase := range []string{"certs", "kubeconfig"} {
			result, err := box.Run(nil, kubeadm("init phase "+phase+" all")...)
			tr.judge("kubeadm", result, err)
		}
		tr.view.Store("/etc/kubernetes/pki/audit", "---\n{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}")
		tr.view.Store("/etc/kubernetes/pki/admission", "apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration")
		tr.view.Store("/etc/kubernetes/pki/keys", "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\n"+
			"resources: [{resources: [secrets], providers: [{secretbox: {keys: [{name: a, secret: "+strings.Repeat("A", 43)+"=}]}}]}]")
		_, err := net.Dial("unix", box.At(outside+".sock"))
		if expectError(t, err, "connection refused"); tr.render() {
			tryFlags(t, tr, binaries)
			tryTogether(t, tr)
		}
	}), "")
	if _, err := os.Stat(outside); err == nil || !u.OK() || u.Has(untried) {
		t.Errorf("the file outside: %v; the trial: %v; not tried: %s", err, u.Err, u.Get(untried))
	}
}

func tryFlags(t *testing.T, tr trial, binaries string) {
	for _, test := range []struct{ name, flag, refusal string }{
		{node.APIServer, "--audit-policy-file=/etc/kubernetes/pki/audit --audit-log-path=/etc/kubernetes/pki/log", "read-only"},
		{node.APIServer, "--admission-control-config-file=/etc/kubernetes/pki/admission", ""},
		{node.APIServer, "--encryption-provider-config=/etc/kubernetes/pki/keys --audit-policy-file=/etc/kubernetes/pki/audit --audit-log-path=/audit/log", ""},
		{node.APIServer, "--feature-gates=Removed=true", "unrecognized feature gate: Removed"},
		{node.APIServer, "--enable-admission-plugins=Removed", "Removed"},
		{node.APIServer, "--audit-policy-file=/not/mounted", "/not/mounted"},
		{node.APIServer, "--admission-control-config-file=/not/mounted", "/not/mounted"},
		{node.ControllerManager, "--v=1", ""},
		{node.ControllerManager, "--controllers=removed", "removed"},
		{node.Scheduler, "--v=1", ""},
		{node.Scheduler, "--removed", "unknown flag: --removed"},
		{node.Etcd, "--snapshot-count=9", ""},
		{node.Etcd, "--removed", "not defined: -removed"},
		{node.Etcd, "--heartbeat-interval=900", "--election-timeout"},
		{"kubelet", "--v=1", ""},
		{"kubelet", "--feature-gates=Removed=true", "unrecognized feature gate: Removed"},
		{"kubelet", "--image-gc-high-threshold=101", "imageGCHighThresholdPercent"},
	} {
		if test.name == "kubelet" {
			tr.view.Store(kubeletDefaults, "EXTRA="+test.flag)
			tr.tryKubelet()
		} else {
			pod := tr.view.Pod(node.Manifest(rendered, test.name))
			pod.Spec.Containers[0].Args = strings.Fields(test.flag)
			tr.tryPod(pod, []string{binaries}, nil)
		}
		expectError(t, tr.Err, test.refusal)
		tr.Err = nil
	}
}

// tryTogether has two servers that stay busy until both run.
func tryTogether(t *testing.T, tr trial) {
	var judged string
	server := func(own, other string) func(trial) {
		return func(tr trial) {
			result, _ := tr.box.Start(nil, "sh", "-c", `: >/tried-$0; until [ -e /tried-$1 ]; do :; done; echo $0 >&2`, own, other)
			judged += result.Messages
		}
	}
	if tr.together(server("a", "b"), func(trial) {}, server("b", "a")); judged != "a\nb\n" {
		t.Errorf("the results are %q", judged)
	}
}
