// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/json"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// Action is an action that a controller carried out in the simulation.
type Action struct {
	// Subject is the object that the controller reconciled, as "Kind namespace/name".
	Subject string `json:"by"`
	// Verb is a fixed text: "create", "delete", "scale", "evict", "cordon", "uncordon", "move
	// leadership", "remove member", "let join", "update in place", "update", "upgrade" or "wait", and "write" for others such as owner
	// references and finalizers.
	Verb string `json:"do"`
	// Target is the changed object as "Kind namespace/name", or the name of an etcd member.
	Target string `json:"target"`
	// Version and FailureDomain belong to created Machines, Replicas to scaled objects, NewLeader to
	// etcd members.
	Version       string `json:"version,omitempty"`
	FailureDomain string `json:"failureDomain,omitempty"`
	Replicas      *int64 `json:"replicas,omitempty"`
	NewLeader     string `json:"to,omitempty"`
	// Reason is the reason in the plan.
	Reason string `json:"reason"`
	// ProvisionalName is true if the target is named after the UID of an object that does not exist
	// yet. Its final name will differ.
	ProvisionalName bool `json:"invented,omitempty"`
	// Detail is true for actions that only accompany one on a machine.
	Detail bool `json:"detail,omitempty"`
}

// String describes the action without its reason.
func (a Action) String() string {
	target := a.Target
	if a.ProvisionalName {
		target += "*"
	}
	switch a.Verb {
	case "remove member":
		return "remove etcd member " + target
	case updateInPlace:
		return strings.TrimSuffix("update "+target+" in place, at "+a.Version, ", at ")
	case "let join":
		return "allow " + target + " to join"
	}
	var out strings.Builder
	fmt.Fprintf(&out, "%s %s", a.Verb, target)
	if a.Version != "" {
		fmt.Fprintf(&out, " at %s", a.Version)
	}
	if a.FailureDomain != "" {
		fmt.Fprintf(&out, " in failure domain %s", a.FailureDomain)
	}
	switch {
	case a.Replicas != nil && a.Verb == "create" && *a.Replicas == 1:
		out.WriteString(" with 1 replica")
	case a.Replicas != nil && a.Verb == "create":
		fmt.Fprintf(&out, " with %d replicas", *a.Replicas)
	case a.Replicas != nil:
		fmt.Fprintf(&out, " to %d", *a.Replicas)
	}
	if a.NewLeader != "" {
		fmt.Fprintf(&out, " to %s", a.NewLeader)
	}
	return out.String()
}

// Actions returns the actions of all controllers so far, without status updates.
func (s *Simulator) Actions() []Action { return s.actions }

func displayName(kind string, key types.NamespacedName) string {
	if key.Namespace == "" {
		return kind + " " + key.Name
	}
	return kind + " " + key.String()
}

// recordAction appends an action.
func (s *Simulator) recordAction(stepper *engine.Stepper, key types.NamespacedName, applied plan.Action) {
	if apply, ok := applied.(plan.Apply); ok && apply.Subresource != "" {
		return
	}
	target := applied.Target()
	action := Action{
		Subject: displayName(stepper.Kind().Kind, key), Target: displayName(target.Kind, types.NamespacedName{Namespace: target.Namespace, Name: target.Name}),
		Verb: "write", Reason: applied.GetReason(), Detail: true,
	}
	switch applied := applied.(type) {
	case plan.Create:
		s.describeCreate(&action, applied)
	case plan.Delete:
		action.Verb = "delete"
		action.Detail = !controlsMachines(target.Kind) && target.Kind != nodeKind.Kind
	case plan.Evict:
		action.Verb, action.Detail = "evict", false
	case plan.Operate:
		describeOperation(&action, applied.Operation)
	case plan.Apply:
		describeApply(&action, target, applied.Object.Object)
	case plan.Patch:
		describePatch(&action, target, applied)
		s.recordRestart(applied)
	}
	// Nodes and etcd members are named after Machines.
	machine := types.NamespacedName{Namespace: target.Namespace, Name: target.Name}
	if target.Cluster.Name != "" {
		machine.Namespace = target.Cluster.Namespace
	}
	action.ProvisionalName = s.provisionalNames[action.Target] || (target.Kind == nodeKind.Kind && s.provisionalNames[displayName("Machine", machine)])
	if s.isRepeated(applied, action) {
		return
	}
	s.actions = append(s.actions, action)
}

// isRepeated covers evictions that were requested before, as budgets may refuse them any number of
// times, and unchanged replicas.
func (s *Simulator) isRepeated(applied plan.Action, action Action) bool {
	switch applied := applied.(type) {
	case plan.Evict:
		repeated := s.evictionsRequested[applied.Ref]
		s.evictionsRequested[applied.Ref] = true
		return repeated
	case plan.Apply, plan.Patch:
		if action.Replicas == nil {
			return false
		}
		before, counted := s.replicas[action.Target]
		s.replicas[action.Target] = *action.Replicas
		return counted && before == *action.Replicas
	}
	return false
}

