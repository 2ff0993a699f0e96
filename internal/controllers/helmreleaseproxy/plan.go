// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Neither revisions nor Secrets are watched.
const settledRecheck, unsettledRecheck = 5 * time.Minute, 15 * time.Second

// Plan decides the next step for a release.
func Plan(s Snapshot) plan.Plan[helmv1.HelmReleaseProxyStatus] {
	decided := decide(s)
	switch {
	case decided.Outcome.Kind == plan.Converged:
		decided.Recheck = s.Now.Add(settledRecheck)
	case len(decided.Actions) == 0 && decided.Outcome.Reason != clusterv1.PausedReason:
		decided.Recheck = plan.Earliest(decided.Recheck, s.Now.Add(unsettledRecheck))
	}
	return plan.New(decided, status(s, decided.Outcome))
}

func decide(s Snapshot) plan.Decision {
	release, deleting := s.Release, s.Release.DeletionTimestamp != nil
	paused, why := s.paused()
	record, invalid := charts.RecordOf(release)
	switch {
	case s.Job.Running():
		return planRunning(s)
	case deleting && s.Cluster == nil:
		return finish(s, "its Cluster is gone")
	case paused && (s.Cluster == nil || s.Cluster.DeletionTimestamp == nil || ptr.Deref(s.Cluster.Spec.Paused, false)): // its own pause ends with the Cluster
		return plan.Wait(clusterv1.PausedReason, why)
	case s.Cluster == nil:
		return plan.Wait(helmv1.GetClusterFailedReason, "clusterRef names no Cluster in namespace "+release.Namespace)
	case s.clusterGone() && deleting:
		return finish(s, "the release ends with its Cluster")
	case s.clusterGone():
		return plan.Act(clusterv1.DeletingReason, "", plan.Delete{
			Ref: plan.RefTo(charts.ReleaseKind, release), Takes: plan.Elsewhere, Reason: "its Cluster is being deleted",
		})
	case invalid != nil:
		return plan.Block(helmv1.HelmReleaseGetFailedReason, fmt.Sprintf("the annotation %s %v; to continue with the name in the spec, run: %s",
			helmv1.ReleaseAnnotation, invalid, records.Repair("helmreleaseproxy", release, helmv1.ReleaseAnnotation+"-")))
	case deleting:
		return planDeletion(s, record)
	case !slices.Contains(release.Finalizers, helmv1.HelmReleaseProxyFinalizer):
		return plan.Act(helmv1.PreparingToHelmInstallReason, "", plan.AddFinalizer(charts.ReleaseKind, release, helmv1.HelmReleaseProxyFinalizer))
	case !metav1.HasAnnotation(release.ObjectMeta, helmv1.ReleaseAnnotation), release.Labels[clusterv1.ClusterNameLabel] != s.Cluster.Name:
		return writeRecord(s, record, charts.Installed(release), "to find the release again")
	case s.State == nil:
		return waitForCluster(s)
	}
	return planRelease(s, record)
}

// planRunning lets Helm finish after a pause or another spec, because an interrupted hook can damage an application.
func planRunning(s Snapshot) plan.Decision {
	abandoned := s.Release.DeletionTimestamp != nil && s.Job.Verb == charts.Uninstall && !losses.Allowed(s.loss())
	switch {
	case s.clusterGone(), abandoned, restore.ReplacesData(s.Cluster), precedence.Running(s.Cluster).Has(precedence.Move):
		return plan.Act(helmv1.HelmReleasePendingReason, "",
			plan.Operate{System: charts.System, Operation: newRun(s, charts.Cancel), Reason: "a deletion, a move or a restore comes first"})
	case !s.Job.Of(newRun(s, s.Job.Verb)):
		return plan.Wait(helmv1.HelmReleasePendingReason, "waiting for the end of an earlier operation of Helm, which options.timeout limits")
	case s.Job.Failed():
		return failure(s)
	}
	return plan.Wait(helmv1.HelmReleasePendingReason, working(s.Job.Verb))
}

func waitForCluster(s Snapshot) plan.Decision {
	switch {
	case restore.ReplacesData(s.Cluster):
		return plan.Wait(clusterv1.RestoringEtcdReason, "etcd of Cluster "+s.Cluster.Name+" is being restored")
	case !initialized(s.Cluster):
		return plan.Wait(helmv1.PreparingToHelmInstallReason, "waiting for the control plane of Cluster "+s.Cluster.Name)
	}
	return plan.Wait(helmv1.HelmReleaseGetFailedReason, "cannot read the release from Cluster "+s.Cluster.Name+": "+s.Unreachable)
}

