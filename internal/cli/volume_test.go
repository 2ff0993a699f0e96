// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

func TestVolumeCommands(t *testing.T) {
	running, m := useManagementCluster(t)
	c := commandLine{t, m, running.KubeconfigPath()}
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "shop"}, Spec: clusterv1.ClusterSpec{Paused: new(true)}}
	cluster.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerCluster", Name: "shop"}
	record := volumes.Encode("a", []volumes.Volume{{Name: "pvc-1", Claim: "shop/data"}, {Name: "disk", Claim: "shop/cache", Foreign: true}})
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: "a",
			Labels: map[string]string{clusterv1.ClusterNameLabel: "shop"}, Annotations: map[string]string{volumes.RecordAnnotation: record},
		},
		Spec: clusterv1.MachineSpec{ClusterName: "shop", Bootstrap: clusterv1.Bootstrap{DataSecretName: new("a")}, InfrastructureRef: cluster.Spec.InfrastructureRef},
	}
	machine.Spec.InfrastructureRef.Kind = "DockerMachine"
	if err := errors.Join(m.client.Create(t.Context(), cluster), m.client.Create(t.Context(), machine)); err != nil {
		t.Fatal(err)
	}
	c.expect("volume discard a", 1, "shop/data", "pass --yes")
	c.expect("volume discard data --yes", 1, "slipway volume list")
	c.expect("volume list shop", 0, "shop/data", "Guarded", "Unguarded")
	c.expect("volume list", 0, "shop/data")
	c.expect("volume list -n kube-system", 2, "slipway volume list CLUSTER")
	c.expect("volume restore", 2, "--missing")
	c.expect("volume restore shop/* --from 5e0c7a31", 2, "for one claim")
	c.expect("volume restore shop/[*", 2, "names no claims")
	c.expect("volume restore --missing --overwrite", 2, "overwrites no data")
	c.expect("volume restore shop/data --dry-run", 2, "has none")
	c.expect("volume drill", 1, "no VolumePolicy with backups")
	c.expect("volume discard a -n default --yes", 0, "withdraw")
	c.expect("volume list shop -o json", 0, `"Discarded"`, `!"Guarded"`)
	c.expect("volume discard a", 0, "No volume holds")
}

// On a terminal, the amount of one claim hides the detail of the phase.
func TestCauseOfAStandstillGetsALine(t *testing.T) {
	const cause = "shop/data: the Node cannot get the image shop:1"
	for _, columns := range []int{0, 40} {
		var out strings.Builder
		p := newProgress(&out, time.Now)
		p.showTask(storagev1.VolumeTaskStatus{Step: "Restoring", Bytes: 2 << 20, BytesDone: 1 << 20})
		p.columns = columns
		p.showTask(storagev1.VolumeTaskStatus{Step: "Restoring", Blocked: true, Message: cause})
		if p.done(""); !strings.Contains(out.String(), cause+"\n") {
			t.Errorf("with %d columns: %q", columns, &out)
		}
	}
}