// recordReplicas saves the replica counts before the controllers act.
func (s *Simulator) recordReplicas() {
	for _, kind := range s.Store.Kinds() {
		if !controlsMachines(kind.Kind) {
			continue
		}
		for _, object := range s.Store.All(kind) {
			if replicas, found, _ := unstructured.NestedInt64(object.Object, "spec", "replicas"); found {
				s.replicas[displayName(kind.Kind, client.ObjectKeyFromObject(object))] = replicas
			}
		}
	}
}

// controlsMachines reports whether objects of a kind are machines or create them.
func controlsMachines(kind string) bool {
	switch kind {
	case "Machine", "MachineSet", "MachineDeployment", "MachinePool", "KubeadmControlPlane", "Cluster":
		return true
	}
	return strings.HasSuffix(kind, "ControlPlane")
}

func (s *Simulator) describeCreate(action *Action, applied plan.Create) {
	action.Verb = "create"
	action.Detail = !controlsMachines(applied.Object.GetKind())
	if owner := metav1.GetControllerOf(applied.Object); owner != nil && applied.Cluster.Name == "" {
		kind := applied.Object.GetKind()
		hashed := (kind == "Machine" || kind == "MachineSet") && s.Store.HasGeneratedUID(owner.UID)
		if hashed || s.provisionalNames[displayName(owner.Kind, types.NamespacedName{Namespace: applied.Object.GetNamespace(), Name: owner.Name})] {
			s.provisionalNames[action.Target] = true
		}
	}
	if applied.Object.GetKind() == "Machine" {
		action.Version, _, _ = unstructured.NestedString(applied.Object.Object, "spec", "version")
		action.FailureDomain, _, _ = unstructured.NestedString(applied.Object.Object, "spec", "failureDomain")
	}
	if applied.Object.GetKind() == "MachineSet" {
		describeApply(action, applied.Target(), applied.Object.Object)
		action.Verb = "create"
	}
}

func describeOperation(action *Action, operation plan.Operation) {
	switch operation := operation.(type) {
	case etcd.MoveLeader:
		action.Verb, action.Target, action.NewLeader, action.Detail = "move leadership", "from etcd member "+operation.From.Name, "etcd member "+operation.To.Name, false
	case etcd.RemoveMember:
		name := operation.Member.Name
		if name == "" {
			name = operation.Member.String()
		}
		action.Verb, action.Target, action.Detail = "remove member", name, false
	}
}

// describeApply looks for fields that affect machines.
func describeApply(action *Action, target plan.Ref, content map[string]any) {
	if target.Cluster.Name != "" {
		if target.Kind == nodeKind.Kind {
			if unschedulable, found, _ := unstructured.NestedBool(content, "spec", "unschedulable"); found && unschedulable {
				action.Verb, action.Detail = "cordon", false
			}
			return
		}
		if target.Kind != secretKind.Kind && strings.HasPrefix(action.Subject, "KubeadmControlPlane ") {
			action.Verb, action.Detail = "update", false
		}
		return
	}
	replicas, found, _ := unstructured.NestedInt64(content, "spec", "replicas")
	if found && controlsMachines(target.Kind) {
		action.Verb, action.Replicas, action.Detail = "scale", &replicas, false
	}
}

// describePatch looks for operations that affect machines.
func describePatch(action *Action, target plan.Ref, applied plan.Patch) {
	holdPath := "/metadata/annotations/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(bootstrapv1.HoldJoinAnnotation)
	for _, operation := range applied.Operations {
		switch {
		case operation.Op == "test":
		case strings.HasPrefix(action.Subject, windows.PolicyKind.Kind+" ") && target.Kind != windows.PolicyKind.Kind:
			action.Verb, action.Detail = "upgrade", false
		case strings.HasPrefix(action.Subject, settings.Kind.Kind+" ") && target.Kind == clusterv1.ClusterKind:
			action.Verb, action.Detail = "update", false
		case operation.Path == "/spec/replicas" && controlsMachines(target.Kind):
			if number := asInt64(operation.Value); number != nil {
				action.Verb, action.Replicas, action.Detail = "scale", number, false
			}
		case operation.Path == "/spec/unschedulable" && target.Kind == nodeKind.Kind:
			action.Verb, action.Detail = "cordon", false
			if operation.Op == "remove" || operation.Value == false {
				action.Verb = "uncordon"
			}
		case operation.Path == holdPath && operation.Op == "remove":
			action.Verb, action.Detail = "let join", false
		}
	}
	inWorkloadCluster := target.Cluster.Name != ""
	isNodeOrSecret := target.Kind == nodeKind.Kind || target.Kind == secretKind.Kind
	if inWorkloadCluster && !isNodeOrSecret && strings.HasPrefix(action.Subject, "KubeadmControlPlane ") {
		action.Verb, action.Detail = "update", false
	}
}

// asInt64 returns nil if the value is not an integer.
func asInt64(value any) *int64 {
	raw, err := json.Marshal(value)
	if err != nil {
		return nil
	}
	var number int64
	if err := json.Unmarshal(raw, &number); err != nil {
		return nil
	}
	return &number
}
