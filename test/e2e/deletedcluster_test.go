// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// editSettings changes the ConfigMaps that kubeadm init writes. It returns the check for the time when all control planes are new.
func (r *restoreTest) editSettings(t *testing.T) (expectKept func()) {
	read := func(namespace, name string) *corev1.ConfigMap {
		found := &corev1.ConfigMap{}
		if err := r.w.api.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, found); err != nil {
			t.Fatal(err)
		}
		return found
	}
	kubelet, kubeadm := read("kube-system", "kubelet-config"), read("kube-system", "kubeadm-config")
	kubelet.Data["kubelet"] += "maxPods: 222\n"
	if err := r.w.api.Update(t.Context(), kubelet); err != nil {
		t.Fatal(err)
	}
	r.w.mustKubectl(t, "", "label", "configmap", "cluster-info", "-n", "kube-public", "edited=yes")
	return func() {
		for _, before := range []*corev1.ConfigMap{kubelet, kubeadm} {
			if after := read(before.Namespace, before.Name); !reflect.DeepEqual(after.Data, before.Data) {
				t.Errorf("ConfigMap %s was %v, and is %v", before.Name, before.Data, after.Data)
			}
		}
		if read("kube-public", "cluster-info").Labels["edited"] != "yes" {
			t.Error("ConfigMap cluster-info was overwritten")
		}
		got := r.w.kubectl("", "get", "nodes", "-l", "node-role.kubernetes.io/control-plane", "-o", "jsonpath={.items[*].status.capacity.pods}")
		if strings.Count(got.stdout, "222") != r.controlPlanes {
			t.Errorf("want room for 222 Pods on each control plane, got %s", got)
		}
	}
}

// testDeletedCluster follows the section "A deleted cluster" of docs/guides/recovery.md.
func (r *restoreTest) testDeletedCluster(t *testing.T) {
	snapshot, backup := r.snapshot(), filepath.Join(t.TempDir(), "backup.age")
	restore := []string{"snapshot", "restore", "demo", "--from", snapshot, "--key", r.keyFile, "--yes"}
	controlPlane := r.w.controlPlane(t).Name
	r.mustSlipway("backup", backup)
	r.deleteCluster()

	t.Log(r.mustSlipway("restore", backup, "--key", r.keyFile, "--cluster", "demo", "--yes"))
	r.mustKubectl("", "delete", "machines", "--wait=false", "-l", clusterv1.ClusterNameLabel+"=demo,!"+clusterv1.MachineControlPlaneLabel)
	r.mustKubectl("", "patch", "cluster", "demo", "--type=merge", "-p", `{"spec":{"paused":false}}`)
	t.Log(r.mustSlipway(append(restore, "--wait=0")...))
	r.mustKubectl("", "scale", "kubeadmcontrolplane", controlPlane, "--replicas=1") // the stages before have shown the joins
	r.mustSlipway(append(restore, "--wait=5m")...)
	r.w = r.waitForCluster(r.w.key, 1, r.workers)
	if got := r.w.kubectl("", "get", "secret", "data", "-o", "go-template={{base64decode .data.value}}"); got.stdout != "saved" {
		t.Errorf("the Secret of the snapshot is unreadable: %s", got)
	}
	if got := r.w.kubectl("", "get", "configmap", "data", "-o", "jsonpath={.data.value}"); got.stdout != "saved" {
		t.Errorf("want the data of the deleted cluster, got %s", got)
	}
}
