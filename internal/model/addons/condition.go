// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// ReadyCondition on a Cluster is True when all Pods of Slipway's network, kube-proxy, CoreDNS and the selected add-ons are ready.
	// Available does not include it.
	ReadyCondition = "AddonsReady"
	// UpToDateCondition on a KubeadmControlPlane exists only while the upgrade of kube-proxy or CoreDNS waits or is blocked.
	UpToDateCondition = "AddonsUpToDate"

	// NoneReason: the cluster has none of the add-ons.
	NoneReason = "NoAddons"
	// UpgradePendingReason: the add-ons are ready, and the control plane has yet to give them its version.
	UpgradePendingReason = "AddonUpgradePending"
	// StartingReason: Pods of add-ons start or are being replaced.
	StartingReason = "AddonsStarting"
	// FailingReason: a Pod of an add-on has been failing for two minutes, or all of CoreDNS crash.
	FailingReason = "AddonsFailing"
	// NotServingReason: an add-on has no serving Pod, because it is deleted or scaled to 0, or its Pods are down.
	NotServingReason = "AddonsNotServing"
	// NetworkFailingReason: the Pod network's agent reports that Services, DNS or the traffic of Pods fail on its node.
	NetworkFailingReason = "PodNetworkFailing"
	// NodeSilentReason: the only Pods that are not ready are on Nodes that do not report.
	NodeSilentReason = "AddonsWaitForNode"
	// LackingReason: all Pods are ready, and a selected add-on is not installed because its images or addresses are missing.
	LackingReason = "AddonsNotInstalled"
	// ForbiddenReason: the cluster's kubeconfig may not read the add-ons.
	ForbiddenReason = "AddonsNotReadable"
	// WaitingForImagesReason: workers do not have the new images of the add-ons yet.
	WaitingForImagesReason = "WaitingForAddonImages"
	// ImagesNotDeliveredReason: they have lacked them for minutes.
	ImagesNotDeliveredReason = "AddonImagesNotDelivered"
)

const (
	// QuietPeriod passes before a cause is shown. In each normal start, Pods fit on no node and probes fail for some seconds.
	QuietPeriod = 30 * time.Second
	// gracePeriod passes before a cause counts as a failure.
	gracePeriod = 2 * time.Minute
)

// Circumstances are the facts of the management cluster that the condition depends on.
type Circumstances struct {
	Now time.Time
	// NotReadySince is the time at which the condition became False, or Now. It protects against nodes whose clocks are late.
	NotReadySince time.Time
	// NodesPending is true while a Machine has no ready Node. CoreDNS may wait for that Node, or for the user's network.
	NodesPending bool
	// Behind are the add-ons that the control plane has yet to upgrade.
	Behind []string
	// Expected are the Names that the Cluster and its control plane install.
	Expected []string
	// Report has the add-ons that the Cluster selects.
	Report Report
}

// Conditions returns ReadyCondition followed by its facts, and the time at which they change without an event.
func (v View) Conditions(c Circumstances) (_ []metav1.Condition, recheck time.Time) {
	switch {
	case v.Forbidden:
		return []metav1.Condition{conditions.Unknown(ReadyCondition, ForbiddenReason, v.Err)}, recheck
	case !v.Read || v.Err != "":
		return []metav1.Condition{conditions.Unknown(ReadyCondition, clusterv1.InspectionFailedReason, cmp.Or(v.Err, "the add-ons have not been read yet"))}, recheck
	case len(v.Addons)+len(c.Report.Addons) == 0:
		return []metav1.Condition{conditions.True(ReadyCondition, NoneReason, "")}, recheck
	}
	f := v.findings(c)
	ready := f.condition(c)
	return append([]metav1.Condition{ready}, factsOf(ready.Reason, f.all())...), f.recheck
}

func (f *findings) all() []Finding {
	return slices.Concat(f.absent, f.failing, f.down, f.reported, f.starting, f.silent)
}

