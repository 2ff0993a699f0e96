// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/clusters/deletion"
)

// The command refuses a protected Cluster, and deletes another even if the wait times out at once.
func TestDeleteIgnoresWaitTimeout(t *testing.T) {
	running, m := useManagementCluster(t)
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "brief", Finalizers: []string{"example.com/held"}}}
	cluster.Annotations = map[string]string{clusterv1.DeletionProtectionAnnotation: "true"}
	cluster.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerCluster", Name: "brief"}
	if err := m.client.Create(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	tool, _, _ := newTool()
	flags := targetFlags{kubeconfig: running.KubeconfigPath(), namespace: "default"}
	err := tool.deleteCluster(t.Context(), flags, "brief", 0)
	if err == nil || !strings.Contains(err.Error(), "protected from deletion\nTo lift the protection, run: kubectl annotate cluster brief") {
		t.Fatalf("got error %v", err)
	}
	if err := m.client.Patch(t.Context(), cluster, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":null}}`))); err != nil {
		t.Fatal(err)
	}
	err = tool.deleteCluster(t.Context(), flags, "brief", time.Nanosecond)
	if err == nil || !strings.Contains(err.Error(), "The deletion continues; for details, run: slipway describe cluster brief") {
		t.Errorf("got error %v", err)
	}
	if err := m.client.Get(t.Context(), client.ObjectKeyFromObject(cluster), cluster); err != nil {
		t.Fatal(err)
	}
	if cluster.DeletionTimestamp == nil {
		t.Error("the Cluster was not deleted")
	}
}

func TestPausedClusterIsReported(t *testing.T) {
	running, m := useManagementCluster(t)
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "held"}}
	cluster.Spec.Paused = new(true)
	cluster.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerCluster", Name: "held"}
	if err := m.client.Create(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	const resume = `slipway rollout resume cluster/held`
	if got := summarizeCluster(*cluster).Message; !strings.HasPrefix(got, "paused") || !strings.HasSuffix(got, resume) {
		t.Errorf("status: %q", got)
	}
	tool, _, stderr := newTool()
	tool.printNextSteps(t.Context(), "", running.KubeconfigPath(), "unknown")
	if err := tool.deleteCluster(t.Context(), targetFlags{kubeconfig: running.KubeconfigPath(), namespace: "default"}, "held", 0); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"does not reconcile 1 paused cluster", "its deletion begins after: " + resume} {
		if !strings.Contains(stderr.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, stderr)
		}
	}
}

func TestDeleteNamesLossesFirst(t *testing.T) {
	running, m := useManagementCluster(t)
	c := commandLine{t, m, running.KubeconfigPath()}
	for _, test := range []struct {
		name, kind string
		volumes    []volumes.Volume
		warns      bool
	}{
		{"servers", "HostCluster", nil, true},
		{"database", "DockerCluster", []volumes.Volume{{Name: "pv", Claim: "shop/data"}}, true},
		{"empty", "DockerCluster", nil, false},
	} {
		infrastructure := clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: test.kind, Name: test.name}
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: test.name}}
		cluster.Spec.InfrastructureRef = infrastructure
		machine := &clusterv1.Machine{ObjectMeta: cluster.ObjectMeta}
		machine.Annotations = map[string]string{volumes.RecordAnnotation: volumes.Encode("node", test.volumes)}
		machine.Spec = clusterv1.MachineSpec{ClusterName: test.name, InfrastructureRef: infrastructure, Bootstrap: clusterv1.Bootstrap{DataSecretName: new("data")}}
		c.succeeds(errors.Join(m.client.Create(t.Context(), cluster), m.client.Create(t.Context(), machine)))

		code, output := c.run("delete cluster " + test.name)
		warning, _, deleted := strings.Cut(output, "is being deleted")
		if code != 0 || !deleted || strings.Contains(warning, "The data of etcd") != test.warns {
			t.Errorf("%s: code %d:\n%s", test.name, code, output)
		}
	}
}

func TestDeleteOnlyAfterConsent(t *testing.T) {
	running, m := useManagementCluster(t)
	c := commandLine{t, m, running.KubeconfigPath()}
	c.expect("create cluster asked --provider memory", 0)
	first, err := m.getCluster(t.Context(), "default", "asked")
	if err != nil {
		t.Fatal(err)
	}
	defer func(original *os.File) { os.Stdin = original }(os.Stdin)
	answer := func(text, flags string, code int, want string) {
		if os.Stdin, err = os.Open(c.file(text)); err != nil {
			t.Fatal(err)
		}
		defer os.Stdin.Close()
		c.expect("delete cluster asked "+flags, code, "The data of etcd", want)
	}
	answer("yes\n", "--dry-run -i --wait", 0, "Nothing was deleted")
	for _, text := range []string{"", "\n", "no\n"} {
		answer(text, "-i", 1, "was not deleted")
	}
	answer("y\r\n", "--interactive", 0, "is being deleted")
	c.expect("describe cluster asked", 1, "does not exist")

	successor := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "asked"}, Spec: first.Spec}
	successor.Annotations = map[string]string{clusterv1.DeletionProtectionAnnotation: "true"}
	if err := m.client.Create(t.Context(), successor); err != nil {
		t.Fatal(err)
	}
	if err := deletion.Delete(t.Context(), m.client, first); err == nil || !strings.Contains(err.Error(), "another Cluster") {
		t.Errorf("the consent for one Cluster covers its successor: %v", err)
	}
	answer("", "--dry-run", 1, "To lift the protection")
}
