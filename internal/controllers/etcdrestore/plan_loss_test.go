// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
)

func TestLostWorkersAndDisks(t *testing.T) {
	for want, test := range map[string]struct {
		controlPlane restore.State
		request      restore.Request
	}{
		"workers [gone silent], disks [cp gone silent], unfenced [silent]":    {restore.Gone, restore.Request{Whole: true, Asks: true}},
		"workers [gone silent], disks [cp gone silent], unfenced [cp silent]": {restore.Silent, restore.Request{Whole: true, Asks: true}},
		"workers [gone], disks [cp gone], unfenced []":                        {restore.Silent, restore.Request{Whole: true, Fenced: []string{"node-cp"}}},
		"workers [gone silent], disks [cp gone silent], unfenced []":          {restore.Gone, restore.Request{Whole: true, Fenced: []string{"silent", "alive"}}},
		"workers [], disks [], unfenced []":                                   {restore.Stopped, restore.Request{Whole: true, Asks: true}},
		"workers [], disks [], unfenced [cp]":                                 {restore.Silent, restore.Request{}},
	} {
		snapshot := Snapshot{Cluster: &clusterv1.Cluster{}, Members: map[string]restore.Member{
			"alive": {State: restore.Empty}, "cp": {State: test.controlPlane}, "gone": {State: restore.Gone}, "silent": {State: restore.Silent},
		}}
		for _, name := range []string{"alive", "cp", "gone", "silent"} {
			machine := &clusterv1.Machine{}
			machine.Name, machine.Spec.ProviderID, machine.Spec.Bootstrap.DataSecretName, machine.Status.NodeRef.Name = name, name, &name, "node-"+name
			if snapshot.Machines = append(snapshot.Machines, machine); name == "cp" {
				machine.Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
			}
		}
		s := newState(snapshot)
		p := assignRoles(s, test.request)
		addWorkers(s, test.request, &p)
		addDisks(s, test.request, &p)
		if got := fmt.Sprintf("workers %v, disks %v, unfenced %v", p.Workers, p.Disks, p.Unfenced); got != want {
			t.Errorf("got %s; want %s", got, want)
		}
	}
}

// The Machine is younger than the earlier restore, which has left the claim a.
func TestVolumesOfEarlierRestore(t *testing.T) {
	machine := &clusterv1.Machine{}
	machine.CreationTimestamp, machine.Spec.ProviderID, machine.Status.NodeRef.Name = metav1.Unix(200, 0), "id", "young"
	for step, want := range map[restore.Step]string{restore.Done: "[shop/a shop/c]", restore.Registering: "[shop/a shop/b shop/c]"} {
		s := newState(Snapshot{Cluster: &clusterv1.Cluster{}, Machines: []*clusterv1.Machine{machine}})
		s.Workload.Value.Claims = map[string][]string{"young": {"shop/a", "shop/b"}, "gone": {"shop/c"}}
		s.last = &restore.Record{ID: 100, Step: step, Volumes: &restore.Volumes{Since: 100, Claims: []string{"shop/a", "shop/deleted"}}}
		s.running = &restore.Record{ID: 300}
		s.running.Volumes = pendingVolumes(s, *s.running)
		if got := fmt.Sprint(strandedClaims(s).Claims); got != want {
			t.Errorf("after the step %s: got %s, want %s", step, got, want)
		}
	}
}
