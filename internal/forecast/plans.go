// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// ControllerPlan is the current plan of one controller for one object.
type ControllerPlan struct {
	Controller string `json:"controller"`
	Object     string `json:"object"`
	Outcome    string `json:"outcome"`
	Reason     string `json:"reason"`
	Message    string `json:"message,omitempty"`
	// Actions are the next actions, in order.
	Actions []PlannedAction `json:"actions,omitempty"`
	// Text is the whole plan as plan.Print formats it.
	Text string `json:"-"`
}

// PlannedAction is the next action of a controller, and why.
type PlannedAction struct {
	Action string `json:"action"`
	Reason string `json:"reason"`
}

// PlanCluster returns the current plans of all controllers for the objects of a Cluster, sorted by
// controller and object name. It carries nothing out and needs no writer.
func PlanCluster(ctx context.Context, options engine.StepperOptions, controllers []Controller, key client.ObjectKey) ([]ControllerPlan, error) {
	options.Writer = nil
	cluster := &clusterv1.Cluster{}
	if err := options.Cache.Get(ctx, key, cluster); err != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", key, err)
	}
	var plans []ControllerPlan
	for _, controller := range controllers {
		stepper := controller(options)
		if stepper.Name() == updateController || stepper.Name() == windows.Controller {
			continue
		}
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(stepper.Kind().GroupVersion().WithKind(stepper.Kind().Kind + "List"))
		err := options.Cache.List(ctx, list, client.InNamespace(key.Namespace))
		if meta.IsNoMatchError(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("list objects of kind %s: %w", stepper.Kind().Kind, err)
		}
		slices.SortFunc(list.Items, func(a, b unstructured.Unstructured) int { return strings.Compare(a.GetName(), b.GetName()) })
		for i := range list.Items {
			if !belongsTo(&list.Items[i], cluster) {
				continue
			}
			plan, err := planObject(ctx, stepper, client.ObjectKeyFromObject(&list.Items[i]))
			if err != nil {
				return nil, err
			}
			plans = append(plans, plan...)
		}
	}
	return plans, nil
}

func planObject(ctx context.Context, stepper *engine.Stepper, key client.ObjectKey) ([]ControllerPlan, error) {
	result, err := stepper.Plan(ctx, key)
	if err != nil {
		return nil, err
	}
	if result.Object == nil {
		return nil, nil
	}
	plan := ControllerPlan{
		Controller: stepper.Name(), Object: displayName(stepper.Kind().Kind, key),
		Outcome: string(result.Outcome.Kind), Reason: result.Outcome.Reason, Message: result.Outcome.Message, Text: result.Text,
	}
	if len(result.Violations) > 0 {
		plan.Outcome, plan.Reason, plan.Message = "Failed", "PlanRefused", strings.Join(result.Violations, "; ")
	}
	for _, action := range result.Planned {
		plan.Actions = append(plan.Actions, PlannedAction{Action: action.String(), Reason: action.GetReason()})
	}
	return []ControllerPlan{plan}, nil
}

// belongsTo covers the Cluster itself, its control plane, and the objects that refer to it by
// spec.clusterName or label.
func belongsTo(object *unstructured.Unstructured, cluster *clusterv1.Cluster) bool {
	kind := object.GroupVersionKind().GroupKind()
	if kind == clusterv1.GroupVersion.WithKind("Cluster").GroupKind() {
		return object.GetName() == cluster.Name
	}
	ref := cluster.Spec.ControlPlaneRef
	named, _, _ := unstructured.NestedString(object.Object, "spec", "clusterName")
	return named == cluster.Name || object.GetLabels()[clusterv1.ClusterNameLabel] == cluster.Name ||
		(kind.Group == ref.APIGroup && kind.Kind == ref.Kind && object.GetName() == ref.Name)
}
