// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"context"
	"slices"
	"time"

	releasecommon "helm.sh/helm/v4/pkg/release/common"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/charts/runner"
)

// foreignPatience is three times the default timeout of the helm command, which gives no sign of life while it waits.
const foreignPatience = 15 * time.Minute

// settle reads the history, and marks an interrupted revision as failed, from where Helm can continue. It needs the lock.
func (o *operation) settle() error {
	if err := o.readHistory(); err != nil || len(o.history) == 0 {
		return err
	}
	last := o.history[0]
	status := last.Info.Status.String()
	if !runner.Unfinished(status) {
		return nil
	}
	secret, err := o.secrets().Get(context.Background(), secretName(last), metav1.GetOptions{})
	if err != nil {
		return err
	}
	_, own := secret.Annotations[runner.MarkAnnotation]
	deadline := lastActivity(last).Add(max(foreignPatience, o.Timeout()))
	if secret.Labels["status"] != status || !own && time.Now().Before(deadline) {
		return busy("another program has set release %s to %s; Slipway waits for it until %s", o.Name, status, deadline.UTC().Format(time.RFC3339))
	}
	last.SetStatus(releasecommon.StatusFailed, "Interrupted in status "+status)
	return o.config.Releases.Update(last)
}

func lastActivity(revision *releasev1.Release) time.Time {
	times := []time.Time{revision.Info.LastDeployed, revision.Info.Deleted}
	for _, hook := range revision.Hooks {
		times = append(times, hook.LastRun.StartedAt)
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

// dueEvents matches the hook events of an installation or an upgrade.
func dueEvents(installs bool) func(releasev1.HookEvent) bool {
	return func(event releasev1.HookEvent) bool {
		if installs {
			return event == releasev1.HookPreInstall || event == releasev1.HookPostInstall
		}
		return event == releasev1.HookPreUpgrade || event == releasev1.HookPostUpgrade
	}
}

// kindsWithData are never deleted in order to repeat a hook.
var kindsWithData = []string{"PersistentVolumeClaim", "PersistentVolume", "StatefulSet", "Namespace", "CustomResourceDefinition"}

// resumeHooks adapts the hooks of a new revision to the objects that a failed attempt has left. Depending on the hook's
// policy, Helm would fail on them each time, or delete a volume that the first attempt has filled.
func (o *operation) resumeHooks(next *releasev1.Release) error {
	// The newest revision can be the rollback of the failed one.
	recent := o.history[:min(len(o.history), 2)]
	if !slices.ContainsFunc(recent, func(r *releasev1.Release) bool { return r.Info.Status == releasecommon.StatusFailed }) {
		return nil
	}
	installs := next.Info.Status == releasecommon.StatusPendingInstall
	due := dueEvents(installs)
	for _, hook := range next.Hooks {
		replaces := len(hook.DeletePolicies) == 0 || slices.Contains(hook.DeletePolicies, releasev1.HookBeforeHookCreation)
		if !slices.ContainsFunc(hook.Events, due) || replaces && !installs {
			continue
		}
		left, err := o.objects.existsAsHook(hook.Manifest)
		// A Secret can hold the generated password of a volume.
		lastingSecret := hook.Kind == "Secret" && installs && !slices.Contains(hook.DeletePolicies, releasev1.HookSucceeded)
		switch {
		case err != nil:
			return err
		case left && (slices.Contains(kindsWithData, hook.Kind) || lastingSecret && o.sameInputs(recent[0])):
			hook.Events = slices.DeleteFunc(hook.Events, due)
		case left && !replaces:
			hook.DeletePolicies = append(hook.DeletePolicies, releasev1.HookBeforeHookCreation)
		}
	}
	return nil
}
