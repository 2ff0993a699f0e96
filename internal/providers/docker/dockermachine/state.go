// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// state is a Snapshot with the facts that several decisions use.
type state struct {
	Snapshot
	// kind is the kind of the reconciled object, target refers to the object, and key is its namespace and name.
	kind   schema.GroupVersionKind
	target plan.Ref
	key    types.NamespacedName
	// id is the ManagementID for operations, and uid the UID in the labels of the machine's container.
	id  operations.ManagementID
	uid string
	// container is the machine's container; zero if unknown.
	container containers.Machine
	// referenced reports whether the DockerMachine has the container's provider ID. After a restore from a backup,
	// the UIDs differ but the provider ID still matches.
	referenced bool
	// ownsContainer is false for a missing container and for one of an earlier DockerMachine of the same name.
	ownsContainer bool
	// running reports whether the own container runs, stopped whether it ran before. Neither is true for a paused one.
	running, stopped bool
	// bootstrapped is bootstrapped(DockerMachine), phase the state of the bootstrap in the own container; empty if
	// unknown.
	bootstrapped bool
	phase        cloudconfig.Phase
}

func newState(s Snapshot) state {
	kind := s.Kinds.MachineGVK()
	derived := state{
		Snapshot: s, kind: kind, target: plan.RefTo(kind, s.DockerMachine), key: keyOf(s.DockerMachine), container: s.Container.Value,
		id: operations.ManagementID(s.ManagementID), uid: string(lifecycle.FirstUID(s.DockerMachine)),
		referenced: s.ProviderID != "" && s.DockerMachine.Spec.ProviderID == s.ProviderID, bootstrapped: bootstrapped(s.DockerMachine),
	}
	derived.ownsContainer = derived.container.Exists && derived.container.BelongsTo(derived.uid, derived.referenced)
	if !derived.ownsContainer {
		return derived
	}
	derived.running = derived.container.Running()
	derived.stopped = !derived.running && !derived.container.NeverStarted() && derived.container.State != containers.StatePaused
	if s.Bootstrap.OK() {
		derived.phase = s.Bootstrap.Value.Phase
	}
	return derived
}

// keyOf returns the namespace and name of an object.
func keyOf(object metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}
}

// bootstrapped reports whether the bootstrap has succeeded, which is permanent.
func bootstrapped(machine *infrav1.DockerMachine) bool {
	return conditions.HasStatus(machine.Status.Conditions, infrav1.BootstrapCompletedCondition, metav1.ConditionTrue)
}
