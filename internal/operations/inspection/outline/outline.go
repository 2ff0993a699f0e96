// SPDX-License-Identifier: Apache-2.0

// Package outline arranges the objects of a cluster as nested rows, for slipway describe cluster and the page.
package outline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// Row is an object in the tree.
type Row struct {
	// Role is the role of the object in its Cluster, such as ControlPlane; empty for most.
	Role string
	// Kind is empty for headings and groups.
	Kind, Name string
	// Marks are states such as "deleting".
	Marks []string
	// Replicas is the present number of machines and, if known, the Desired one: "1/3".
	Replicas, Desired, Available, Ready, UpToDate string
	// Condition is the condition that summarizes the object; nil for none.
	Condition *metav1.Condition
	// Conditions are set only if the user requested them.
	Conditions []metav1.Condition
	Children   []Row
}

// Label returns "Kind/name" or a heading, with the marks.
func (r Row) Label() string {
	label := r.Name
	if r.Kind != "" {
		label = r.Kind + "/" + r.Name
	}
	for _, mark := range r.Marks {
		label += " (" + mark + ")"
	}
	return label
}

// Title returns the label with the role.
func (r Row) Title() string {
	if r.Role != "" {
		return r.Role + " - " + r.Label()
	}
	return r.Label()
}

func (r *Row) mark(text string) { r.Marks = append(r.Marks, text) }

// Options select the content of a tree.
type Options struct {
	// Grouping shows Machines with the same state as one row.
	Grouping bool
	// MachineSets shows MachineSets between MachineDeployments and Machines.
	MachineSets bool
	// Conditions selects the objects with all conditions: "all", a kind, or kind/name.
	Conditions []string
	// Wide shows all columns, independent of the terminal's width.
	Wide bool
	// Findings adds a row for each finding that needs action and that no other row shows. It requires Tree.Now.
	Findings bool
}

func (o Options) showsAllConditions(kind, name string) bool {
	return slices.ContainsFunc(o.Conditions, func(selected string) bool {
		return selected == "all" || strings.EqualFold(selected, kind) || strings.EqualFold(selected, kind+"/"+name)
	})
}

// New returns the root row of a cluster tree.
func New(tree clustertree.Tree, o Options) Row {
	root := o.newRow("", clustertree.OfCluster(tree.Cluster), clusterv1.AvailableCondition)
	if ptr.Deref(tree.Cluster.Spec.Paused, false) {
		root.mark("paused")
	}
	if counted := tree.Cluster.Status.ControlPlane; counted != nil {
		root.setReplicas(addReplicas(counted.Replicas, workersStatus(tree).Replicas), addReplicas(counted.DesiredReplicas, workersStatus(tree).DesiredReplicas),
			addReplicas(counted.AvailableReplicas, workersStatus(tree).AvailableReplicas), addReplicas(counted.ReadyReplicas, workersStatus(tree).ReadyReplicas),
			addReplicas(counted.UpToDateReplicas, workersStatus(tree).UpToDateReplicas))
	}
	root.Children = append(root.Children, referencedRow(o, "ClusterInfrastructure", tree.Infrastructure, tree.Cluster.Spec.InfrastructureRef, clusterv1.ReadyCondition)...)
	controlPlane := referencedRow(o, "ControlPlane", tree.ControlPlane, tree.Cluster.Spec.ControlPlaneRef, clusterv1.AvailableCondition)
	if len(controlPlane) > 0 {
		if tree.ControlPlane != nil {
			counters := tree.ControlPlane.Replicas()
			controlPlane[0].setReplicas(counters.Current, counters.Desired, counters.Available, counters.Ready, counters.UpToDate)
		}
		controlPlane[0].Children = append(controlPlane[0].Children, o.machineRows(tree, tree.ControlPlaneMachines())...)
	}
	root.Children = append(root.Children, controlPlane...)
	if workers := o.workersRow(tree); len(workers.Children) > 0 {
		root.Children = append(root.Children, workers)
	}
	if len(tree.HealthChecks) > 0 {
		checks := Row{Name: "MachineHealthChecks"}
		for _, check := range tree.HealthChecks {
			checks.Children = append(checks.Children, o.healthCheckRow(check))
		}
		root.Children = append(root.Children, checks)
	}
	if len(tree.ResourceSets) > 0 {
		sets := Row{Name: "ClusterResourceSets"}
		for _, set := range tree.ResourceSets {
			sets.Children = append(sets.Children, o.newRow("", clustertree.OfResourceSet(set), addonsv1.ResourcesAppliedCondition))
		}
		root.Children = append(root.Children, sets)
	}
	if ready := conditions.Find(tree.Cluster.Status.Conditions, addons.ReadyCondition); ready != nil && addons.Managed(tree.Cluster) {
		root.Children = append(root.Children, Row{Name: "Add-ons", Condition: ready})
	}
	if rows := o.chartRows(tree); len(rows) > 0 {
		root.Children = append(root.Children, Row{Name: "Charts", Children: rows})
	}
	root.Children = slices.Concat(root.Children, preparationRows(tree), windowRows(tree))
	if len(tree.Others) > 0 {
		others := Row{Name: "Others"}
		for _, other := range tree.Others {
			others.Children = append(others.Children, o.newRow("", clustertree.Of(other), clusterv1.ReadyCondition))
		}
		root.Children = append(root.Children, others)
	}
	if o.Findings {
		root.Children = append(root.Children, findingRows(tree, root)...)
	}
	return root
}

