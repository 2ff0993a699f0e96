// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

func unready(machine string, more ...string) []string {
	return append([]string{
		"Cluster/demo ControlPlaneMachinesReady False NotReady", "KubeadmControlPlane/demo MachinesReady False NotReady",
		"Machine/" + machine + " Ready False NotReady", "Machine/" + machine + " APIServerPodHealthy False Provisioning the Pod is starting",
	}, more...)
}

func TestCauseIsCurrentAndAdviceIsAllowed(t *testing.T) {
	const (
		silent, off = "Machine/a NodeReady Unknown NodeReadyUnknown", "HostMachine/a HostHealthy False ChecksFailed Host server-a: no answer"
		lost, noDNS = "Cluster/demo RemoteConnectionProbe False ProbeFailed no API", "Cluster/demo AddonsReady False AddonsNotServing DNS is down"
		member      = "Machine/a EtcdMemberHealthy False NotHealthy refused"
		volume      = `Machine/a @slipway.dev/local-volumes {"volumes":[{"name":"v","claim":"shop/db"}]}`
		edited      = "KubeadmControlPlane/demo MachinesUpToDate False TemplateChanged"
		failed      = "Machine/a HealthCheckSucceeded False UnhealthyNode"
		damaged     = "Machine/a PartsHealthy False EtcdMemberDamaged bad page"
		repairHeld  = "Machine/a slipway.dev/PartRepairHeld True "
		gaveUp      = "Machine/a @" + healing.RecordAnnotation + ` {"id":1,"step":"Failed","started":true,"since":"2026-11-26T11:59:00Z"}`
	)
	held := unready("a", volume, failed, "Machine/a OwnerRemediated False VolumesAtRisk")
	with := func(list []string, more ...string) []string { return slices.Concat(list, more) }
	var webhook []string
	for _, c := range (podadmission.Webhook{Name: "all.example.com", Kind: podadmission.Validating, Configuration: "policy"}).Refusal() {
		webhook = append(webhook, fmt.Sprintf("Cluster/demo %s %s %s %s", c.Type, c.Status, c.Reason, c.Message))
	}
	refusing := unready("a", webhook...)
	for name, c := range map[string]struct {
		changes []string
		// The patterns match the messages of all findings, and the commands with their effects.
		messages, commands, never string
	}{
		"silent Node":          {unready("a", silent), "^Node node-a on Host server-a does not report", "", "lose-data"},
		"etcd member":          {unready("a", member), "^the etcd member of Node node-a .*refused", "repair machine a cure", "lose-data"},
		"member in repair":     {unready("a", member, failed), "the etcd member", "", "lose-data"},
		"member of ready Node": {[]string{member}, "^the etcd member", "repair machine a cure", "lose-data"},
		"scheduler":            {[]string{"Machine/a SchedulerPodHealthy False Failed exits"}, "^Scheduler of Node node-a", "repair machine a cure", ""},
		"member with volume":   {with(held, member), "^the etcd member", "repair machine a cure.*discard", ""},
		"damaged member":       {with(held, silent, lost, damaged), "^bad page", "cure", "lose-data"},
		"rebuild refused":      {with(held, damaged, repairHeld+healing.Refused), "^bad page", "logs.*discard", "cure"},
		"rebuild waits":        {with(held, damaged, repairHeld+healing.Later), "^bad page", "describe", "cure"},
		"no majority":          {with(held, damaged, repairHeld+healing.NoMajority), "^bad page", "recover", "lose-data"},
		"rebuild failed":       {with(held, damaged, gaveUp), "^bad page", "repair machine a cure.*discard", ""},
		"restart failed":       {[]string{member, gaveUp}, "^the etcd member", "repair machine a --rebuild-etcd cure", "lose-data"},
		"earlier failure":      {[]string{member, strings.Replace(gaveUp, "T11", "T10", 1)}, "^the etcd member", "repair machine a cure", "rebuild"},
		"unready scheduler":    {[]string{"Machine/a SchedulerPodHealthy False Provisioning"}, "^Scheduler", "repair machine a cure", ""},
		"host off, DNS down":   {unready("a", silent, off, noDNS), "^Host server-a.*DNS is down", "^..slipway host check server-a look", ""},
		"host with volume":     {with(held, silent, off), "^Host server-a", "^..slipway host check .*discard a .* lose-data.*delete machine", ""},
		"no quorum to delete":  {with(held, unready("b", silent, off)...), "^Host server-a", "host check", "lose-data"},
		"protected":            {with(held, silent, off, "Machine/a @"+clusterv1.DeletionProtectionAnnotation+" true"), "", "protection-'? manual.*delete", ""},
		"protected cluster": {
			with(held, silent, off, "Cluster/demo @"+clusterv1.DeletionProtectionAnnotation+" true"), "", "protection=false'? manual.*delete", "",
		},
		"quorum lost": {[]string{lost, off, "Cluster/demo EtcdQuorumLost True QuorumLost"}, "^[^|]*Host server-a", "recover", "delete"},
		"jump host lost": {
			[]string{lost, off, "HostMachine/a slipway.dev/JumpHostFails True JumpHostFails", "Cluster/demo EtcdQuorumLost True QuorumLost"},
			"^Host server-a", "host check", "recover",
		},
		"expired certificates": {
			[]string{
				lost, "Machine/a PartsHealthy False CertificatesExpired its certificates have expired", repairHeld + healing.OnRequest,
				"Cluster/demo EtcdQuorumLost True QuorumLost",
			},
			"^its certificates have expired", "repair machine a", "recover",
		},
		"unreachable":      {with(refusing, lost, noDNS), `^no API\|$`, "readyz", "cure"},
		"unreachable host": {[]string{lost, off}, "^Host server-a", "host check", ""},
		"webhook":          {with(refusing, member), "^webhook all.example.com", "patch validatingwebhookconfiguration policy .*Ignore.* cure", "repair"},
		"webhook in update": {
			with(refusing, "Machine/a @"+inplace.RecordAnnotation+` {"id":"a","change":"b","step":"Verifying"}`, "Machine/a Updating True Updating x"),
			"^webhook all.example.com", "", "",
		},
		"webhook on dead host": {with(refusing, silent, off), "^Host server-a.*webhook", "host check.*patch", ""},
		"restart":              {[]string{edited}, "", "rollout restart", ""},
		"restart with volume":  {[]string{edited, volume}, "", "", "rollout restart"},
	} {
		t.Run(name, func(t *testing.T) {
			why, messages := threeHosts(t, c.changes...).why(), ""
			for _, found := range why.Findings {
				messages += found.Message + "|"
			}
			commands := fmt.Sprint(why.Commands)
			if !regexp.MustCompile(c.messages).MatchString(messages) || !regexp.MustCompile(c.commands).MatchString(commands) ||
				c.never != "" && strings.Contains(commands, c.never) {
				t.Errorf("got %s\n%s", messages, commands)
			}
		})
	}
}

