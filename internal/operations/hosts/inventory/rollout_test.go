// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// fleet builds a cluster at v1.36.0. Each group selects the Hosts that have its name as a label; the control plane is "cp".
type fleet struct {
	objects []*unstructured.Unstructured
	hosts   []client.Object
	// topology has the fields of the Cluster's spec.topology.
	topology string
}

func (f *fleet) object(kind schema.GroupVersionKind, name, spec string, owner ...string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal(fmt.Appendf(nil, "{apiVersion: %s, kind: %s, spec: {%s}}", kind.GroupVersion(), kind.Kind, spec), object); err != nil {
		panic(err)
	}
	object.SetNamespace("default")
	object.SetName(name)
	object.SetUID(types.UID(kind.Kind + name))
	for _, uid := range owner {
		object.SetOwnerReferences([]metav1.OwnerReference{{UID: types.UID(uid), Controller: new(true)}})
	}
	f.objects = append(f.objects, object)
	return object
}

func (f *fleet) host(phase hostsv1.ClaimPhase, labels ...string) *hostsv1.Host {
	host := hostIn(fmt.Sprint("h", len(f.hosts)), hostsv1.HostAvailable, phase)
	host.Status.System.Architecture, host.Spec.IgnoreChecks = "amd64", []hostsv1.Check{hostsv1.CheckSize}
	for _, label := range labels {
		metav1.SetMetaDataLabel(&host.ObjectMeta, label, "")
	}
	f.hosts = append(f.hosts, host)
	return host
}

func hostRef(kind, name string) string {
	return fmt.Sprintf("infrastructureRef: {apiGroup: %s, kind: %s, name: %s}", hostsv1.GroupVersion.Group, kind, name)
}

// group adds machines on Hosts that also fit the groups in others.
func (f *fleet) group(name string, replicas int, rollingUpdate string, others ...string) {
	f.object(clustertree.HostMachineTemplateKind, name, fmt.Sprintf(`template: {spec: {hostSelector: {matchLabels: {%s: ""}}}}`, name))
	common := fmt.Sprintf("clusterName: demo, replicas: %d, rollout: {strategy: {rollingUpdate: {%s}}}, ", replicas, rollingUpdate)
	template := "{spec: {" + hostRef(hostsv1.HostMachineTemplateKind, name) + "}}"
	if name == "cp" {
		f.object(clustertree.KubeadmControlPlaneKind, name, common+"machineTemplate: "+template)
	} else {
		f.object(clustertree.MachineDeploymentKind, name, common+"template: "+template)
		f.object(clustertree.MachineSetKind, name, "clusterName: demo", "MachineDeployment"+name)
	}
	for range replicas {
		f.machine(name, "v1.36.0", others...)
	}
}

func (f *fleet) machine(group, version string, others ...string) {
	host := f.host(hostsv1.ClaimActive, append(others, group)...).Name
	f.object(clustertree.HostMachineKind, host, "claim: {host: "+host+"}")
	machine := f.object(clustertree.MachineKind, host, "clusterName: demo, version: "+version+", "+hostRef(hostsv1.HostMachineKind, host), "MachineSet"+group)
	if group == "cp" {
		machine.SetLabels(map[string]string{clusterv1.MachineControlPlaneLabel: ""})
	}
}

func (f *fleet) check(t *testing.T, r Rollout) ([]string, error) {
	f.object(clustertree.ClusterKind, "demo", "controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: cp}, "+
		hostRef(hostsv1.HostClusterKind, "demo")+", topology: {"+f.topology+"}")
	read := func(kind schema.GroupKind, name string) (*unstructured.Unstructured, error) {
		for _, object := range f.objects {
			if object.GetKind() == kind.Kind && object.GetName() == name {
				return object, nil
			}
		}
		return nil, nil
	}
	return CheckRollout(t.Context(), newBench(t, f.hosts...).Client, must(clustertree.New(f.objects, "demo")), read, r)
}