func workersStatus(tree clustertree.Tree) clusterv1.WorkersStatus {
	if tree.Cluster.Status.Workers == nil {
		return clusterv1.WorkersStatus{}
	}
	return *tree.Cluster.Status.Workers
}

func addReplicas(a, b *int32) *int32 {
	if a == nil {
		return nil
	}
	total := *a + ptr.Deref(b, 0)
	return &total
}

// newRow returns the row of one object. summary is the type of the condition that summarizes it.
func (o Options) newRow(role string, object clustertree.Object, summary string) Row {
	row := Row{Role: role, Kind: object.Kind, Name: object.GetName(), Condition: conditions.Find(object.Conditions, summary)}
	if object.GetDeletionTimestamp() != nil {
		row.mark("deleting")
		if deleting := conditions.Find(object.Conditions, clusterv1.DeletingCondition); deleting != nil {
			row.Condition = deleting
		}
	} else if changing := diagnosis.ChangingCondition(object.Conditions); changing != nil && row.Condition != nil && row.Condition.Status == metav1.ConditionTrue {
		row.Condition = changing
	}
	if blocked := diagnosis.BlockOf(object); blocked != nil {
		row.Condition = blocked
		row.Condition.Type = string(outcomes.Blocked) // the whole type would widen each line
	}
	if _, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]; paused {
		row.mark("paused")
	}
	if o.showsAllConditions(object.Kind, object.GetName()) {
		row.Conditions = slices.Clone(object.Conditions)
		for _, outcome := range object.Outcomes {
			row.Conditions = append(row.Conditions, outcome.Condition)
		}
	}
	return row
}

// healthCheckRow shows the number of healthy machines and of all machines.
func (o Options) healthCheckRow(check *contract.Object) Row {
	b := o.newRow("", clustertree.Of(check), clusterv1.RemediationAllowedCondition)
	counted := func(field string) *int32 {
		value, found, err := unstructured.NestedInt64(check.Object, "status", field)
		if err != nil || !found {
			return nil
		}
		count := int32(value)
		return &count
	}
	b.setReplicas(counted("currentHealthy"), counted("expectedMachines"), nil, nil, nil)
	return b
}

// referencedRow returns a row for a reference of the Cluster, even if the object does not exist.
func referencedRow(o Options, role string, object *contract.Object, field clusterv1.ContractVersionedObjectReference, summary string) []Row {
	switch {
	case object != nil:
		return []Row{o.newRow(role, clustertree.Of(object), summary)}
	case field.IsDefined():
		return []Row{{Role: role, Kind: field.Kind, Name: field.Name, Marks: []string{"does not exist"}}}
	default:
		return nil
	}
}