// The machines still change, so the failure ends no wait for them.
func TestLastingFailureBesideRollouts(t *testing.T) {
	for advice, changes := range map[string][]string{
		"slipway snapshot create demo": {
			"Cluster/demo EtcdSnapshotCurrent False SnapshotFailed full", "Cluster/demo etcdsnapshot.slipway.dev/Failing True SnapshotFailed full",
		},
		"describe node node-a": {"Machine/a machinetasks.slipway.dev/Failing True FailoverNotInstalled full"},
		"describe node node-b": {
			"Machine/b machinedelivery.slipway.dev/Failing True NodeNotReached full",
			"Machine/b @" + delivery.ReceiptAnnotation + " " + records.Encode(delivery.Receipt{Request: "1", Reason: "NodeNotReached", Message: "full"}),
		},
	} {
		v := threeHosts(t, changes...)
		v.expectTrouble(diagnosis.Blocked)
		if why := v.why(); !why.NeedsAction || len(why.Findings) != 1 || !strings.Contains(fmt.Sprint(why.Commands), advice) {
			t.Errorf("with %s, the findings are %+v, and the commands %v", changes[0], why.Findings, why.Commands)
		}
		tree, _ := v.fleet.Tree(v.key)
		tree.Now = v.fleet.Now()
		if problems := diagnosis.Problems(tree); slices.ContainsFunc(problems, func(p diagnosis.Problem) bool { return p.NeedsAction }) {
			t.Errorf("with %s, a wait ends for %v", changes[0], problems)
		}
	}
}

func TestStopHidesNoOverdueWait(t *testing.T) {
	for _, stop := range []string{"Cluster/demo etcdsnapshot", "Machine/a machinetasks"} {
		v := threeHosts(t, "Cluster/demo RollingOut True RollingOut", "KubeadmControlPlane/demo RollingOut True RollingOut",
			stop+".slipway.dev/Failing True DiskFull")
		tree, _ := v.fleet.Tree(v.key)
		tree.Now = v.fleet.Now().Add(time.Hour)
		found := diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster))
		if len(found) != 2 || found[0].Condition.Reason != "DiskFull" || !found[1].Overdue {
			t.Errorf("%s: the findings are %v", stop, found)
		}
	}
}

func TestRunningRepairIsProgress(t *testing.T) {
	for since, want := range map[string]bool{"11:59": true, "11:40": false} {
		v := threeHosts(t, "Machine/a PartsHealthy False Repairing starting its services",
			"Machine/a @"+healing.RecordAnnotation+` {"id":1,"step":"Starting","started":true,"since":"2026-11-26T`+since+`:00Z"}`)
		if why := v.why(); rootOf(why).InProgress(v.fleet.Now()) != want {
			t.Errorf("since %s: %+v", since, why)
		}
	}
}

func TestAdviceNamesClosedWindow(t *testing.T) {
	v := threeHosts(t, "KubeadmControlPlane/demo MachinesUpToDate False TemplateChanged")
	tree, _ := v.fleet.Tree(v.key)
	tree.Window.Closed = true
	if got := fmt.Sprint(remedy.Advisor{Tree: tree}.Explain(clustertree.Of(tree.ControlPlane)).Next); !strings.Contains(got, "maintenance override demo") {
		t.Errorf("got %s", got)
	}
}

func TestUnobservedStatusIsNoCause(t *testing.T) {
	v := threeHosts(t, "HelmReleaseProxy/shop Ready False HelmInstallOrUpgradeFailed")
	v.edit("HelmReleaseProxy/shop", func(corrected *unstructured.Unstructured) { corrected.SetGeneration(2) })
	if got := v.why().Findings; len(got) != 1 || got[0].Reason != "NotObserved" || got[0].NeedsAction {
		t.Errorf("after a correction: %+v", got)
	}
	ctx, stop := context.WithCancel(t.Context())
	v.fleet.StartControllers = func(context.Context) string { stop(); return "slipway down && slipway up --detach" }
	v.fleet.followControllers(ctx)
	settle(v.fleet)
	why, page := v.why(), v.fleet.Summaries()[v.key.String()]
	if why.Findings[0].Reason != diagnosis.ControllersStoppedReason || why.Commands[0].Effect != remedy.Cures || page.Cause != why.RootCause {
		t.Errorf("without controllers: %+v\n%+v", why, page)
	}
}