func TestCheckRollout(t *testing.T) {
	for _, test := range []struct {
		name, refusal string
		build         func(*fleet)
	}{
		{"one spare for all", "", func(f *fleet) {
			f.group("cp", 3, "", "a", "b")
			f.group("a", 2, "", "b")
			f.group("b", 1, "", "a")
			f.host("", "cp", "a", "b")
		}},
		{"a pinned group needs no spare", "", func(f *fleet) {
			f.group("cp", 3, "maxSurge: 0")
			first := len(f.objects)
			f.group("a", 1, "")
			for _, object := range f.objects[first:] {
				object.SetLabels(map[string]string{clusterv1.ClusterTopologyMachineDeploymentNameLabel: "a"})
			}
			f.topology = "workers: {machineDeployments: [{name: a, version: v1.36.0}]}"
		}},
		{"no spare",
			`kubectl patch kubeadmcontrolplane cp --type merge -p '{"spec":{"rollout":{"strategy":{"type":"RollingUpdate","rollingUpdate":{"maxSurge":0}}}}}'`,
			func(f *fleet) { f.group("cp", 3, ""); f.host("", "other") }},
		{"single control plane", "only machine has all data", func(f *fleet) { f.group("cp", 1, "") }},
		{"advice", "--in-place", func(f *fleet) { f.group("a", 1, "") }},
		{"in place", "", func(f *fleet) {
			f.group("cp", 1, "")
			f.objects[1].SetAnnotations(map[string]string{inplace.StrategyAnnotation: string(inplace.IfPossible)})
		}},
		{"old machines go first", "", func(f *fleet) {
			f.group("cp", 3, "maxSurge: 0")
			f.group("a", 2, "maxSurge: 1, maxUnavailable: 50%")
			f.group("empty", 0, "")
		}},
		{"a percentage rounds down", `"maxSurge":0,"maxUnavailable":1`, func(f *fleet) { f.group("a", 2, "maxUnavailable: 25%") }},
		{"the control plane keeps the spare", "MachineDeployment a needs a spare",
			func(f *fleet) { f.group("cp", 1, ""); f.group("a", 1, ""); f.host("", "cp", "a") }},
		{"other workers may keep the spare", "MachineDeployment a needs a spare",
			func(f *fleet) { f.group("a", 1, "", "b"); f.group("b", 1, ""); f.host("", "a", "b") }},
		{"the spare is in use by this rollout", "", func(f *fleet) { f.group("cp", 3, ""); f.machine("cp", "v1.37.0") }},
		{"the spare is being cleaned", "", func(f *fleet) { f.group("cp", 1, ""); f.host(hostsv1.ClaimReleasing, "cp") }},
		{"an old host is off", "too few Hosts", func(f *fleet) {
			f.group("a", 2, "maxSurge: 0")
			f.hosts[0].(*hostsv1.Host).Status.Conditions = []metav1.Condition{{Type: hostsv1.ReachableCondition, Status: metav1.ConditionFalse}}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := &fleet{}
			test.build(f)
			architectures, err := f.check(t, Rollout{Version: "v1.37.0"})
			if test.refusal != "" {
				wantError(t, err, test.refusal, "slipway host add")
			} else if err != nil || strings.Join(architectures, ",") != "amd64" {
				t.Errorf("architectures %q, error %v", architectures, err)
			}
		})
	}
}

func TestRolloutSelectsGroups(t *testing.T) {
	check := func(r Rollout) ([]string, error) {
		f := &fleet{}
		f.group("cp", 1, "")
		f.group("a", 1, "")
		f.host("", "cp").Status.System.Architecture = "arm64"
		return f.check(t, r)
	}
	for _, r := range []Rollout{{Version: "v1.36.0"}, {Version: "v1.37.0", ControlPlaneOnly: true}, {Restart: &metav1.ObjectMeta{UID: "KubeadmControlPlanecp"}}} {
		if architectures, err := check(r); err != nil || len(architectures) != 2 {
			t.Errorf("%+v: architectures %q, error %v", r, architectures, err)
		}
	}
	_, err := check(Rollout{Restart: &metav1.ObjectMeta{UID: "MachineDeploymenta"}})
	wantError(t, err, "MachineDeployment a needs a spare")
}

func TestRolloutKeepsTheHostOfTheEndpoint(t *testing.T) {
	for _, strategy := range []inplace.Strategy{"", inplace.Only} {
		f := &fleet{}
		f.object(clustertree.HostClusterKind, "demo", "endpointType: Host, controlPlaneEndpoint: {host: 192.0.2.1}")
		f.group("cp", 1, "")
		f.host("", "cp")
		if _, err := f.check(t, Rollout{Version: "v1.37.0", Strategy: strategy}); strategy == "" {
			wantError(t, err, "neither grow nor be replaced", "--in-place")
		} else if err != nil {
			t.Error(err)
		}
	}
}
