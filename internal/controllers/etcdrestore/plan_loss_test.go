// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"fmt"
	"testing"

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
