// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"fmt"
	"slices"
	"strings"
	"time"

	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// Tree is a Cluster with its objects, sorted by name.
type Tree struct {
	// Cluster is nil if it does not exist.
	Cluster *clusterv1.Cluster
	// Infrastructure and ControlPlane are the objects that the Cluster refers to; nil if they do not exist.
	Infrastructure, ControlPlane *contract.Object
	MachineDeployments           []clusterv1.MachineDeployment
	MachineSets                  []clusterv1.MachineSet
	Machines                     []clusterv1.Machine
	MachinePools                 []clusterv1.MachinePool
	// InfraPools and PoolConfigs are the objects that MachinePools refer to, by the name of the MachinePool.
	InfraPools, PoolConfigs map[string]*contract.Object
	// InfraMachines and BootstrapConfigs are the objects that Machines refer to, by the name of the Machine.
	InfraMachines, BootstrapConfigs map[string]*contract.Object
	HealthChecks                    []*contract.Object
	// ResourceSets select the Cluster. Their conditions are about this Cluster only.
	ResourceSets       []addonsv1.ClusterResourceSet
	ResourceSetBinding *addonsv1.ClusterResourceSetBinding
	// Charts are the HelmChartProxies that select the Cluster; their conditions are about all their Clusters. Releases are its HelmReleaseProxies.
	Charts, Releases []*contract.Object
	// Now is set by a caller that asks whether a wait or a failure has lasted too long.
	Now time.Time
	// BlockedEvents and FailureEvents are the only reports of blocked objects and failed actions by controllers without outcomes.
	BlockedEvents, FailureEvents []eventsv1.Event
	// ProviderEvents are the other warnings.
	ProviderEvents []eventsv1.Event
	// Policies select the Cluster, and Window is their verdict at the time of New. Both are empty without the right to list them.
	Policies []maintenancev1.MaintenancePolicy
	Window   windows.Gate
	// Settings are the ClusterSettings that concern the Cluster. SettingsHidden is set by a caller that may not list them.
	Settings       []configv1.ClusterSettings
	SettingsHidden bool
	// Others are objects of providers that nothing refers to any more, as during a deletion.
	Others []*contract.Object
	// StartControllers is set by a caller that finds no running controllers. It is the command that starts them, or shows their failure.
	StartControllers string
	// Provider is set by a caller that can read it.
	Provider Provider
}

// Provider is the installed provider of the infrastructure cluster. Unknown fields are empty.
type Provider struct {
	// Name has its prefix, as in infrastructure-aws.
	Name, Version string
	// LastError is from its log, for an infrastructure cluster without conditions.
	LastError string
}

// New selects the objects of a Cluster from the objects of its namespace.
func New(objects []*unstructured.Unstructured, name string) (Tree, error) {
	c := collector{
		Tree:        Tree{InfraMachines: map[string]*contract.Object{}, BootstrapConfigs: map[string]*contract.Object{}},
		name:        name,
		byReference: map[contract.Ref]*contract.Object{},
	}
	for _, object := range objects {
		if err := c.add(contract.WithNormalVersion(object)); err != nil {
			return Tree{}, fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
		}
	}
	c.resolveReferences()
	c.selectPolicies()
	c.selectSettings()
	if c.Cluster != nil {
		for _, set := range SelectResourceSets(c.resourceSets, c.Cluster) {
			c.ResourceSets = append(c.ResourceSets, c.forCluster(set))
		}
	}
	c.Charts = slices.DeleteFunc(c.Charts, c.isForOthers)
	c.sort()
	return c.Tree, nil
}

// collector builds a tree.
type collector struct {
	Tree
	name string
	// byReference has all objects of providers in the namespace; labeled has the ones with the Cluster's label.
	byReference  map[contract.Ref]*contract.Object
	labeled      []*contract.Object
	resourceSets []addonsv1.ClusterResourceSet
}

