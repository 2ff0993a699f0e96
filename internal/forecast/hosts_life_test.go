// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
)

const (
	createdControlPlane = "apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, metadata: {namespace: default, name: demo-control-plane"
	createdWorkers      = "apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {namespace: default, name: demo-workers"
)

// createdOnHosts returns a cluster of slipway create cluster without a spare Host.
func createdOnHosts(t *testing.T, controlPlanes, workers int32) *Simulator {
	t.Helper()
	return createdWithEndpoint(t, controlPlanes, workers, hostsv1.HostClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "192.0.2.100", Port: 6443}})
}

func createdWithEndpoint(t *testing.T, controlPlanes, workers int32, spec hostsv1.HostClusterSpec, more ...Controller) *Simulator {
	t.Helper()
	s := appliedOnHosts(t, controlPlanes, workers, spec, more...)
	s.run(t)
	return s
}

func appliedOnHosts(t *testing.T, controlPlanes, workers int32, spec hostsv1.HostClusterSpec, more ...Controller) *Simulator {
	t.Helper()
	s := newSimulatorWith(t, Options{Controllers: append(withHealthChecks(), more...)})
	for number := range int(controlPlanes + workers) {
		s.addHosts(t, number+1)
	}
	for _, object := range creation.Manifests(creation.Spec{
		Namespace: "default", Name: "demo", Version: "v1.36.0", ControlPlanes: controlPlanes, Workers: workers, HealthChecks: true,
		PodCIDR: creation.DefaultPodCIDR, ServiceCIDR: creation.DefaultServiceCIDR,
		Hosts: &spec,
	}) {
		if object.GetKind() == "KubeadmControlPlane" { // RSA keys are slow
			_ = unstructured.SetNestedField(object.Object, "ECDSA-P256", "spec", "kubeadmConfigSpec", "clusterConfiguration", "encryptionAlgorithm")
		}
		if err := s.Apply(object, "create", true); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// change applies more metadata and a spec to an object.
func (s *Simulator) change(t *testing.T, object, metadata, spec string) {
	t.Helper()
	s.forceApply(t, fmt.Sprintf("{%s, %s}, spec: {%s}}", object, metadata, spec))
	s.run(t)
}

// wait is for a Machine without a Host, with which a run never ends, because its token is refreshed.
func (s *Simulator) wait(t *testing.T, after time.Duration) {
	t.Helper()
	s.now = s.now.Add(after)
	s.rounds(t, 20)
}

func (s *Simulator) expectMachines(t *testing.T, when string, want []string) {
	t.Helper()
	if got := machines.Names(s.machineObjects()); !slices.Equal(got, want) {
		t.Fatalf("%s the Machines are %v, want %v", when, got, want)
	}
}

func TestCertificatesRenewWithoutASpareHost(t *testing.T) {
	for _, controlPlanes := range []int32{1, 3} {
		s := createdOnHosts(t, controlPlanes, 0)
		first := machines.Names(s.machineObjects())
		for _, days := range []time.Duration{170, 166, 35, 150, 152, 35} {
			s.now = s.now.Add(days * day)
			if expired := s.expiredCertificates(t); len(expired) > 0 {
				t.Fatalf("at %s these have expired: %v", s.Now(), expired)
			}
			s.run(t)
			s.expectMachines(t, fmt.Sprint("at ", s.Now()), first)
			if condition := s.certificatesExpiring(t); condition.Reason != clusterv1.NotExpiringReason {
				t.Fatalf("at %s: %s", s.Now(), condition.Message)
			}
		}
	}
}

func TestUpgradeOnHostsReplacesAlsoWhenCertificatesAreDue(t *testing.T) {
	s := createdOnHosts(t, 1, 0)
	old := s.machineObjects()[0].Name
	s.addHosts(t, 9)
	s.now = s.now.Add(340 * day)
	s.change(t, createdControlPlane, "", "version: v1.36.1")
	if now := s.machineObjects(); len(now) != 1 || now[0].Name == old {
		t.Errorf("the Machines are %v, want a successor of %s", machines.Names(now), old)
	}
}

// Without the annotation, this is the state in which earlier versions have left a cluster.
func TestRenewalThatWaitsForAHost(t *testing.T) {
	for _, cure := range []string{"", "annotations: {slipway.dev/update-strategy: InPlaceIfPossible}"} {
		s := createdOnHosts(t, 1, 0)
		first := machines.Names(s.machineObjects())
		s.change(t, createdControlPlane, "annotations: {slipway.dev/update-strategy: Replace}", "replicas: 1")
		s.wait(t, 336*day)
		s.wait(t, 2*day)
		if warning := s.certificatesExpiring(t).Message; !strings.Contains(warning, "slipway.dev/update-strategy=InPlaceIfPossible") {
			t.Errorf("the warning names no way without a Host: %s", warning)
		}
		s.change(t, createdControlPlane, cure, "replicas: 1")
		s.expectMachines(t, "after the renewal", first)
		if condition := s.certificatesExpiring(t); condition.Reason != clusterv1.NotExpiringReason {
			t.Errorf("with %q: %s", cure, condition.Message)
		}
	}
}

func TestOwnersRepairOnlyWithASpareHost(t *testing.T) {
	for _, controlPlane := range []bool{false, true} {
		s := createdOnHosts(t, 3, 1)
		all := s.machineObjects()
		failed := all[slices.IndexFunc(all, func(machine *clusterv1.Machine) bool { return machines.IsControlPlane(machine) == controlPlane })]
		s.switchOff(failed)
		s.run(t)
		s.wait(t, time.Hour)
		s.expectMachines(t, "without a spare", machines.Names(all))
		s.addHosts(t, 9)
		s.run(t)
		if now := s.machineObjects(); int(machines.Count(now).Ready) != len(all) || slices.Contains(machines.Names(now), failed.Name) {
			t.Errorf("Machine %s is not replaced on the spare:\n%s", failed.Name, s.Report(true).Text())
		}
	}
}

func TestFailedUpdateIsRepairedOnlyWithASpareHost(t *testing.T) {
	s := createdOnHosts(t, 1, 1)
	const inPlace = "annotations: {slipway.dev/update-strategy: InPlaceIfPossible}"
	first := machines.Names(s.machineObjects())
	s.change(t, createdControlPlane, inPlace, "version: v1.36.1")
	s.forceApply(t, fmt.Sprintf("{%s, %s}, spec: {template: {spec: {version: v1.36.1}}}}", createdWorkers, inPlace))
	for rounds := 0; inplace.RecordOf(s.machineObjects()[1]).Step != inplace.Verifying; rounds++ {
		if s.rounds(t, 1); rounds > 100 {
			t.Fatal("the worker is not updated")
		}
	}
	worker := s.machineObjects()[1]
	record := inplace.RecordOf(worker).At(inplace.Failed, s.now)
	record.Damaged, record.Problem = true, "the host is off"
	s.Store.MustModify(s.Store.Find(kindOf(s.Store, worker).GroupKind(), client.ObjectKeyFromObject(worker)), "", func(content map[string]any) {
		text, _ := json.Marshal(record)
		_ = unstructured.SetNestedField(content, string(text), "metadata", "annotations", inplace.RecordAnnotation)
	})
	s.switchOff(worker)
	s.run(t)
	s.expectMachines(t, "without a spare", first)
	s.addHosts(t, 9)
	s.run(t)
	if now := s.machineObjects(); machines.Count(now).Ready != 2 || now[1].Name == worker.Name {
		t.Errorf("the worker is not replaced on the spare:\n%s", s.Report(true).Text())
	}
}

func (s *Simulator) switchOff(machine *clusterv1.Machine) {
	s.clusters[demoKey].stopHost(machine.Spec.ProviderID)
	key := client.ObjectKeyFromObject(s.hostOf(s.providerObject(machine.Spec.InfrastructureRef, machine.Namespace)))
	s.Store.MustModify(s.Store.Find(hosts.HostKind.GroupKind(), key), statusSubresource, func(content map[string]any) {
		silent := conditions.Update(nil, 1, s.now, conditions.False(hostsv1.ReachableCondition, hostsv1.HostUnreachableReason, ""))
		_ = unstructured.SetNestedField(content, toJSONValue(silent), "status", "conditions")
	})
}

func TestControlPlaneRunsPodsWithoutWorkers(t *testing.T) {
	s := createdOnHosts(t, 1, 0)
	expect := func(when string, want corev1.TaintEffect) {
		t.Helper()
		machine := s.machineObjects()[0]
		node := &corev1.Node{}
		err := s.clusters[demoKey].store.Get(t.Context(), client.ObjectKey{Name: machine.Status.NodeRef.Name}, node)
		if taints := node.Spec.Taints; err != nil || len(taints) != 1 || taints[0].Effect != want {
			t.Errorf("%s: Node %s has the taints %v (%v), want %s", when, node.Name, taints, err, want)
		}
		if !conditions.HasStatus(machine.Status.Conditions, "NodeKubeadmLabelsAndTaintsSet", metav1.ConditionTrue) {
			t.Errorf("%s: the control plane objects to the taints", when)
		}
	}
	expect("no workers", corev1.TaintEffectPreferNoSchedule)
	s.forceApply(t, "{"+createdWorkers+"}, spec: {replicas: 1}}")
	s.wait(t, 0)
	expect("a worker without a Host", corev1.TaintEffectPreferNoSchedule)
	s.addHosts(t, 9)
	s.run(t)
	expect("a ready worker", corev1.TaintEffectNoSchedule)
	s.change(t, createdWorkers, "", "replicas: 0")
	expect("no workers again", corev1.TaintEffectPreferNoSchedule)
	s.change(t, createdControlPlane, "", "version: v1.36.1")
	expect("after a rollout", corev1.TaintEffectPreferNoSchedule)
	s.forceApply(t, `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster,
  metadata: {namespace: default, name: demo, annotations: {slipway.dev/run-pods-without-workers: "false"}}}`)
	s.run(t)
	expect("switched off", corev1.TaintEffectNoSchedule)
}
