// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"

	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestRestoredDataGetsThePresentVersion(t *testing.T) {
	archive, err := txtar.ParseFile("testdata/converged.txtar")
	if err != nil {
		t.Fatal(err)
	}
	var s Snapshot
	if err := yaml.Unmarshal(archive.Files[0].Data, &s); err != nil {
		t.Fatal(err)
	}
	s.Cluster.Annotations = map[string]string{clusterv1.EtcdRestoreAnnotation: `{"id":1,"step":"Done","snapshot":{"name":"s"}}`}
	s.Etcd.Err = "the kubelet refuses the port-forward"
	for version, updated := range map[string]bool{"v1.36.0": true, s.ControlPlane.Spec.Version: false} {
		text := "{apiVersion: kubeadm.k8s.io/v1beta4, kind: ClusterConfiguration, kubernetesVersion: " + version + "}"
		s.Addons = Addons{Observed: true, KubeadmConfig: &ConfigData{Data: map[string]string{kubeadmConfigKey: text}}}
		if got := decideMachines(newState(s)).Outcome; (got.Reason == "UpdatingClusterConfiguration") != updated {
			t.Errorf("with data of %s: %s", version, got)
		}
	}
}
