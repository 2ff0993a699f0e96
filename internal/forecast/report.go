// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Report describes the state that a simulation has reached.
type Report struct {
	// Actions are the actions on machines, in order, and optionally the actions that accompany them.
	Actions []Action `json:"actions"`
	// Ways are empty without a strategy for updates in place.
	Ways []Way `json:"ways,omitempty"`
	// Summaries cover each Cluster, control plane, MachineDeployment and MachinePool.
	Summaries []Summary `json:"reached"`
	// Pending are the objects that are not ready, with the reasons.
	Pending []PendingObject `json:"open,omitempty"`
}

// Summary is the state of a Cluster, or of an object with replicas.
type Summary struct {
	Object string `json:"object"`
	// Settled is true if the object is as specified.
	Settled   bool `json:"settled"`
	Desired   int  `json:"desired"`
	Available int  `json:"available"`
	UpToDate  int  `json:"upToDate"`
	// Version is the specified Kubernetes version.
	Version string `json:"version,omitempty"`
	// Text describes the state in words.
	Text    string               `json:"text"`
	Cluster types.NamespacedName `json:"-"`
}

// PendingObject is an object that a controller has not finished.
type PendingObject struct {
	Object string `json:"object"`
	// Outcome is Waiting or Blocked, Failed if actions return errors, or Acting if they succeed without
	// effect, such as an eviction that a budget refuses.
	Outcome string `json:"outcome"`
	Reason  string `json:"reason"`
	Message string `json:"message,omitempty"`
}

// Report describes the current state. With all, it includes actions that are details.
func (s *Simulator) Report(list bool) Report {
	report := Report{Actions: []Action{}, Ways: s.ways.list, Summaries: s.summaries(), Pending: s.pendingObjects()}
	for _, action := range s.actions {
		if list || !action.Detail {
			report.Actions = append(report.Actions, action)
		}
	}
	return report
}

func (s *Simulator) summaries() []Summary {
	result := []Summary{}
	count := func(desired, available, upToDate *int32) (int, int, int) {
		return int(ptr.Deref(desired, 0)), int(ptr.Deref(available, 0)), int(ptr.Deref(upToDate, 0))
	}
	for _, cluster := range s.clusterObjects() {
		summary := Summary{Object: displayName("Cluster", client.ObjectKeyFromObject(cluster)), Cluster: client.ObjectKeyFromObject(cluster)}
		summary.Settled, summary.Text = clusterAvailability(cluster.Status.Conditions)
		if ignored := conditions.Find(cluster.Status.Conditions, clusterv1.FieldsIgnoredCondition); ignored != nil {
			summary.Text += "; without effect: " + strings.ReplaceAll(ignored.Message, "\n", "; ")
		}
		result = append(result, summary)
	}
	for _, controlPlane := range apistore.TypedObjects[controlplanev1.KubeadmControlPlane](s.Store, controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")) {
		summary := Summary{Object: displayName("KubeadmControlPlane", client.ObjectKeyFromObject(controlPlane)), Version: controlPlane.Spec.Version}
		summary.Cluster = types.NamespacedName{Namespace: controlPlane.Namespace, Name: controlPlane.Labels[clusterv1.ClusterNameLabel]}
		status := controlPlane.Status
		summary.Desired, summary.Available, summary.UpToDate = count(controlPlane.Spec.Replicas, status.AvailableReplicas, status.UpToDateReplicas)
		result = append(result, summary.withReplicas(int(ptr.Deref(status.Replicas, 0)), status.Conditions))
	}
	for _, deployment := range apistore.TypedObjects[clusterv1.MachineDeployment](s.Store, clusterv1.GroupVersion.WithKind("MachineDeployment")) {
		summary := Summary{Object: displayName("MachineDeployment", client.ObjectKeyFromObject(deployment)), Version: deployment.Spec.Template.Spec.Version}
		summary.Cluster = types.NamespacedName{Namespace: deployment.Namespace, Name: deployment.Spec.ClusterName}
		status := deployment.Status
		summary.Desired, summary.Available, summary.UpToDate = count(deployment.Spec.Replicas, status.AvailableReplicas, status.UpToDateReplicas)
		result = append(result, summary.withReplicas(int(ptr.Deref(status.Replicas, 0)), status.Conditions))
	}
	return append(result, s.poolSummaries()...)
}