func (f *findings) condition(c Circumstances) metav1.Condition {
	var parts []string
	for _, found := range f.all() {
		parts = append(parts, found.text)
	}
	message := strings.Join(parts, "; ")
	if f.withoutDNS {
		message = dnsDown + message
	}
	switch {
	case len(f.absent) > 0, len(f.down) > 0 && len(f.failing) == 0:
		return conditions.False(ReadyCondition, NotServingReason, message)
	case len(f.failing) > 0:
		return conditions.False(ReadyCondition, FailingReason, message)
	case len(f.reported) > 0:
		return conditions.False(ReadyCondition, NetworkFailingReason, message)
	case len(f.starting) > 0, len(f.silent) > 0 && len(c.Behind) > 0:
		return conditions.False(ReadyCondition, StartingReason, message)
	case len(f.silent) > 0:
		return conditions.False(ReadyCondition, NodeSilentReason, message)
	case len(c.Behind) > 0:
		return conditions.True(ReadyCondition, UpgradePendingReason, "the control plane has yet to upgrade "+strings.Join(c.Behind, " and "))
	case len(c.Report.In(Lacking)) > 0:
		return conditions.True(ReadyCondition, LackingReason, c.Report.Summary())
	}
	return conditions.True(ReadyCondition, clusterv1.ReadyReason, c.Report.Summary())
}

// findings are the parts of a message, in its order.
type findings struct {
	absent, failing, down, reported, starting, silent []Finding

	withoutDNS bool
	recheck    time.Time
}

// before reports whether a time is yet to come, and notes it.
func (f *findings) before(now, due time.Time) bool {
	if now.Before(due) {
		f.recheck = plan.Earliest(f.recheck, due)
	}
	return now.Before(due)
}

func (v View) findings(c Circumstances) (f findings) {
	patience := QuietPeriod / 3 // for an object that is replaced
	if c.NodesPending {
		patience = gracePeriod // kubeadm may still be installing
	}
	f.absent = v.absent(c)
	if len(f.absent) > 0 && f.before(c.Now, c.NotReadySince.Add(patience)) {
		f.absent, f.starting = nil, f.absent
	}
	f.withoutDNS = slices.ContainsFunc(f.absent, func(found Finding) bool { return found.Addon == CoreDNS || found.Addon == DNSService })
	dns, _ := v.find(CoreDNS)
	noDNS, confirmed, basicsStart := !v.DNSServed && (dns.Ready == 0 || v.DNSAbsence != ""), false, false
	for _, addon := range slices.Concat(v.Addons, c.Report.pending(v)) {
		since, fault := latest(addon.Trouble.Since, c.NotReadySince), addon.Trouble.Fault
		list, shown, allDNS := &f.starting, addon.Trouble, addon.Name == CoreDNS && noDNS
		switch {
		case addon.Complete():
			continue
		case addon.Trouble.NodeSilent && addon.Ready == 0 && !WorkloadOf(addon.Name).DaemonSet:
			list = &f.down
		case addon.Trouble.NodeSilent:
			list = &f.silent
		case addon.Name == Network && fault.ofDNS() && noDNS: // only a symptom, or DNS was removed on purpose
			confirmed = true
			continue
		case addon.Name == Network && fault.reported(): // the agent and the kubelet have waited already
			list = &f.reported
		case f.before(c.Now, since.Add(QuietPeriod)):
			shown = Trouble{}
		case allDNS && (fault == Exits || fault == Crashes) && !basicsStart:
			list = &f.failing
		case addon.Name != Network && addon.Name != KubeProxy && (c.NodesPending || basicsStart || len(f.reported) > 0):
			shown = Trouble{}
		case !f.before(c.Now, since.Add(gracePeriod)) && addon.Trouble.Cause != "":
			list = &f.failing
		}
		if allDNS && confirmed && list == &f.starting {
			list, shown = &f.down, addon.Trouble
		}
		*list = append(*list, Finding{Addon: addon.Name, Trouble: shown, text: addon.progress() + shown.describe()})
		f.withoutDNS = f.withoutDNS || allDNS && (list == &f.down || list == &f.failing)
		basicsStart = basicsStart || list == &f.starting && slices.Contains(Names, addon.Name)
	}
	return f
}

func (a Addon) progress() string {
	if a.Outdated {
		return a.Name + " is rolling out"
	}
	return fmt.Sprintf("%s has %d of %s ready", a.Name, a.Ready, plan.Pluralize(int(a.Desired), "Pod", "Pods"))
}

func (t Trouble) describe() string {
	switch {
	case t.Pod == "" && t.Cause == "":
		return ""
	case t.Pod == "":
		return ": " + t.Cause
	case t.Node == "":
		return fmt.Sprintf(": Pod %s/%s: %s", WorkloadOf(t.Pod).Namespace, t.Pod, cmp.Or(t.Cause, "it waits for the scheduler"))
	case t.NodeSilent:
		t.Cause = nodeSilent
	}
	return fmt.Sprintf(": Pod %s/%s on Node %s: %s", WorkloadOf(t.Pod).Namespace, t.Pod, t.Node, cmp.Or(t.Cause, "it is starting or stopping"))
}

const nodeSilent = "the Node does not report"
