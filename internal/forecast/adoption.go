// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// AdoptionForecast describes the work of the controllers on objects that other controllers have managed so far.
type AdoptionForecast struct {
	Forecast
	// Invalid are the objects that the new CRDs would refuse to create.
	Invalid []Finding
	// Replaced are the Machines that the controllers would delete, or that become outdated.
	Replaced []Finding
	// Unreachable are the handlers of extensions whose answers the forecast lacks.
	Unreachable []Finding
}

// Finding is a statement about an object.
type Finding struct{ Object, Reason string }

// ForecastAdoption runs the controllers on a copy of the source, in which the given CRDs replace the installed ones. Nothing is paused in
// the copy, because a pause would only postpone the effects.
func ForecastAdoption(ctx context.Context, options ForecastOptions, replacements []*apiextensionsv1.CustomResourceDefinition) (AdoptionForecast, error) {
	var forecast AdoptionForecast
	crds, err := ReadCRDs(ctx, options.Source.Reader, nil)
	if err != nil {
		return forecast, err
	}
	for _, replacement := range replacements {
		crds = slices.DeleteFunc(crds, func(crd *apiextensionsv1.CustomResourceDefinition) bool { return crd.Name == replacement.Name })
	}
	s, err := New(Options{Scheme: options.Scheme, CRDs: append(crds, replacements...), Start: options.Start, Controllers: options.Controllers})
	if err != nil {
		return forecast, err
	}
	copied, err := s.Copy(ctx, options.Source)
	if err != nil {
		return forecast, fmt.Errorf("copy the management cluster: %w", err)
	}
	for _, crd := range replacements {
		invalid, err := s.adoptKind(crd)
		if err != nil {
			return forecast, err
		}
		forecast.Invalid = append(forecast.Invalid, invalid...)
	}
	outdated := s.outdatedMachines()
	s.validateClassWrites()
	if forecast.IncompleteReason, err = s.runWithTimeout(ctx, time.Now(), options.Timeout); err != nil {
		return forecast, err
	}
	forecast.Report, forecast.Notes = s.Report(false), slices.Concat(copied.Notes, s.Notes, s.extensions.Notes)
	for _, handler := range slices.Sorted(maps.Keys(s.extensions.Unreachable)) {
		forecast.Unreachable = append(forecast.Unreachable, Finding{handler, s.extensions.Unreachable[handler].Error()})
	}
	for _, action := range forecast.Actions {
		if action.Verb == "delete" && strings.HasPrefix(action.Target, "Machine ") {
			forecast.Replaced = append(forecast.Replaced, Finding{action.Target, action.Reason})
		}
	}
	// A rollout that is blocked now would replace these later.
	for _, finding := range s.outdatedMachines() {
		if !slices.ContainsFunc(slices.Concat(outdated, forecast.Replaced), func(known Finding) bool { return known.Object == finding.Object }) {
			forecast.Replaced = append(forecast.Replaced, finding)
		}
	}
	return forecast, nil
}

// adoptKind gives the objects of a CRD its defaults, resumes them, and returns the invalid ones.
func (s *Simulator) adoptKind(crd *apiextensionsv1.CustomResourceDefinition) (invalid []Finding, err error) {
	objects := s.Store.All(schema.GroupKind{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind})
	if len(objects) == 0 {
		return nil, nil
	}
	compiled, err := rules.New([]*apiextensionsv1.CustomResourceDefinition{crd})
	if err != nil {
		return nil, err
	}
	for _, original := range objects {
		object := original.DeepCopy()
		delete(object.Object, "status") // the controllers write their own
		// The messages leave out the values, which may be secret.
		for _, problem := range compiled.ValidateConverted(nil, object, "") {
			reason := strings.TrimSuffix(fmt.Sprintf("%s: %s", problem.Type, problem.Detail), ": ")
			if problem.Field != "<nil>" {
				reason = problem.Field + ": " + reason
			}
			invalid = append(invalid, Finding{displayName(object.GetKind(), client.ObjectKeyFromObject(object)), reason})
		}
		if status, found := original.Object["status"]; found {
			object.Object["status"] = status
		}
		unstructured.RemoveNestedField(object.Object, "metadata", "annotations", clusterv1.PausedAnnotation)
		if paused, _, _ := unstructured.NestedBool(object.Object, "spec", "paused"); paused {
			unstructured.RemoveNestedField(object.Object, "spec", "paused")
		}
		s.Store.Load(object)
	}
	return invalid, nil
}

func (s *Simulator) outdatedMachines() (outdated []Finding) {
	for _, machine := range s.machineObjects() {
		if c := conditions.Find(machine.Status.Conditions, clusterv1.UpToDateCondition); c != nil && c.Status == metav1.ConditionFalse {
			outdated = append(outdated, Finding{displayName("Machine", client.ObjectKeyFromObject(machine)), c.Message})
		}
	}
	return outdated
}
