// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func ownerReference(kind string, uid types.UID, controls bool) metav1.OwnerReference {
	return metav1.OwnerReference{APIVersion: clusterv1.GroupVersion.String(), Kind: kind, Name: string(uid), UID: uid, Controller: &controls}
}

func TestDescendantsOf(t *testing.T) {
	adopted := map[string]string{clusterv1.ClusterNameLabel: "c"}
	object := func(name string, labels map[string]string, owners ...metav1.OwnerReference) metav1.ObjectMeta {
		return metav1.ObjectMeta{Name: name, UID: types.UID(name), Labels: labels, OwnerReferences: owners}
	}
	cluster, another := ownerReference("Cluster", "c", false), ownerReference("Cluster", "earlier", false)
	candidates := Descendants{
		MachineDeployments: []*clusterv1.MachineDeployment{
			{ObjectMeta: object("owned", adopted, cluster)},
			{ObjectMeta: object("orphaned", adopted)},
			{ObjectMeta: object("new", nil)},
			{ObjectMeta: object("foreign", adopted, another)},
			{ObjectMeta: object("shared", adopted, another, cluster)},
		},
		MachineSets: []*clusterv1.MachineSet{
			{ObjectMeta: object("owned-1", adopted, ownerReference("MachineDeployment", "owned", true))},
			{ObjectMeta: object("orphaned-1", adopted, ownerReference("MachineDeployment", "orphaned", true))},
			{ObjectMeta: object("standalone", adopted, cluster)},
		},
		Machines: []*clusterv1.Machine{
			{ObjectMeta: object("owned-1-a", adopted, ownerReference("MachineSet", "owned-1", true))},
			{ObjectMeta: object("orphaned-1-a", adopted, ownerReference("MachineSet", "orphaned-1", true))},
			{ObjectMeta: object("control-plane-a", adopted, ownerReference("KubeadmControlPlane", "control-plane", true))},
			{ObjectMeta: object("other", adopted, ownerReference("KubeadmControlPlane", "gone", true))},
		},
	}
	all := "owned orphaned new foreign shared owned-1 orphaned-1 standalone owned-1-a orphaned-1-a control-plane-a other"
	for _, test := range []struct {
		name         string
		finalizers   []string
		deleted      bool
		controlPlane *metav1.ObjectMeta
		want         string
	}{
		{name: "the Cluster is not deleted", want: all},
		{name: "deleted with its control plane", deleted: true, controlPlane: &metav1.ObjectMeta{UID: "control-plane", OwnerReferences: []metav1.OwnerReference{cluster}},
			want: "owned new shared owned-1 standalone owned-1-a control-plane-a other"},
		{name: "deleted, the control plane was orphaned", deleted: true, controlPlane: &metav1.ObjectMeta{UID: "control-plane", Labels: adopted},
			want: "owned new shared owned-1 standalone owned-1-a other"},
		{name: "deleted with --cascade=orphan", deleted: true, finalizers: []string{metav1.FinalizerOrphanDependents},
			controlPlane: &metav1.ObjectMeta{UID: "control-plane", OwnerReferences: []metav1.OwnerReference{cluster}}, want: "other"},
	} {
		deleted := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", UID: "c", Finalizers: test.finalizers}}
		if test.deleted {
			deleted.DeletionTimestamp = &metav1.Time{}
		}
		var controlPlane metav1.Object
		if test.controlPlane != nil {
			controlPlane = test.controlPlane
		}
		descendants := DescendantsOf(deleted, controlPlane, candidates)
		var got []string
		for _, deployment := range descendants.MachineDeployments {
			got = append(got, deployment.Name)
		}
		for _, set := range descendants.MachineSets {
			got = append(got, set.Name)
		}
		got = append(got, namesOf(descendants.Machines)...)
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: descendants %q, want %q", test.name, got, test.want)
		}
	}
}
