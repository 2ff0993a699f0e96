// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"cmp"
	"fmt"
	"regexp"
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

// Condition returns ReadyCondition, and the time at which it changes without an event.
func (v View) Condition(c Circumstances) (condition metav1.Condition, recheck time.Time) {
	switch {
	case v.Forbidden:
		return conditions.Unknown(ReadyCondition, ForbiddenReason, v.Err), recheck
	case !v.Read || v.Err != "":
		return conditions.Unknown(ReadyCondition, clusterv1.InspectionFailedReason, cmp.Or(v.Err, "the add-ons have not been read yet")), recheck
	case len(v.Addons)+len(c.Report.Addons) == 0:
		return conditions.True(ReadyCondition, NoneReason, ""), recheck
	}
	f := v.findings(c)
	message := strings.Join(slices.Concat(f.absent, f.failing, f.down, f.reported, f.starting, f.silent), "; ")
	if f.withoutDNS {
		message = dnsDown + message
	}
	recheck = f.recheck
	switch {
	case len(f.absent) > 0, len(f.down) > 0 && len(f.failing) == 0:
		return conditions.False(ReadyCondition, NotServingReason, message), recheck
	case len(f.failing) > 0:
		return conditions.False(ReadyCondition, FailingReason, message), recheck
	case len(f.reported) > 0:
		return conditions.False(ReadyCondition, NetworkFailingReason, message), recheck
	case len(f.starting) > 0, len(f.silent) > 0 && len(c.Behind) > 0:
		return conditions.False(ReadyCondition, StartingReason, message), recheck
	case len(f.silent) > 0:
		return conditions.False(ReadyCondition, NodeSilentReason, message), recheck
	case len(c.Behind) > 0:
		return conditions.True(ReadyCondition, UpgradePendingReason, "the control plane has yet to upgrade "+strings.Join(c.Behind, " and ")), recheck
	case len(c.Report.In(Lacking)) > 0:
		return conditions.True(ReadyCondition, LackingReason, c.Report.Summary()), recheck
	}
	return conditions.True(ReadyCondition, clusterv1.ReadyReason, c.Report.Summary()), recheck
}

// findings are the parts of a message, in its order.
type findings struct {
	absent, failing, down, reported, starting, silent []string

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
	f.withoutDNS = slices.ContainsFunc(f.absent, func(part string) bool { name, _ := SubjectOf(part); return name == CoreDNS || name == DNSService })
	dns, _ := v.find(CoreDNS)
	noDNS, confirmed, basicsStart := !v.DNSServed && (dns.Ready == 0 || v.DNSAbsence != ""), false, false
	for _, addon := range slices.Concat(v.Addons, c.Report.pending(v)) {
		since, cause := latest(addon.Trouble.Since, c.NotReadySince), addon.Trouble.Cause
		list, text, allDNS := &f.starting, addon.progress()+addon.Trouble.text(), addon.Name == CoreDNS && noDNS
		switch {
		case addon.Complete():
			continue
		case addon.Trouble.NodeSilent && addon.Ready == 0 && !WorkloadOf(addon.Name).DaemonSet:
			list = &f.down
		case addon.Trouble.NodeSilent:
			list = &f.silent
		case addon.Name == Network && strings.HasPrefix(cause, DNSFails) && noDNS: // only a symptom, or DNS was removed on purpose
			confirmed = true
			continue
		case addon.Name == Network && IsReport(cause): // the agent and the kubelet have waited already
			list = &f.reported
		case f.before(c.Now, since.Add(QuietPeriod)):
			text = addon.progress()
		case allDNS && addon.Trouble.Crashes() && !basicsStart:
			list = &f.failing
		case addon.Name != Network && addon.Name != KubeProxy && (c.NodesPending || basicsStart || len(f.reported) > 0):
			text = addon.progress()
		case !f.before(c.Now, since.Add(gracePeriod)) && cause != "":
			list = &f.failing
		}
		if allDNS && confirmed && list == &f.starting {
			list, text = &f.down, addon.progress()+addon.Trouble.text()
		}
		*list = append(*list, text)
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

func (t Trouble) text() string {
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

var namedPod = regexp.MustCompile(`: Pod [-a-z]+/([a-z0-9][-.a-z0-9]*)(?: on Node ([a-z0-9][-.a-z0-9]*))?: ([^;]*)`)

// TroubleIn returns the first Pod that a message of the condition names; zero if there is none.
func TroubleIn(message string) Trouble {
	if match := namedPod.FindStringSubmatch(message); match != nil {
		return Trouble{Pod: match[1], Node: match[2], Cause: match[3], NodeSilent: match[3] == nodeSilent}
	}
	return Trouble{}
}
