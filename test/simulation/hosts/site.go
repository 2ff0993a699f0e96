// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/host"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostcluster"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostmachine"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/test/simulation/core"
)

var hostClusterKind = hostsv1.GroupVersion.WithKind(hostsv1.HostClusterKind)

// site is a management cluster with the controllers for hosts. It plays the core controllers by the provider contract. All sites use
// the same names for their objects.
type site struct {
	*core.Simulation
	center *datacenter
	name   string
	// controlPlanes, workers and version are the requests of the user.
	controlPlanes, workers int
	version                string
	machinesCreated        int
	machinesScheduled      bool
	restores               int
	// arriving are the objects that a move has not created yet.
	arriving []*unstructured.Unstructured

	dropsConnections, lacksBundles int
	delaysCommandsUntil            time.Time
	rebootsInOperation             bool
	// missProviderIDsUntil is the time until which the next claim file stalls the HostMachines in the caches of all other processes.
	missProviderIDsUntil time.Time
}

// addHooks replaces the cloud and all controllers.
func (s *site) addHooks() {
	s.Attach(s)
	s.Side, s.Hooks.Environment = s.name, s.onChange
	s.Hooks.Controllers = append(s.Hooks.Controllers, func(_ []forecast.Controller, next bool) []forecast.Controller {
		return []forecast.Controller{
			core.Adapt(next, host.Controller(s)), core.Adapt(next, hostmachine.Controller(s)), core.Adapt(next, hostcluster.Controller()),
		}
	})
	s.Hooks.OnStart = append(s.Hooks.OnStart, func(_ *core.Process, operators map[string]engine.Operator) []forecast.Controller {
		operators[operations.System], operators[hostcare.System] = s, s
		return nil
	})
}

// useStore gives the site another API server, with the given objects.
func (s *site) useStore(objects []*unstructured.Unstructured) {
	for _, p := range slices.Clone(s.Processes) {
		p.Kill(": the management cluster is replaced")
	}
	s.restores++
	s.Store.OnChange, s.Store.Validate = nil, nil
	s.Store, s.History = s.Store.NewWithSameSchemas(fmt.Sprint(s.name, s.restores)), map[schema.GroupKind][]core.Change{}
	for _, object := range objects {
		s.Store.Load(object)
	}
	s.Store.OnChange, s.Store.Validate = s.Simulation.OnChange, s.validate
	s.scheduleMachines()
}

func (s *site) create(object client.Object) {
	object.SetNamespace(core.Namespace)
	if err := s.Store.Create(s.Runner.Context, object, client.FieldOwner("user")); err != nil {
		s.ReportViolation(core.InvariantSimulator, "create %s: %v", object.GetName(), err)
	}
}

func (s *site) createCluster(endpoint string) {
	s.create(&corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "key"}, Type: corev1.SecretTypeSSHAuth, Data: map[string][]byte{corev1.SSHAuthPrivateKey: []byte(core.PlantedSecret)},
	})
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: core.ClusterName}}
	cluster.Spec.InfrastructureRef = referenceTo(hostClusterKind, core.ClusterName)
	s.create(cluster)
	s.create(&hostsv1.HostCluster{
		ObjectMeta: metav1.ObjectMeta{Name: core.ClusterName, OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(cluster, core.ClusterKind)}},
		Spec:       hostsv1.HostClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: endpoint}},
	})
}

func referenceTo(kind schema.GroupVersionKind, name string) clusterv1.ContractVersionedObjectReference {
	return clusterv1.ContractVersionedObjectReference{APIGroup: kind.Group, Kind: kind.Kind, Name: name}
}

// addHosts creates the Hosts that are missing, and their key.
func (s *site) addHosts() {
	if s.Find(core.SecretKind, "key") == nil {
		s.create(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "key"}, Type: corev1.SecretTypeSSHAuth})
	}
	for i, one := range s.center.servers {
		if s.Find(hosts.HostKind, one.name) == nil {
			s.create(&hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Name: one.name}, Spec: hostsv1.HostSpec{
				SSHServer: hostsv1.SSHServer{Address: one.address, User: "root", KeySecret: "key", HostKey: one.hostKey()}, FailureDomain: fmt.Sprint("rack", i%2),
			}})
		}
	}
}

func (s *site) hosts() []*hostsv1.Host {
	return apistore.TypedObjects[hostsv1.Host](s.Store, hosts.HostKind)
}

func (s *site) hostMachines() []*hostsv1.HostMachine {
	return apistore.TypedObjects[hostsv1.HostMachine](s.Store, hosts.MachineKind)
}

