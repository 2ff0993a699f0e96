// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "default", Name: name} }

func machineWith(name string, claims ...string) *clusterv1.Machine {
	machine := &clusterv1.Machine{ObjectMeta: named(name)}
	var list []volumes.Volume
	for _, claim := range claims {
		list = append(list, volumes.Volume{Name: "pv-" + claim, Claim: claim})
	}
	machine.Annotations = map[string]string{volumes.RecordAnnotation: volumes.Encode(name, list)}
	machine.Spec.ClusterName, machine.Spec.InfrastructureRef.Kind, machine.Spec.InfrastructureRef.Name = "prod", hostsv1.HostMachineKind, name
	machine.Status.NodeRef.Name = "node-" + name
	return machine
}

func expectText(t *testing.T, got any, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			t.Errorf("%q is missing in: %v", part, got)
		}
	}
}

func TestPlanNamesEachPart(t *testing.T) {
	now := time.Date(2027, 1, 2, 12, 0, 0, 0, time.UTC)
	saved := func(claim string, age time.Duration) volumetasks.Backup {
		return volumetasks.Backup{Claim: claim, Time: now.Add(-age)}
	}
	p := Plan{Management: now.Add(-30 * time.Hour), machines: []*clusterv1.Machine{machineWith("a", "s/data", "s/cache"), machineWith("w", "s/stays")}}
	p.Proposal = restore.Proposal{
		Snapshot: &restore.Snapshot{Name: "x", Time: now.Add(-20 * time.Minute)},
		Lost:     []string{"a"}, Disks: []string{"a"}, Silent: []string{"a"}, Unfenced: []string{"a"},
	}
	p.assign([][]volumetasks.Backup{{saved("s/stays", time.Hour)}, {saved("s/data", 9*time.Hour), saved("s/young", 9*time.Hour)}})
	if got, want := fmt.Sprint(p.Parts(now)[1:]), "[[management cluster 30h restored from the backup of 2027-01-01T06:00:00Z] "+
		"[etcd 20m snapshot x of 2027-01-02T11:40:00Z] [s/data, s/young 9h volume backup of 2027-01-02T03:00:00Z] [s/cache - LOST: it has no backup]]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	expectText(t, p.Consequences(now), "The disk of a (node-a) may still have newer data, which is given up: s/cache, s/data")
	expectText(t, p.Question("prod"), "do not answer: a (node-a)", "are off and stay off", "and the volumes")
	expectText(t, p.Check(nil, false), "--fenced a")
	if err := p.Check(nil, true); err != nil {
		t.Errorf("the question does not cover the total loss: %v", err)
	}
	p.Survivors = []string{"b"}
	expectText(t, p.Check(nil, true), "would be lost", "slipway volume discard a")
}

func TestPlanOffersASnapshotWhileTheAPIAnswers(t *testing.T) {
	scheme := runtime.NewScheme()
	err := clusterv1.AddToScheme(scheme)
	store, failure := apistore.New("", scheme, time.Now, nil)
	if err != nil || failure != nil {
		t.Fatal(err, failure)
	}
	for _, status := range []metav1.ConditionStatus{metav1.ConditionTrue, metav1.ConditionFalse} {
		cluster := &clusterv1.Cluster{ObjectMeta: named("prod")}
		cluster.Status.Conditions = []metav1.Condition{{Type: clusterv1.RemoteConnectionProbeCondition, Status: status}}
		p, err := NewPlan(t.Context(), store, cluster, restore.Proposal{Snapshot: &restore.Snapshot{Name: "x"}})
		text := fmt.Sprint(p.Consequences(time.Now()))
		if offers := strings.Contains(text, "first, run: slipway snapshot create prod"); err != nil || offers != (status == metav1.ConditionTrue) {
			t.Errorf("the connection is %s: got %s, %v", status, text, err)
		}
		if p, err = NewPlan(t.Context(), store, cluster, restore.Proposal{Snapshot: p.Snapshot, Lost: []string{"a"}}); err != nil || len(p.Notes) > 0 {
			t.Errorf("without a machine, the notes are %v, %v", p.Notes, err)
		}
	}
}

