// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// RolloutAfterAnnotation on a MachineSet holds the spec.rollout.after that its MachineDeployment had when it created the
// set, as RFC 3339. If the clock of the API server is slow, the set seems to be created before that time.
const RolloutAfterAnnotation = "slipway.dev/rollout-after"

// OutdatedReasons explains why a MachineSet does not match its MachineDeployment, one line for each reason. It returns
// none if the set is up to date. Fields that are updated in place do not count.
func OutdatedReasons(set *clusterv1.MachineSet, deployment *clusterv1.MachineDeployment, now time.Time) []string {
	reasons := TemplateDifferences(set.Spec.Template, deployment.Spec.Template)
	if after, due := RolloutDue(deployment, now); due && lifecycle.Created(set).Time.Before(after) {
		if recorded, err := time.Parse(time.RFC3339, set.Annotations[RolloutAfterAnnotation]); err != nil || recorded.Before(after) {
			reasons = append(reasons, "created before spec.rollout.after ("+after.UTC().Format(time.RFC3339)+")")
		}
	}
	if HasOutdatedAuthorities(set) {
		reasons = append(reasons, OutdatedAuthoritiesMessage)
	}
	if IsAged(set) {
		reasons = append(reasons, windows.AgedMessage)
	}
	if rollout := inplace.RolloutOf(set); rollout.Mixed && !rollout.Delegated {
		reasons = append(reasons, "the update in place of its MachineSet was not completed")
	}
	return reasons
}

// RolloutDue returns spec.rollout.after, and whether that time has come. MachineSets from before are outdated then.
func RolloutDue(deployment *clusterv1.MachineDeployment, now time.Time) (after time.Time, due bool) {
	after = deployment.Spec.Rollout.After.Time
	return after, !after.IsZero() && !now.Before(after)
}

// EqualTemplates reports whether two templates create the same Machines, except for fields that are updated in place.
func EqualTemplates(a, b clusterv1.MachineTemplateSpec) bool {
	return equality.Semantic.DeepEqual(rolloutFields(a), rolloutFields(b))
}

// TemplateKey is equal for templates for which EqualTemplates is true.
func TemplateKey(template clusterv1.MachineTemplateSpec) string {
	raw, err := json.Marshal(rolloutFields(template))
	if err != nil {
		panic(fmt.Sprintf("encode a machine template: %v", err)) // API types can always be encoded
	}
	return string(raw)
}

// InPlaceFields returns the JSON pointers of the fields of a Machine's spec that are updated without a rollout. The
// argument is the path of that spec.
func InPlaceFields(spec string) []string {
	return []string{spec + "/readinessGates", spec + "/deletion", spec + "/minReadySeconds", spec + "/taints"}
}

// rolloutFields returns the fields whose change requires new Machines.
func rolloutFields(template clusterv1.MachineTemplateSpec) clusterv1.MachineSpec {
	spec := *template.Spec.DeepCopy()
	spec.ReadinessGates, spec.Deletion, spec.MinReadySeconds, spec.Taints = nil, clusterv1.MachineDeletionSpec{}, nil, nil
	return spec
}

// TemplateDifferences describes the fields in which a template differs from the desired one, such as "version is v1.36.3,
// should be v1.37.1". It returns none exactly if EqualTemplates is true.
func TemplateDifferences(have, want clusterv1.MachineTemplateSpec) []string {
	a, b := rolloutFields(have), rolloutFields(want)
	var differences []string
	for _, field := range []struct{ name, have, want string }{
		{"version", a.Version, b.Version},
		{"failureDomain", a.FailureDomain, b.FailureDomain},
		{"bootstrap.dataSecretName", stringValue(a.Bootstrap.DataSecretName), stringValue(b.Bootstrap.DataSecretName)},
		{"clusterName", a.ClusterName, b.ClusterName},
		{"providerID", a.ProviderID, b.ProviderID},
	} {
		if field.have != field.want {
			differences = append(differences, difference(field.name, field.have, field.want))
		}
	}
	for _, ref := range []struct {
		name       string
		have, want clusterv1.ContractVersionedObjectReference
	}{
		{"infrastructureRef", a.InfrastructureRef, b.InfrastructureRef},
		{"bootstrap.configRef", a.Bootstrap.ConfigRef, b.Bootstrap.ConfigRef},
	} {
		if ref.have != ref.want {
			differences = append(differences, difference(ref.name, refString(ref.have), refString(ref.want)))
		}
	}
	if len(differences) == 0 && !equality.Semantic.DeepEqual(a, b) {
		differences = append(differences, "template.spec differs")
	}
	return differences
}

func difference(field, have, want string) string {
	switch {
	case have == "":
		return fmt.Sprintf("%s is not set, should be %s", field, want)
	case want == "":
		return fmt.Sprintf("%s is %s, should not be set", field, have)
	default:
		return fmt.Sprintf("%s is %s, should be %s", field, have, want)
	}
}

func stringValue(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

func refString(ref clusterv1.ContractVersionedObjectReference) string {
	if !ref.IsDefined() {
		return ""
	}
	return ref.Kind + " " + ref.Name
}

// TemplateChangedReason is the reason of MachinesUpToDate=False if a template that the owner refers to was changed in
// place. Nothing replaces the Machines then, because the reference is still the same.
const TemplateChangedReason = "TemplateChanged"

// TemplateChangedMessage names the Machines that were created before a template changed, and adds the advice for the user.
func TemplateChangedMessage(template string, machines []string, advice string) string {
	names := plan.JoinFirst(slices.Sorted(slices.Values(machines)), 3, ", ")
	return fmt.Sprintf("%s has changed, so new Machines differ from the existing ones (%s): %s", template, names, advice)
}