func (s *site) scheduleMachines() {
	if !s.machinesScheduled {
		s.machinesScheduled = true
		s.After(s.RandomDuration(10*time.Millisecond, 2*time.Second), func() {
			s.machinesScheduled = false
			s.reconcileMachines()
		})
	}
}

// reconcileMachines replaces a Machine as soon as its deletion begins.
func (s *site) reconcileMachines() {
	cluster := s.Find(core.ClusterKind, core.ClusterName)
	if len(s.arriving) > 0 || core.IsPaused(s.Simulation, cluster) {
		return
	}
	if infrastructure := s.Find(hostClusterKind, core.ClusterName); core.StatusOf(infrastructure)["initialization"] != nil {
		s.setStatus(cluster, "initialization", map[string]any{"infrastructureProvisioned": true, "controlPlaneInitialized": true})
	}
	missing := map[bool]int{true: s.controlPlanes, false: s.workers}
	for _, machine := range apistore.TypedObjects[clusterv1.Machine](s.Store, core.MachineKind) {
		if controlPlane := machines.IsControlPlane(machine); !machines.Deleting(machine) {
			if missing[controlPlane]--; missing[controlPlane] < 0 {
				s.DeleteIfExists(core.MachineKind, machine.Name)
			}
		}
		s.reconcileMachine(machine)
	}
	for _, controlPlane := range []bool{true, false} {
		for range missing[controlPlane] {
			s.createMachine(controlPlane)
		}
	}
}

func (s *site) setStatus(object *unstructured.Unstructured, field string, value any) {
	s.Store.MustModify(object, "status", func(content map[string]any) { _ = unstructured.SetNestedField(content, value, "status", field) })
}

const coreFinalizer = core.UserFinalizerPrefix + "machine"

func (s *site) createMachine(controlPlane bool) {
	s.machinesCreated++
	name, labels := fmt.Sprint("m", s.machinesCreated), map[string]string{clusterv1.ClusterNameLabel: core.ClusterName}
	if controlPlane {
		labels[clusterv1.MachineControlPlaneLabel] = ""
	}
	s.Logf("%s: Machine %s is created; control plane: %t", s.name, name, controlPlane)
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels, Finalizers: []string{coreFinalizer}},
		Spec:       clusterv1.MachineSpec{ClusterName: core.ClusterName, Version: s.version, InfrastructureRef: referenceTo(hosts.MachineKind, name)},
	}
	s.create(machine)
	s.create(&hostsv1.HostMachine{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels, OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(machine, core.MachineKind)}},
	})
}

func isHook(annotation string) bool {
	return strings.HasPrefix(annotation, clusterv1.PreTerminateDeleteHookAnnotationPrefix)
}

func (s *site) reconcileMachine(machine *clusterv1.Machine) {
	object, infrastructure := s.Find(core.MachineKind, machine.Name), s.Find(hosts.MachineKind, machine.Name)
	switch {
	case machines.Deleting(machine) && slices.ContainsFunc(slices.Collect(maps.Keys(machine.Annotations)), isHook):
		s.setStatus(object, "conditions", []any{map[string]any{
			"type": clusterv1.DeletingCondition, "status": "True", "reason": clusterv1.WaitingForPreTerminateHookReason, "message": "",
			"lastTransitionTime": core.Epoch.Format(time.RFC3339),
		}})
	case machines.Deleting(machine):
		if !s.DeleteIfExists(hosts.MachineKind, machine.Name) {
			s.deleteNodeOf(machine.Name)
			s.RemoveFinalizer(object, coreFinalizer)
		}
	case repair.Asked(machine):
		if _, waits := repair.Waits(machine); !waits {
			s.DeleteObject(object)
		}
	case machine.Spec.Bootstrap.DataSecretName == nil:
		s.SetField(core.MachineKind, machine.Name, machine.Name, "spec", "bootstrap", "dataSecretName")
	case infrastructure != nil && !machine.Status.NodeRef.IsDefined():
		if node := s.center.nodeOf(s.Store.Typed(infrastructure).(*hostsv1.HostMachine)); node != nil {
			s.setStatus(object, "nodeRef", map[string]any{"name": node.name})
			s.annotateNode(node.name, machine.Name)
		}
	}
}

// nodeOf returns the host on which a machine's node has joined and runs; nil if there is none.
func (d *datacenter) nodeOf(machine *hostsv1.HostMachine) *server {
	for _, one := range d.servers {
		if one.providerID == machine.Spec.ProviderID && one.bootstrap == cloudconfig.Succeeded && !one.nodeSince.IsZero() {
			return one
		}
	}
	return nil
}
