// SPDX-License-Identifier: Apache-2.0

package extensionconfig

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

const (
	// secretRecheck applies to a missing Secret, which causes no event.
	secretRecheck = 5 * time.Second
	// maxHandlers is the limit of the status.
	maxHandlers = 512
)

var kind = runtimev1.GroupVersion.WithKind(runtimev1.ExtensionConfigKind)

// Plan reports the handlers of an extension. They stay after a failure, so that its hooks are not skipped.
func Plan(s Snapshot) plan.Plan[runtimev1.ExtensionConfigStatus] {
	decided, handlers := decide(s)
	shown := runtimev1.ExtensionConfigStatus{Handlers: s.Config.Status.Handlers}
	observed := s.Config.Status.Conditions
	discovered := conditions.Unknown(runtimev1.DiscoveredCondition, runtimev1.WaitingForExtensionReason, "")
	var unchanged *metav1.Condition
	switch {
	case s.LastFailure != nil:
		discovered = conditions.False(discovered.Type, runtimev1.NotDiscoveredReason, s.LastFailure.Message)
	case decided.Outcome.Kind == plan.Converged:
		shown.Handlers = handlers
		discovered = conditions.True(discovered.Type, runtimev1.DiscoveredReason, "")
	case decided.Outcome.Kind == plan.Blocked:
		discovered = conditions.False(discovered.Type, runtimev1.NotDiscoveredReason, decided.Outcome.Message)
	default:
		unchanged = conditions.Find(observed, discovered.Type)
	}
	shown.Conditions = conditions.Update(observed, s.Config.Generation, s.Now, discovered, lifecycle.PausedCondition(lifecycle.Paused(nil, s.Config)))
	if unchanged != nil {
		*conditions.Find(shown.Conditions, discovered.Type) = *unchanged
	}
	return plan.New(decided, shown)
}

func decide(s Snapshot) (plan.Decision, []runtimev1.ExtensionHandler) {
	if paused, why := lifecycle.Paused(nil, s.Config); paused {
		return plan.Wait(clusterv1.PausedReason, why), nil
	}
	switch _, err := metav1.LabelSelectorAsSelector(s.Config.Spec.NamespaceSelector); {
	case err != nil:
		return plan.Block(runtimev1.NotDiscoveredReason, "correct spec.namespaceSelector: "+err.Error()), nil
	case !s.Authority.OK():
		message := fmt.Sprintf("annotation %s: %s", runtimev1.InjectCAFromSecretAnnotation, s.Authority.Err)
		return plan.Block(runtimev1.NotDiscoveredReason, message).RecheckAt(s.Now.Add(secretRecheck)), nil
	case s.Authority.Value != string(s.Config.Spec.ClientConfig.CABundle):
		return plan.Act("InjectingAuthority", "", plan.Patch{Ref: plan.RefTo(kind, s.Config), Reason: "the Secret has another one", Operations: []plan.PatchOperation{
			{Op: "test", Path: "/metadata/uid", Value: string(s.Config.UID)}, {Op: "test", Path: "/metadata/generation", Value: s.Config.Generation},
			{Op: "add", Path: "/spec/clientConfig/caBundle", Value: []byte(s.Authority.Value), Secret: true},
		}}), nil
	case s.Discovery.Pending:
		return plan.Wait(runtimev1.WaitingForExtensionReason, hooks.ErrPending.Error()), nil
	case s.Discovery.Err != "":
		return plan.Block(runtimev1.NotDiscoveredReason, s.Discovery.Err).RecheckAt(s.Discovery.RecheckAt), nil
	}
	handlers, problem := checkHandlers(s.Config.Name, s.Discovery.Value.Handlers)
	if problem != "" {
		return plan.Block(runtimev1.NotDiscoveredReason, hooks.Text(problem)+": correct the extension").RecheckAt(s.Discovery.RecheckAt), nil
	}
	return plan.Converge(runtimev1.DiscoveredReason).RecheckAt(s.Discovery.RecheckAt), handlers
}

// checkHandlers adds defaults. It sorts the handlers, because servers list them in a random order.
func checkHandlers(config string, listed []runtimev1.ExtensionHandler) (handlers []runtimev1.ExtensionHandler, problem string) {
	if len(listed) > maxHandlers {
		return nil, fmt.Sprintf("it has more than %d handlers", maxHandlers)
	}
	listed = slices.SortedFunc(slices.Values(listed), func(a, b runtimev1.ExtensionHandler) int { return cmp.Compare(a.Name, b.Name) })
	for i, h := range listed {
		h.TimeoutSeconds = cmp.Or(h.TimeoutSeconds, hooks.DefaultTimeoutSeconds)
		h.FailurePolicy = cmp.Or(h.FailurePolicy, runtimev1.FailurePolicyFail)
		switch {
		case len(validation.IsDNS1123Label(h.Name)) > 0:
			return nil, fmt.Sprintf("the name of handler %q is not a DNS label", h.Name)
		case i > 0 && listed[i-1].Name == h.Name:
			return nil, "two handlers have the name " + h.Name
		case h.TimeoutSeconds < 0 || h.TimeoutSeconds > hooks.MaxTimeoutSeconds:
			return nil, fmt.Sprintf("timeoutSeconds of handler %s is not between 0 and %d", h.Name, hooks.MaxTimeoutSeconds)
		case h.FailurePolicy != runtimev1.FailurePolicyFail && h.FailurePolicy != runtimev1.FailurePolicyIgnore:
			return nil, fmt.Sprintf("failurePolicy of handler %s is neither Fail nor Ignore", h.Name)
		case h.RequestHook.APIVersion != hooks.APIVersion || !hooks.Hook(h.RequestHook.Hook).IsKnown():
			return nil, fmt.Sprintf("handler %s has the unknown hook %q of %q", h.Name, h.RequestHook.Hook, h.RequestHook.APIVersion)
		}
		h.Name += "." + config
		handlers = append(handlers, h)
	}
	return handlers, ""
}
