// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var (
	machineKind = clusterv1.GroupVersion.WithKind("Machine")
	setKind     = clusterv1.GroupVersion.WithKind("MachineSet")
	hostKind    = schema.GroupVersionKind{Group: "infrastructure.cluster.x-k8s.io", Version: "v1", Kind: "Host"}
)

// testEnv is one cluster with a MachineDeployment and its MachineSet. The cache of its Machines may be stale.
type testEnv struct {
	*testing.T
	now        time.Time
	cluster    *clusterv1.Cluster
	deployment *clusterv1.MachineDeployment
	pools      []clusterv1.MachinePool
	set        *clusterv1.MachineSet
	machines   map[string]*clusterv1.Machine
	cached     []clusterv1.Machine
	created    int
	governor   *Governor
}

func newTestEnv(t *testing.T, replicas int32) *testEnv {
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "default", Name: name, UID: types.UID(name + "-uid")}
	}
	env := &testEnv{
		T: t, now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), machines: map[string]*clusterv1.Machine{},
		cluster:    &clusterv1.Cluster{ObjectMeta: meta("demo")},
		deployment: &clusterv1.MachineDeployment{ObjectMeta: meta("workers"), Spec: clusterv1.MachineDeploymentSpec{ClusterName: "demo", Replicas: &replicas}},
		set:        &clusterv1.MachineSet{ObjectMeta: meta("workers-1"), Spec: clusterv1.MachineSetSpec{ClusterName: "demo"}},
	}
	env.set.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind("MachineDeployment"), env.deployment, true)}
	env.restart()
	return env
}

// restart starts another process with a current cache.
func (env *testEnv) restart() {
	env.sync()
	env.governor = New(Options{Reader: env, Scale: 1, Now: func() time.Time { return env.now }})
}

func (env *testEnv) sync() {
	env.cached = make([]clusterv1.Machine, 0, len(env.machines))
	for _, name := range slices.Sorted(maps.Keys(env.machines)) {
		env.cached = append(env.cached, *env.machines[name]) // a deletion replaces a field, and changes no shared value
	}
}

func (env *testEnv) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	if cluster, ok := into.(*clusterv1.Cluster); ok && env.cluster != nil && key == client.ObjectKeyFromObject(env.cluster) {
		env.cluster.DeepCopyInto(cluster)
		return nil
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

func (env *testEnv) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	switch list := list.(type) {
	case *clusterv1.MachineList:
		list.Items = env.cached
	case *clusterv1.MachineSetList:
		list.Items = []clusterv1.MachineSet{*env.set}
	case *clusterv1.MachineDeploymentList:
		list.Items = []clusterv1.MachineDeployment{*env.deployment}
	case *clusterv1.MachinePoolList:
		list.Items = env.pools
	case *controlplanev1.KubeadmControlPlaneList:
	default:
		return fmt.Errorf("unexpected list %T", list)
	}
	return nil
}

func hasRole(role string, kind schema.GroupKind) bool {
	return role == "InfraMachine" && kind == hostKind.GroupKind()
}

// creates returns actions that create Machines of the set.
func (env *testEnv) creates(count int) []plan.Action {
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: "default"}, Spec: clusterv1.MachineSpec{ClusterName: "demo"}}
	machine.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(setKind, env.set, true)}
	unnamed := plan.Intent(machineKind, machine) // converting it takes much longer than copying it
	var actions []plan.Action
	for range count {
		env.created++
		object := unnamed.DeepCopy()
		object.SetName(fmt.Sprint("machine-", env.created))
		actions = append(actions, plan.Create{Object: object, Reason: "test"})
	}
	return actions
}

// deletes returns actions that delete the first active Machines.
func (env *testEnv) deletes(count int) []plan.Action {
	var actions []plan.Action
	for _, name := range slices.Sorted(maps.Keys(env.machines)) {
		if machine := env.machines[name]; len(actions) < count && machine.DeletionTimestamp == nil {
			actions = append(actions, plan.Delete{Ref: plan.RefTo(machineKind, machine), Reason: "test"})
		}
	}
	return actions
}

// admitAndApply asks the governor and then applies the first actions, or all of them for -1.
func (env *testEnv) admitAndApply(subject client.Object, actions []plan.Action, carried int) error {
	env.Helper()
	done, err := env.governor.Admit(env.Context(), engine.Admission{Object: subject, Actions: actions, HasRole: hasRole})
	if err != nil {
		return err
	}
	if carried < 0 {
		carried = len(actions)
	}
	for _, action := range actions[:carried] {
		name := action.Target().Name
		switch action := action.(type) {
		case plan.Create:
			if action.Object.GetKind() == "Machine" {
				env.machines[name] = &clusterv1.Machine{
					ObjectMeta: metav1.ObjectMeta{
						Namespace: "default", Name: name, UID: types.UID(name + "-uid"), CreationTimestamp: metav1.NewTime(env.now), OwnerReferences: action.Object.GetOwnerReferences(),
					},
					Spec: clusterv1.MachineSpec{ClusterName: "demo"},
				}
			}
		case plan.Delete:
			if machine := env.machines[name]; action.Ref.Kind == "Machine" && machine != nil && machine.DeletionTimestamp == nil {
				at := metav1.NewTime(env.now)
				machine.DeletionTimestamp = &at
			}
		}
	}
	done(carried)
	return nil
}

// countActive counts the Machines that are not being deleted, independent of the cache.
func (env *testEnv) countActive() int {
	count := 0
	for _, machine := range env.machines {
		if machine.DeletionTimestamp == nil {
			count++
		}
	}
	return count
}

// removeDeleted finishes the deletion of Machines.
func (env *testEnv) removeDeleted() {
	maps.DeleteFunc(env.machines, func(_ string, machine *clusterv1.Machine) bool { return machine.DeletionTimestamp != nil })
}
