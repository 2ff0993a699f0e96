// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/etcdrestore"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// A free Host must not take the place of the one that has the endpoint.
func TestControlPlaneAtTheEndpointStays(t *testing.T) {
	s := createdWithEndpoint(t, 1, 1, hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost})
	s.addHosts(t, 8, 9)
	first := machines.Names(s.machineObjects())
	blocked := func(spec string) {
		t.Helper()
		s.forceApply(t, "{"+createdControlPlane+"}, spec: {"+spec+"}}")
		s.wait(t, time.Minute)
		if report := s.Report(true).Text(); !strings.Contains(report, hosts.FixedControlPlane) || machines.Deleting(s.machineObjects()[0]) {
			t.Fatalf("%s is not blocked:\n%s", spec, report)
		}
	}
	cluster := &clusterv1.Cluster{}
	if err := s.Store.Get(t.Context(), demoKey, cluster); err != nil {
		t.Fatal(err)
	}
	if refusal, err := rotation.Refusal(t.Context(), s.Store, cluster, s.now); !strings.Contains(refusal, hosts.FixedControlPlane) {
		t.Errorf("rotation: %q, %v", refusal, err)
	}
	s.now = s.now.Add(340 * day)
	s.run(t)
	s.expectMachines(t, "after the renewal", first)
	if condition := s.certificatesExpiring(t); condition.Reason != clusterv1.NotExpiringReason {
		t.Error(condition.Message)
	}
	blocked("replicas: 3")
	s.change(t, createdControlPlane, "", "replicas: 1")
	s.expectMachines(t, "with one replica again", first)
	blocked("replicas: 1, version: v1.36.1")
	s.change(t, createdControlPlane, "annotations: {slipway.dev/update-strategy: InPlaceOnly}", "replicas: 1, version: v1.36.1")
	if s.expectMachines(t, "after the upgrade", first); s.machineObjects()[0].Spec.Version != "v1.36.1" {
		t.Error("the upgrade in place has not happened")
	}
	s.switchOff(s.machineObjects()[0])
	s.wait(t, 0)
	s.wait(t, time.Hour)
	if s.expectMachines(t, "while its host is off", first); machines.Deleting(s.machineObjects()[0]) {
		t.Error("a repair deletes the only control plane")
	}
}

func TestEndpointOfAHostSurvivesMoves(t *testing.T) {
	s := createdWithEndpoint(t, 1, 1, hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost})
	s.addHosts(t, 8, 9)
	first, endpoint := machines.Names(s.machineObjects()), s.findCluster(demoKey).Spec.ControlPlaneEndpoint
	s.forceApply(t, "{"+createdControlPlane+", annotations: {slipway.dev/update-strategy: InPlaceOnly}}, spec: {version: v1.36.1}}")
	s.moveUntilSettled(t, 4)
	s.expectMachines(t, "after the moves", first)
	if now, version := s.findCluster(demoKey).Spec.ControlPlaneEndpoint, s.machineObjects()[0].Spec.Version; now != endpoint || version != "v1.36.1" {
		t.Errorf("the control plane has %s at %v, want v1.36.1 at %v", version, now, endpoint)
	}
}

func TestWorkerLeavesTheEndpointOfAnotherCluster(t *testing.T) {
	s := createdOnHosts(t, 1, 0)
	s.addHosts(t, 9)
	s.forceApply(t, `{apiVersion: infrastructure.slipway.dev/v1alpha1, kind: HostCluster, metadata: {namespace: default, name: other},
  spec: {endpointType: Host, controlPlaneEndpoint: {host: 192.0.2.9, port: 6443}}}`)
	s.forceApply(t, "{"+createdWorkers+"}, spec: {replicas: 1}}")
	s.wait(t, 0)
	expectText(t, s.Report(true).Text(), "no Host fits")
}

// restoreSystems has one snapshot, and the etcd members of a cluster with one control plane.
type restoreSystems struct{ *Simulator }