// withReplicas fills in the replica counts. It mentions a template that was changed in place: that
// replaces no Machines, but new ones will differ.
func (s Summary) withReplicas(replicas int, conds []metav1.Condition) Summary {
	s.Settled = s.Available == s.Desired && s.UpToDate == s.Desired && replicas == s.Desired
	s.Text = fmt.Sprintf("%d/%d Machines available", s.Available, s.Desired)
	if s.Version != "" {
		s.Text += fmt.Sprintf(", %d/%d as specified at %s", s.UpToDate, s.Desired, s.Version)
	}
	if replicas > s.Desired {
		s.Text += fmt.Sprintf(", %d more than specified", replicas-s.Desired)
	}
	if upToDate := conditions.Find(conds, clusterv1.MachinesUpToDateCondition); upToDate != nil && upToDate.Reason == machines.TemplateChangedReason {
		s.Text += "; " + oneLine(upToDate.Message)
	}
	return s
}

// pendingObjects returns the objects whose last plan was not converged. Several controllers may report
// the same object.
func (s *Simulator) pendingObjects() []PendingObject {
	pending := slices.Clone(s.blocked)
	for key, reconcile := range s.reconciles {
		name := displayName(s.steppers[key.controller].Kind().Kind, key.key)
		outcome := reconcile.result.Outcome
		switch {
		case reconcile.err != "":
			pending = append(pending, PendingObject{name, "Failed", "NotObserved", reconcile.err})
		case len(reconcile.result.Violations) > 0:
			pending = append(pending, PendingObject{name, "Failed", "PlanRefused", strings.Join(reconcile.result.Violations, "; ")})
		case reconcile.result.Failure != nil:
			pending = append(pending, PendingObject{name, "Failed", reconcile.result.Failure.Reason, reconcile.result.Failure.Action + ": " + reconcile.result.Failure.Message})
		case outcome.Kind == plan.Acting:
			pending = append(pending, PendingObject{name, string(outcome.Kind), outcome.Reason, retriedActions(reconcile.result)})
		case outcome.Kind == plan.Waiting || outcome.Kind == plan.Blocked:
			pending = append(pending, PendingObject{name, string(outcome.Kind), outcome.Reason, outcome.Message})
		}
	}
	pending = append(pending, s.equal.pendingCopies(pending)...)
	slices.SortFunc(pending, func(a, b PendingObject) int {
		return cmp.Or(cmp.Compare(severity(a), severity(b)), strings.Compare(a.Object, b.Object), strings.Compare(a.Reason, b.Reason))
	})
	return pending
}

// retriedActions describes actions that are repeated without effect.
func retriedActions(result engine.ReconcileResult) string {
	if result.Outcome.Message != "" {
		return result.Outcome.Message
	}
	var actions []string
	for _, action := range result.Planned {
		actions = append(actions, fmt.Sprintf("%s (%s)", action, action.GetReason()))
	}
	return "retries to " + strings.Join(actions, ", ")
}

// severity sorts the states that need a user first.
func severity(o PendingObject) int {
	return slices.Index([]string{"Failed", "Blocked", "Acting", "Waiting"}, o.Outcome)
}

// clusterAvailability summarizes the Available condition of a Cluster.
func clusterAvailability(list []metav1.Condition) (bool, string) {
	condition := conditions.Find(list, clusterv1.AvailableCondition)
	switch {
	case condition == nil:
		return false, "Available is not reported yet"
	case condition.Status == metav1.ConditionTrue:
		return true, "Available"
	default:
		// The message is a list, whose later items mostly follow from the first.
		first, _, _ := strings.Cut(strings.TrimPrefix(condition.Message, "* "), "\n* ")
		first = strings.NewReplacer(": * ", ": ", " * ", "; ").Replace(oneLine(first))
		return false, "not Available: " + cmp.Or(first, condition.Reason)
	}
}