// setReplicas sets the numeric columns.
func (r *Row) setReplicas(current, desired, available, ready, upToDate *int32) {
	r.Replicas, r.Desired = formatReplicas(current), formatReplicas(current)
	if desired != nil {
		r.Desired = formatReplicas(desired)
		r.Replicas = fmt.Sprintf("%d/%s", ptr.Deref(current, 0), r.Desired)
	}
	r.Available, r.Ready, r.UpToDate = formatReplicas(available), formatReplicas(ready), formatReplicas(upToDate)
}

func formatReplicas(value *int32) string {
	if value == nil {
		return ""
	}
	return strconv.Itoa(int(*value))
}

func (o Options) workersRow(tree clustertree.Tree) Row {
	workers := Row{Name: "Workers"}
	left := tree.WorkerMachines()
	take := func(belongs func(clusterv1.Machine) bool) []clusterv1.Machine {
		var taken []clusterv1.Machine
		left = slices.DeleteFunc(left, func(m clusterv1.Machine) bool {
			if belongs(m) {
				taken = append(taken, m)
				return true
			}
			return false
		})
		return taken
	}
	inSet := func(set clusterv1.MachineSet) func(clusterv1.Machine) bool {
		return func(m clusterv1.Machine) bool { return metav1.IsControlledBy(&m, &set) }
	}
	setBranch := func(set clusterv1.MachineSet) Row {
		b := o.newRow("", clustertree.OfMachineSet(set), clusterv1.MachinesReadyCondition)
		b.setReplicas(set.Status.Replicas, set.Spec.Replicas, set.Status.AvailableReplicas, set.Status.ReadyReplicas, set.Status.UpToDateReplicas)
		b.Children = o.machineRows(tree, take(inSet(set)))
		return b
	}
	shown := map[string]bool{}
	for _, deployment := range tree.MachineDeployments {
		b := o.newRow("", clustertree.OfMachineDeployment(deployment), clusterv1.AvailableCondition)
		if ptr.Deref(deployment.Spec.Paused, false) {
			b.mark("paused")
		}
		b.setReplicas(deployment.Status.Replicas, deployment.Spec.Replicas, deployment.Status.AvailableReplicas, deployment.Status.ReadyReplicas, deployment.Status.UpToDateReplicas)
		sets := tree.MachineSetsOf(&deployment)
		used := slices.DeleteFunc(slices.Clone(sets), func(set clusterv1.MachineSet) bool {
			return ptr.Deref(set.Spec.Replicas, 1) == 0 && len(tree.MachinesOfSet(&set)) == 0
		})
		var mine []clusterv1.Machine
		for _, set := range sets {
			shown[set.Name] = true
			switch {
			case o.MachineSets || (len(used) > 1 && slices.ContainsFunc(used, func(u clusterv1.MachineSet) bool { return u.Name == set.Name })):
				// During a rollout, show which MachineSet each Machine belongs to.
				b.Children = append(b.Children, setBranch(set))
			default:
				mine = append(mine, take(inSet(set))...)
			}
		}
		b.Children = append(b.Children, o.machineRows(tree, mine)...)
		workers.Children = append(workers.Children, b)
	}
	for _, set := range tree.MachineSets {
		if !shown[set.Name] {
			workers.Children = append(workers.Children, setBranch(set))
		}
	}
	for _, pool := range tree.MachinePools {
		workers.Children = append(workers.Children, o.poolRow(tree, pool, take(func(m clusterv1.Machine) bool { return metav1.IsControlledBy(&m, &pool) })))
	}
	workers.Children = append(workers.Children, o.machineRows(tree, left)...)
	return workers
}

func (o Options) poolRow(tree clustertree.Tree, pool clusterv1.MachinePool, members []clusterv1.Machine) Row {
	row := o.newRow("", clustertree.OfMachinePool(pool), clusterv1.AvailableCondition)
	row.setReplicas(pool.Status.Replicas, pool.Spec.Replicas, pool.Status.AvailableReplicas, pool.Status.ReadyReplicas, pool.Status.UpToDateReplicas)
	row.Children = slices.Concat(
		referencedRow(o, "", tree.PoolConfigs[pool.Name], pool.Spec.Template.Spec.Bootstrap.ConfigRef, clusterv1.ReadyCondition),
		referencedRow(o, "", tree.InfraPools[pool.Name], pool.Spec.Template.Spec.InfrastructureRef, clusterv1.ReadyCondition),
		o.machineRows(tree, members))
	return row
}