func (r *restoreSystems) Inspect(_ context.Context, list []*clusterv1.Machine) map[string]restore.Member {
	members := map[string]restore.Member{}
	for _, machine := range list {
		state, object := restore.Silent, r.providerObject(machine.Spec.InfrastructureRef, machine.Namespace)
		if h := r.clusters[demoKey].hosts[machine.Spec.ProviderID]; h != nil && !h.stopped {
			state = restore.Running
		} else if h == nil && object != nil && r.hostOf(object) != nil {
			state = restore.Empty
		}
		members[machine.Name] = restore.Member{State: state}
	}
	return members
}

func (*restoreSystems) FindSnapshot(_ context.Context, _ *clusterv1.Cluster, _, version string, _ bootstrapv1.KubeadmConfigSpec) (restore.Snapshot, error) {
	return restore.Snapshot{Name: "last", KubernetesVersion: version}, nil
}

func (*restoreSystems) Unattended(context.Context, *clusterv1.Cluster) bool { return false }

func (r *restoreSystems) Operate(_ context.Context, operation plan.Operation) error {
	if _, installs := operation.(restore.Install); installs {
		c := r.clusters[demoKey]
		c.initialized, c.members = true, etcdMembers{failures: map[string]string{}}
		raised := c.store.All(configMapKind.GroupKind())[0].DeepCopy() // a restore raises the revision
		raised.SetResourceVersion(fmt.Sprint(int64(1) << 62))
		c.store.Load(raised)
		clear(r.reconciles)
	}
	return nil
}

// request returns the controller's answer; nil if the restore has begun.
func (r *restoreSystems) request(t *testing.T, request restore.Request) *restore.Request {
	t.Helper()
	r.forceApply(t, fmt.Sprintf("{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo, annotations: {%s: %q}}}",
		clusterv1.EtcdRestoreRequestAnnotation, restore.Encode(request)))
	r.wait(t, 0)
	answer, _ := restore.RequestOf(r.findCluster(demoKey))
	return answer
}

// This follows the manual for a lost host, and for a deleted Machine.
func TestRecoveryReturnsToTheHostOfTheEndpoint(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		s := &restoreSystems{}
		s.Simulator = createdWithEndpoint(t, 1, 1, hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost},
			newController(etcdrestore.Controller(s, engine.Key{})))
		s.operators[restore.System] = s
		s.addHosts(t, 9)
		old := s.machineObjects()[0]
		fenced, host := old.Name, s.hostOf(s.providerObject(old.Spec.InfrastructureRef, old.Namespace))
		if deleted {
			if err := s.Store.Delete(t.Context(), old.DeepCopy()); err != nil {
				t.Fatal(err)
			}
			s.wait(t, 0)
			if s.wait(t, time.Hour); s.clusters[demoKey].hosts[old.Spec.ProviderID].stopped {
				t.Fatal("the deletion has stopped the only member of etcd")
			}
			_, fenced, _ = strings.Cut(s.request(t, restore.Request{ID: "1", Snapshot: "last"}).Refusal, "--fenced ")
		}
		s.switchOff(old)
		s.clusters[demoKey].initialized = false
		answer := s.request(t, restore.Request{ID: "2", Fenced: strings.Split(fenced, ",")})
		expectText(t, restore.Encode(*answer), "slipway host release")
		answer.Approved = true
		if refused := s.request(t, *answer); refused != nil {
			t.Fatalf("after %s: %s", restore.Encode(*answer), refused.Refusal)
		}
		s.wait(t, time.Hour)
		expectText(t, s.Report(true).Text(), "the control plane needs Host "+host.Name)
		s.setClaim(host, nil, hostsv1.HostAvailable)
		for range 4 {
			s.wait(t, 3*time.Minute)
		}
		cluster, now := s.findCluster(demoKey), s.machineObjects()
		if restore.InProgress(cluster) || len(now) != 2 || slices.Contains(machines.Names(now), old.Name) || !hosts.IsEndpoint(cluster, now[0]) {
			t.Fatalf("deleted: %t; the cluster has not recovered:\n%s", deleted, s.Report(true).Text())
		}
	}
}