func (c *collector) add(object *unstructured.Unstructured) error {
	switch kind := object.GroupVersionKind().GroupKind(); kind {
	case ClusterKind.GroupKind():
		return setNamed(&c.Cluster, object, c.name)
	case ClusterResourceSetBindingKind.GroupKind():
		return setNamed(&c.ResourceSetBinding, object, c.name)
	case MachineDeploymentKind.GroupKind():
		return appendIf(&c.MachineDeployments, object, func(d *clusterv1.MachineDeployment) bool { return d.Spec.ClusterName == c.name })
	case MachineSetKind.GroupKind():
		return appendIf(&c.MachineSets, object, func(s *clusterv1.MachineSet) bool { return s.Spec.ClusterName == c.name })
	case MachineKind.GroupKind():
		return appendIf(&c.Machines, object, func(m *clusterv1.Machine) bool { return m.Spec.ClusterName == c.name })
	case ClusterResourceSetKind.GroupKind():
		return appendIf(&c.resourceSets, object, func(*addonsv1.ClusterResourceSet) bool { return true })
	case EventKind.GroupKind():
		isWarning := func(e *eventsv1.Event) bool { return e.Type == "Warning" }
		switch object.Object["action"] {
		case "Plan":
			return appendIf(&c.BlockedEvents, object, isWarning)
		case "Act":
			return appendIf(&c.FailureEvents, object, isWarning)
		}
		if object.Object["type"] == "Warning" {
			return appendIf(&c.ProviderEvents, object, isWarning)
		}
	case charts.ChartKind.GroupKind():
		c.Charts = append(c.Charts, fromUnstructured(object))
	case charts.ReleaseKind.GroupKind():
		if ClusterNameOf(object) == c.name {
			c.Releases = append(c.Releases, fromUnstructured(object))
		}
	case windows.PolicyKind.GroupKind():
		return appendIf(&c.Policies, object, func(*maintenancev1.MaintenancePolicy) bool { return true })
	case settings.Kind.GroupKind():
		return appendIf(&c.Settings, object, func(*configv1.ClusterSettings) bool { return true })
	case MachinePoolKind:
		return appendIf(&c.MachinePools, object, func(p *clusterv1.MachinePool) bool { return p.Spec.ClusterName == c.name })
	case MachineHealthCheckKind.GroupKind():
		if cluster, _, _ := unstructured.NestedString(object.Object, "spec", "clusterName"); cluster == c.name {
			c.HealthChecks = append(c.HealthChecks, fromUnstructured(object))
		}
	default:
		provided := fromUnstructured(object)
		c.byReference[contract.Ref{APIGroup: kind.Group, Kind: kind.Kind, Name: object.GetName()}] = provided
		if object.GetLabels()[clusterv1.ClusterNameLabel] == c.name {
			c.labeled = append(c.labeled, provided)
		}
	}
	return nil
}

func fromUnstructured(object *unstructured.Unstructured) *contract.Object {
	return &contract.Object{Unstructured: object, Contract: contract.V1Beta2}
}

func setNamed[T any](field **T, object *unstructured.Unstructured, name string) error {
	if object.GetName() != name {
		return nil
	}
	*field = new(T)
	return runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, *field)
}

func appendIf[T any](list *[]T, object *unstructured.Unstructured, belongs func(*T) bool) error {
	value := new(T)
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, value)
	if err == nil && belongs(value) {
		*list = append(*list, *value)
	}
	return err
}

func (c *collector) resolveReferences() {
	used := map[*contract.Object]bool{}
	find := func(field clusterv1.ContractVersionedObjectReference) *contract.Object {
		object := c.byReference[contract.RefFrom(field)]
		used[object] = true
		return object
	}
	if c.Cluster != nil {
		c.Infrastructure, c.ControlPlane = find(c.Cluster.Spec.InfrastructureRef), find(c.Cluster.Spec.ControlPlaneRef)
	}
	for _, machine := range c.Machines {
		if infra := find(machine.Spec.InfrastructureRef); infra != nil {
			c.InfraMachines[machine.Name] = infra
		}
		if bootstrap := find(machine.Spec.Bootstrap.ConfigRef); bootstrap != nil {
			c.BootstrapConfigs[machine.Name] = bootstrap
		}
	}
	c.InfraPools, c.PoolConfigs = map[string]*contract.Object{}, map[string]*contract.Object{}
	for _, pool := range c.MachinePools {
		c.InfraPools[pool.Name], c.PoolConfigs[pool.Name] = find(pool.Spec.Template.Spec.InfrastructureRef), find(pool.Spec.Template.Spec.Bootstrap.ConfigRef)
	}
	for _, object := range c.labeled {
		if !used[object] && !strings.HasSuffix(object.GetKind(), clusterv1.TemplateSuffix) {
			c.Others = append(c.Others, object)
		}
	}
}

