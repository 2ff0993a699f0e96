// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"reflect"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// In a status, v1beta2 keeps the fields of v1beta1 below deprecatedParent, and v1beta1 the fields of v1beta2 below newParent.
const (
	deprecatedParent = "deprecated.v1beta1"
	newParent        = "v1beta2"
)

// statusForm converts a status. Controllers write only the fields of v1beta2, so it computes the old ones from them, and
// stores an old field only if a client has changed it, or if it is the copy of a condition.
type statusForm struct {
	*mapping
	conditions func(observed) []oldCondition
	// computed returns old fields other than conditions by name; optional.
	computed func(stored object) object
	// copies are stored by controllers, and must survive a write in v1beta1.
	copies []contract.ConditionCopy
}

func status(conditions func(observed) []oldCondition, differences ...[]field) *statusForm {
	return &statusForm{mapping: fields(append(differences, deprecated("conditions"), newer("conditions"))...), conditions: conditions}
}

func (s *statusForm) computing(computed func(stored object) object) *statusForm {
	s.computed = computed
	return s
}

func (s *statusForm) keeping(copies []contract.ConditionCopy) *statusForm {
	s.copies = copies
	return s
}

func (s *statusForm) compute(stored object) (values object, conditions []oldCondition) {
	if s.computed != nil {
		values = s.computed(stored)
	}
	return values, s.conditions(observe(stored))
}

func (s *statusForm) toOld(e environment, value any) any {
	stored, ok := value.(object)
	if !ok {
		return value
	}
	values, conditions := s.compute(stored)
	old := s.mapping.toOld(e, stored).(object)
	for name, computed := range values {
		old[name] = computed
	}
	written, _ := old["conditions"].([]any)
	if merged := mergeConditions(conditions, written); len(merged) > 0 {
		old["conditions"] = merged
	}
	return old
}

func (s *statusForm) toStored(e environment, value any) any {
	stored, ok := s.mapping.toStored(e, value).(object)
	if !ok {
		return value
	}
	written, _ := take(stored, deprecatedParent).(object)
	values, conditions := s.compute(stored)
	for name, one := range written {
		if list, isList := one.([]any); isList {
			list = withoutComputed(list, conditions, s.copies)
			if len(list) == 0 {
				continue
			}
			one = list
		}
		if !reflect.DeepEqual(one, values[name]) {
			put(stored, join(deprecatedParent, name), one)
		}
	}
	return stored
}

func (s *statusForm) schema(stored props) props {
	old := s.mapping.schema(stored)
	// Computed conditions have the longer reasons and messages of v1beta2.
	condition := old.Properties["conditions"].Items.Schema
	condition.Properties["reason"], condition.Properties["message"] = stringSchema, stringSchema
	return old
}

func deprecated(names ...string) (all []field) {
	for _, name := range names {
		all = append(all, moved(name, join(deprecatedParent, name)))
	}
	return all
}

func newer(names ...string) (all []field) {
	for _, name := range names {
		all = append(all, moved(join(newParent, name), name))
	}
	return all
}

var (
	failureFields = deprecated("failureReason", "failureMessage")
	newCounters   = newer("readyReplicas", "availableReplicas", "upToDateReplicas")
	provisioned   = moved("infrastructureReady", "initialization.infrastructureProvisioned")
	bootstrapped  = moved("bootstrapReady", "initialization.bootstrapDataSecretCreated")
)

func clusterStatus() form {
	return status(clusterConditions, failureFields, newer("controlPlane", "workers"), []field{
		provisioned, moved("controlPlaneReady", "initialization.controlPlaneInitialized"), failureDomains,
	}).computing(failure).keeping(contract.ClusterCopies)
}

func classStatus() form {
	return status(classConditions, []field{within("variables", each{fieldsOf(within("definitions", variableMetadata))})})
}

func machineStatus() form {
	return status(machineConditions, failureFields, []field{provisioned, bootstrapped, within("nodeRef", nodeReference())}).
		computing(failure).keeping(contract.MachineCopies)
}

func machineSetStatus() form {
	return status(machineSetConditions, failureFields, newCounters, deprecated("readyReplicas", "availableReplicas", "fullyLabeledReplicas")).
		computing(counters("readyReplicas", "availableReplicas", "fullyLabeledReplicas"))
}

func machineDeploymentStatus() form {
	names := []string{"readyReplicas", "availableReplicas", "unavailableReplicas", "updatedReplicas"}
	return status(machineDeploymentConditions, newCounters, deprecated(names...)).computing(counters(names...))
}

func machinePoolStatus() form {
	names := []string{"readyReplicas", "availableReplicas", "unavailableReplicas"}
	return status(machinePoolConditions, failureFields, newCounters, deprecated(names...), []field{provisioned, bootstrapped}).computing(counters(names...))
}

func kubeadmConfigStatus() form {
	return status(sameConditions, failureFields, []field{moved("ready", "initialization.dataSecretCreated")})
}

func controlPlaneStatus() form {
	names := []string{"readyReplicas", "unavailableReplicas", "updatedReplicas"}
	return status(controlPlaneConditions, failureFields, newCounters, deprecated(names...), []field{
		moved("initialized", "initialization.controlPlaneInitialized"),
		removed("ready", booleanSchema, ""),
		moved("lastRemediation.timestamp", "lastRemediation.time"),
	}).computing(func(stored object) object {
		values := counters(names...)(stored)
		ready, _ := stored["readyReplicas"].(int64)
		values["ready"] = ready > 0
		return values
	})
}

func infrastructureStatus(more ...field) form {
	return status(sameConditions, more, []field{moved("ready", "initialization.provisioned")})
}

// counters computes the named counters of v1beta1, as far as the status has their sources.
func counters(names ...string) func(stored object) object {
	sources := map[string]string{"updatedReplicas": "upToDateReplicas", "fullyLabeledReplicas": "replicas", "unavailableReplicas": "availableReplicas"}
	return func(stored object) object {
		values := object{}
		for _, name := range names {
			source, renamed := sources[name]
			if !renamed {
				source = name
			}
			count, known := stored[source].(int64)
			if name == "unavailableReplicas" {
				all, _ := stored["replicas"].(int64)
				count = max(all-count, 0)
			}
			if known {
				values[name] = count
			}
		}
		return values
	}
}

// failure reports infrastructure that was deleted as a terminal failure. The failure of a provider is stored, and
// takes precedence.
func failure(stored object) object {
	condition := observe(stored).conditions[clusterv1.InfrastructureReadyCondition]
	deleting := observe(stored).conditions[clusterv1.DeletingCondition].status == statusTrue
	if condition.reason != clusterv1.ObjectDeletedReason || deleting || get(stored, deprecatedParent+".failureReason") != nil {
		return nil
	}
	values := object{"failureReason": "InvalidConfiguration"}
	if condition.message != "" {
		values["failureMessage"] = condition.message
	}
	return values
}