func TestPlanChecksTheHostsFirst(t *testing.T) {
	cluster := &clusterv1.Cluster{ObjectMeta: named("prod")}
	cluster.Spec.ControlPlaneEndpoint.Host = "10.0.0.100"
	cluster.Spec.InfrastructureRef.Kind, cluster.Spec.InfrastructureRef.Name = hostsv1.HostClusterKind, "prod"
	claimed := func(check hostsv1.Check, reported ...metav1.Condition) (*hostsv1.Host, hostsv1.HostStatus) {
		host := &hostsv1.Host{ObjectMeta: named("old")}
		host.Spec.User, host.Spec.Address, host.Spec.Claim = "admin", "10.0.0.11", &hostsv1.HostClaim{ID: "1", Phase: hostsv1.ClaimActive}
		return host, hostsv1.HostStatus{Findings: []hostsv1.Finding{{Check: check, Severity: hostsv1.SeverityError}}, Conditions: reported}
	}
	reinstalled := conditions.True(hosts.ReinstalledCondition, "", "")
	reinstalled.ObservedGeneration = 1
	for want, test := range map[string]struct {
		old      hostsv1.Check
		reported []metav1.Condition
		spare    []string
	}{
		"can take the new Machines: old":                    {hostsv1.CheckClaim, []metav1.Condition{reinstalled}, nil},
		"can take the new Machines: new":                    {hostsv1.CheckConnection, nil, []string{"10.0.0.21/24"}},
		"can take the new Machines: new]":                   {hostsv1.CheckConnection, nil, []string{"10.0.1.21/24", "10.0.0.21/24"}},
		"keep its address 10.0.0.100, and these Hosts are":  {hostsv1.CheckConnection, nil, []string{"10.0.1.21/24"}},
		"run slipway host add admin@10.0.0.11, and repeat":  {hostsv1.CheckHostKey, nil, nil},
		"Some new Machines will wait, because no Host fits": {hostsv1.CheckConnection, nil, nil},
	} {
		scheme := runtime.NewScheme()
		err := errors.Join(clusterv1.AddToScheme(scheme), hostsv1.AddToScheme(scheme))
		store, failure := apistore.New("", scheme, time.Now, nil)
		machine, object := machineWith("a"), &hostsv1.HostMachine{ObjectMeta: named("a")}
		machine.Labels, object.Spec.Claim = map[string]string{clusterv1.MachineControlPlaneLabel: ""}, &hostsv1.MachineClaim{Host: "old", ID: "1"}
		for _, made := range []client.Object{machine, object, &hostsv1.HostCluster{ObjectMeta: named("prod")}} {
			err = errors.Join(err, store.Create(t.Context(), made))
		}
		add := func(host *hostsv1.Host, status hostsv1.HostStatus) {
			err = errors.Join(err, store.Create(t.Context(), host))
			host.Status = status
			err = errors.Join(err, store.Status().Update(t.Context(), host))
		}
		if add(claimed(test.old, test.reported...)); test.spare != nil {
			spare := &hostsv1.Host{ObjectMeta: named("new"), Spec: hostsv1.HostSpec{IgnoreChecks: []hostsv1.Check{hostsv1.CheckSize}}}
			add(spare, hostsv1.HostStatus{
				State: hostsv1.HostAvailable, System: hostsv1.HostSystem{Architecture: "amd64", NodeAddress: test.spare[0], OtherAddresses: test.spare[1:]},
			})
		}
		p, planErr := NewPlan(t.Context(), store, cluster, restore.Proposal{Lost: []string{"a"}, Unfenced: []string{"a"}})
		if err := errors.Join(err, failure, planErr); err != nil {
			t.Fatal(err)
		}
		if refusal := p.Check(nil, true); refusal != nil {
			expectText(t, refusal, want)
		} else {
			expectText(t, p.Consequences(time.Now()), want)
		}
	}
}

func TestPlanNamesTheAddressesThatLeave(t *testing.T) {
	cluster := &clusterv1.Cluster{ObjectMeta: named("prod")}
	cluster.Spec.InfrastructureRef.Kind, cluster.Spec.InfrastructureRef.Name = hostsv1.HostClusterKind, "prod"
	const ending = " no longer lead to the API; check DNS records, kubeconfigs and the firewalls of other systems."
	for endpointType, want := range map[hostsv1.EndpointType]string{
		hostsv1.EndpointName:      "[10.0.0.2 (Host b) may" + ending + " 10.0.0.1 (Host a) will" + ending + "]",
		hostsv1.EndpointVirtualIP: "[]", hostsv1.EndpointHost: "[]",
	} {
		scheme := runtime.NewScheme()
		err := errors.Join(clusterv1.AddToScheme(scheme), hostsv1.AddToScheme(scheme))
		store, failure := apistore.New("", scheme, time.Now, nil)
		infrastructure := &hostsv1.HostCluster{ObjectMeta: named("prod"), Spec: hostsv1.HostClusterSpec{EndpointType: endpointType}}
		err = errors.Join(err, failure, store.Create(t.Context(), infrastructure))
		for i, name := range []string{"a", "b", "c"} {
			machine, host := machineWith(name), &hostsv1.Host{ObjectMeta: named(name)}
			machine.Labels, host.Spec.Claim = map[string]string{clusterv1.MachineControlPlaneLabel: ""}, &hostsv1.HostClaim{Machine: name}
			err = errors.Join(err, store.Create(t.Context(), machine), store.Create(t.Context(), host))
			machine.Status.NodeRef.Name, host.Status.System.NodeAddress = name, fmt.Sprintf("10.0.0.%d/24", i+1)
			if name == "a" {
				host.Status.Conditions = []metav1.Condition{conditions.False(hostsv1.ReachableCondition, hostsv1.HostUnreachableReason, "")}
			}
			err = errors.Join(err, store.Status().Update(t.Context(), machine), store.Status().Update(t.Context(), host))
		}
		p, planErr := NewPlan(t.Context(), store, cluster, restore.Proposal{Lost: []string{"a"}, Survivors: []string{"b", "c"}, Target: "c"})
		if got := fmt.Sprint(p.Consequences(time.Now())[2:]); errors.Join(err, planErr) != nil || got != want {
			t.Errorf("%s: got %s, %v, %v", endpointType, got, err, planErr)
		}
	}
}

func TestRepeatedCommandContinuesWithTheVolumes(t *testing.T) {
	cluster := &clusterv1.Cluster{}
	follows := func(pending *restore.Volumes) bool {
		cluster.Annotations = map[string]string{clusterv1.EtcdRestoreAnnotation: restore.Encode(restore.Record{ID: 1, Step: restore.Done, Volumes: pending})}
		record, _ := Running(cluster, restore.Request{}, false)
		return record != nil
	}
	if pending := (&restore.Volumes{Since: 1}); !follows(pending) || follows(nil) {
		t.Error("the command must follow a restore until its volumes are back, and no longer")
	}
	cluster.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.EtcdQuorumLostCondition, "", "")}
	if follows(&restore.Volumes{Since: 1}) {
		t.Error("after a second loss, the command follows the first restore")
	}
}