// machineRows returns the rows of Machines. It groups Machines with the same state, except a few on Hosts, whose rows name these.
func (o Options) machineRows(tree clustertree.Tree, list []clusterv1.Machine) []Row {
	const few = 20
	if len(list) <= few && slices.ContainsFunc(list, func(m clusterv1.Machine) bool { return tree.HostOf(m.Name) != "" }) {
		o.Grouping = false
	}
	var rows []Row
	var groups [][]clusterv1.Machine
	for _, machine := range list {
		at := -1
		if o.Grouping && !o.showsAllConditions(clustertree.MachineKind.Kind, machine.Name) {
			at = slices.IndexFunc(groups, func(g []clusterv1.Machine) bool { return canGroup(g[0], machine) })
		}
		if at < 0 {
			groups = append(groups, []clusterv1.Machine{machine})
		} else {
			groups[at] = append(groups[at], machine)
		}
	}
	for _, group := range groups {
		row := o.machineGroupRow(group)
		if host := tree.HostOf(group[0].Name); host != "" && len(group) == 1 {
			row.mark("Host " + host)
			healthy := conditions.Find(tree.InfraMachines[group[0].Name].Conditions(), hostsv1.HostHealthyCondition)
			if healthy != nil && healthy.Status == metav1.ConditionFalse && group[0].DeletionTimestamp == nil {
				row.Condition = healthy
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// canGroup reports whether two Machines have the same state.
func canGroup(a, b clusterv1.Machine) bool {
	blocked := diagnosis.BlockOf(clustertree.OfMachine(a)) != nil || diagnosis.BlockOf(clustertree.OfMachine(b)) != nil
	if blocked || machines.Deleting(&a) != machines.Deleting(&b) || inplace.RecordOf(&a).Step != inplace.RecordOf(&b).Step {
		return false
	}
	for _, conditionType := range []string{clusterv1.ReadyCondition, clusterv1.AvailableCondition, clusterv1.UpToDateCondition, clusterv1.DeletingCondition} {
		x, y := conditions.Find(a.Status.Conditions, conditionType), conditions.Find(b.Status.Conditions, conditionType)
		if (x == nil) != (y == nil) || (x != nil && (x.Status != y.Status || x.Reason != y.Reason)) {
			return false
		}
	}
	return true
}

func (o Options) machineGroupRow(group []clusterv1.Machine) Row {
	first := group[0]
	b := o.newRow("", clustertree.OfMachine(first), clusterv1.ReadyCondition)
	counted := func(conditionType string) *int32 {
		var count int32
		for _, machine := range group {
			if conditions.HasStatus(machine.Status.Conditions, conditionType, metav1.ConditionTrue) {
				count++
			}
		}
		return &count
	}
	total := int32(len(group))
	b.setReplicas(&total, nil, counted(clusterv1.AvailableCondition), counted(clusterv1.ReadyCondition), counted(clusterv1.UpToDateCondition))
	if len(group) == 1 {
		return b
	}
	b.Kind, b.Name = "", fmt.Sprintf("%d Machines...", len(group))
	if machines.Deleting(&first) {
		b.mark("deleting")
	}
	if b.Condition == nil {
		b.Condition = &metav1.Condition{}
	}
	condition := *b.Condition
	condition.Message = "See " + abbreviatedNames(group)
	b.Condition = &condition
	return b
}

func abbreviatedNames(group []clusterv1.Machine) string {
	const limit = 3
	var list []string
	for _, machine := range group[:min(limit, len(group))] {
		list = append(list, machine.Name)
	}
	text := strings.Join(list, ", ")
	if len(group) > limit {
		text += ", ..."
	}
	return text
}