func (c *collector) selectPolicies() {
	c.Policies = slices.DeleteFunc(c.Policies, func(p maintenancev1.MaintenancePolicy) bool {
		return c.Cluster == nil || !windows.Selects(&p, c.Cluster)
	})
	c.Window = windows.Of(c.Policies, c.Cluster, time.Now())
}

func (c *collector) sort() {
	slices.SortFunc(c.MachineDeployments, func(a, b clusterv1.MachineDeployment) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(c.MachineSets, func(a, b clusterv1.MachineSet) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(c.MachinePools, func(a, b clusterv1.MachinePool) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(c.Machines, func(a, b clusterv1.Machine) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(c.ResourceSets, func(a, b addonsv1.ClusterResourceSet) int { return strings.Compare(a.Name, b.Name) })
	for _, list := range [][]*contract.Object{c.HealthChecks, c.Charts, c.Releases, c.Others} {
		slices.SortFunc(list, func(a, b *contract.Object) int {
			return strings.Compare(a.GetKind()+"/"+a.GetName(), b.GetKind()+"/"+b.GetName())
		})
	}
}

// HostOf returns the name of the Host that a Machine has chosen; empty if it has none, or another provider.
func (t Tree) HostOf(machine string) string {
	infra := t.InfraMachines[machine]
	if infra == nil || infra.GetKind() != HostMachineKind.Kind {
		return ""
	}
	name, _, _ := unstructured.NestedString(infra.Object, "spec", "claim", "host")
	return name
}

// ControlPlaneMachines returns the Machines of the control plane.
func (t Tree) ControlPlaneMachines() []clusterv1.Machine {
	return t.machines(func(m *clusterv1.Machine) bool { return machines.IsControlPlane(m) })
}

// WorkerMachines returns the Machines outside of the control plane.
func (t Tree) WorkerMachines() []clusterv1.Machine {
	return t.machines(func(m *clusterv1.Machine) bool { return !machines.IsControlPlane(m) })
}

// MachinesOfSet returns the Machines of a MachineSet or MachinePool.
func (t Tree) MachinesOfSet(set metav1.Object) []clusterv1.Machine {
	return t.machines(func(m *clusterv1.Machine) bool { return metav1.IsControlledBy(m, set) })
}

func (t Tree) machines(belongs func(*clusterv1.Machine) bool) []clusterv1.Machine {
	var list []clusterv1.Machine
	for i := range t.Machines {
		if belongs(&t.Machines[i]) {
			list = append(list, t.Machines[i])
		}
	}
	return list
}

// MachineSetsOf returns the MachineSets of a MachineDeployment.
func (t Tree) MachineSetsOf(deployment metav1.Object) []clusterv1.MachineSet {
	var list []clusterv1.MachineSet
	for i := range t.MachineSets {
		if metav1.IsControlledBy(&t.MachineSets[i], deployment) {
			list = append(list, t.MachineSets[i])
		}
	}
	return list
}

// MachinesOfDeployment returns the Machines of a MachineDeployment.
func (t Tree) MachinesOfDeployment(deployment metav1.Object) []clusterv1.Machine {
	var list []clusterv1.Machine
	for _, set := range t.MachineSetsOf(deployment) {
		list = append(list, t.MachinesOfSet(&set)...)
	}
	return list
}

// ThroughSSH reports whether the API of an infrastructure cluster, which may be nil, is behind a jump host.
func ThroughSSH(infrastructure *unstructured.Unstructured) (through bool) {
	if infrastructure != nil && infrastructure.GetKind() == HostClusterKind.Kind {
		through, _, _ = unstructured.NestedBool(infrastructure.Object, "status", "throughSSH")
	}
	return through
}