func planRelease(s Snapshot, record charts.Record) plan.Decision {
	release, place := s.Release, charts.PlaceOf(s.Release)
	final, restored := charts.Once(release) && charts.Installed(release), charts.Once(release) && record.Restore != lastRestore(s.Cluster)
	if decided, conflicts := conflict(s, place); conflicts {
		return decided
	}
	switch deployed := record.Place == place && s.deployed(); {
	case deployed && (!charts.Installed(release) || restored):
		record.Restore = lastRestore(s.Cluster)
		return writeRecord(s, record, true, "the release is deployed")
	case deployed, final && !restored:
		return plan.Converge(helmv1.HelmReleaseDeployedReason)
	case s.ContentProblem != "":
		return settleBefore(s, plan.Block(helmv1.ContentUnavailableReason, s.ContentProblem))
	case !final && !s.followsContent() && s.ContentDigest != release.Spec.ContentDigest:
		return settleBefore(s, plan.Wait(helmv1.PreparingToHelmInstallReason,
			"the content of archive or valuesFrom has changed; waiting for the wave that brings it to this Cluster").AsPlanned())
	}
	if decided, waits := waitForDependencies(s); waits {
		return settleBefore(s, decided)
	}
	switch {
	case record.Place == place:
		return start(s, charts.Apply, fmt.Sprintf("release %s is not deployed with this chart and these values", place))
	case s.absent(), reasonToKeep(s, record.Place) != "":
		record.Place = place
		return settleBeforeLeaving(s, writeRecord(s, record, charts.Installed(release), "the spec names another release"))
	}
	s.Request.Successor = types.NamespacedName(place)
	return start(s, charts.Uninstall, fmt.Sprintf("release %s replaces %s", place, record.Place))
}

// settleBefore keeps a release from staying pending, which blocks the command helm, while the interrupted operation cannot be repeated.
func settleBefore(s Snapshot, next plan.Decision) plan.Decision {
	if s.pending() {
		return start(s, charts.Settle, "the release is "+s.State.Status)
	}
	return next
}

// settleBeforeLeaving waits neither for other programs nor after a failure, because keeping a release is the way out of errors.
func settleBeforeLeaving(s Snapshot, next plan.Decision) plan.Decision {
	if !s.pending() || s.State.Mark == "" || s.Job.Of(newRun(s, charts.Settle)) && s.Job.Failed() {
		return next
	}
	return settleBefore(s, next)
}

func newRun(s Snapshot, verb charts.Verb) charts.Run {
	run := charts.Run{Object: plan.RefTo(charts.ReleaseKind, s.Release), Verb: verb, Request: s.Request, Inputs: fmt.Sprintf("%d/%d/%s/%s",
		s.Release.Generation, lastRestore(s.Cluster), cmp.Or(s.Release.Spec.ContentDigest, s.ContentDigest), s.Release.Annotations[helmv1.RetryAnnotation])}
	if s.Job.Of(run) {
		run.Attempt = s.Job.Attempts
	}
	return run
}

// start runs Helm, unless the last attempt was too recent.
func start(s Snapshot, verb charts.Verb, reason string) plan.Decision {
	run, decided := newRun(s, verb), plan.Act(helmv1.HelmReleasePendingReason, working(verb))
	if s.Job.Of(run) {
		decided.Outcome.Kind = plan.Waiting
		if s.Job.Failed() {
			decided = failure(s)
		} else if s.Job.Err != nil {
			decided.Outcome.Message = s.Job.Err.Message
		}
		if s.Job.RetryAt().After(s.Now) {
			return decided.RecheckAt(s.Job.RetryAt())
		}
	}
	run.Request.Options.Wait = run.Request.Options.Wait || othersWait(s, verb)
	action := plan.Operate{System: charts.System, Operation: run, Reason: reason}
	if verb == charts.Uninstall {
		action.Takes = s.loss()
	}
	decided.Actions = []plan.Action{action}
	return decided
}

func working(verb charts.Verb) string { return fmt.Sprintf("waiting for Helm to %s the release", verb) }

// withoutPods explains why Helm's wait does not end. A cluster with real nodes reports on its add-ons.
func withoutPods(s Snapshot) string {
	runsNoPods := s.Cluster != nil && s.Cluster.Spec.InfrastructureRef.Kind == "DevCluster" &&
		conditions.Find(s.Cluster.Status.Conditions, addons.ReadyCondition) == nil
	if !runsNoPods || !foreign.DeadlineExceeded(s.Job.Err.Message) {
		return ""
	}
	return "; a cluster in memory runs no Pods, so use containers, or neither waves nor options.wait"
}

func failure(s Snapshot) plan.Decision {
	if s.Job.Verb == charts.Uninstall && !s.Job.Err.OfSuccessor {
		return plan.Block(helmv1.HelmReleaseDeletionFailedReason, s.Job.Err.Message+keepAdvice(s))
	}
	return plan.Block(helmv1.HelmInstallOrUpgradeFailedReason, s.Job.Err.Message+withoutPods(s))
}

func writeRecord(s Snapshot, record charts.Record, installed bool, reason string) plan.Decision {
	intent, annotations := plan.IntentFor(charts.ReleaseKind, s.Release), map[string]string{helmv1.ReleaseAnnotation: records.Encode(record)}
	if installed {
		annotations[helmv1.InstalledAnnotation] = "true"
	}
	intent.SetAnnotations(annotations)
	intent.SetLabels(map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name})
	return plan.Act(helmv1.HelmReleasePendingReason, "", plan.Apply{Object: intent, Aspect: "record", Reason: reason})
}
