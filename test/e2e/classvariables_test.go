// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// variablesTest is the cluster of examples/production.yaml with an application, and a fourth host for a worker.
type variablesTest struct {
	hostCluster
	spare *testhosts.Host
	// printed has the output of all commands, which must not contain the Secret.
	printed []string
}

// TestClassVariables adds, edits and removes the variables for files, etcd, the kubelet and the kernel, in place. Each round changes all of
// them at once, because a rollout takes minutes.
func TestClassVariables(t *testing.T) {
	long.Case(t)
	v := newVariablesTest(t)
	application := startShop(t, v.w)
	added := edition{components: 1, nodes: 1, token: 1}
	edited := edition{components: 2, nodes: 2, token: 1}
	joined := edition{components: 2, nodes: 2, token: 1, worker: true}
	rotated := edition{components: 2, nodes: 2, token: 2, worker: true}
	released := edition{components: 2, nodes: 2, token: 2}

	// The address of the load balancer may move to the worker and back, so the application is not watched during these two rounds.
	served := application.watch(t)
	v.step("blocked", func(t *testing.T) { v.testBlocked(t, added) })
	v.mustSlipway("host", "allow-files", "--cluster", "prod")
	v.round("add", added, v.inPlace(3, v.rollOut), v.testAuditAndPodSecurity, v.testHandlerOnControlPlane)
	v.round("edit", edited, v.inPlace(3, v.rollOut), v.testAuditAndPodSecurity)
	v.step("application serves during add and edit", served)

	v.add([]string{"--allow-files", "--label=gpu=nvidia"}, v.spare)
	v.round("new machine", joined, v.scale, v.testHandlerOnWorker, v.testAddonsUnderPodSecurity)

	served = application.watch(t)
	v.round("Secret alone", rotated, v.inPlace(3, v.changeSecret))
	v.round("revert midway", rotated, v.inPlace(0, v.revertMidway))
	v.round("broken file", rotated, v.inPlace(1, v.breakAndUndo))
	v.step("application serves during reverts", served)
	v.step("Secret stays secret", v.testNoLeak)

	v.round("release", released, v.scale, func(*testing.T, edition) { v.expectAsBefore(v.spare) })

	served = application.watch(t)
	v.round("remove", edition{}, v.inPlace(3, v.rollOut), v.testAuditAndPodSecurity)
	v.step("application serves during remove", served)
	v.deleteAndCompare("prod")
}

func newVariablesTest(t *testing.T) *variablesTest {
	hosts := []*testhosts.Host{{Name: "server-1"}, {Name: "server-2"}, {Name: "server-3"}, {Name: "gpu-1"}}
	v := &variablesTest{hostCluster: hostCluster{hostPool: newHostPool(t, hosts...)}, spare: hosts[3]}
	for _, host := range hosts {
		v.on(host, ownSettings)
		state, err := host.State(t.Context())
		v.must(err)
		v.before[host.Name] = state
	}
	v.add(nil, hosts[:3]...)
	v.fileOf(edition{}).apply("--wait=9m")
	v.w = v.waitForCluster(keyOf("prod"), 3, 0)
	v.w.expectVoters(t, 3)
	return v
}

type editionTest func(*testing.T, edition)

// round brings the cluster to an edition, and then checks it. Only a change that does not end stops the later rounds.
func (v *variablesTest) round(name string, e edition, change editionTest, checks ...editionTest) {
	stuck := false
	v.step(name, func(t *testing.T) {
		defer v.logUpdates(t)
		stuck = true
		change(t, e)
		stuck = false
		v.step("nodes", func(t *testing.T) { v.expectEdition(t, e) })
		for _, check := range checks {
			v.step("effect", func(t *testing.T) { check(t, e) })
		}
	})
	if stuck {
		v.t.FailNow()
	}
}

func (v *variablesTest) logUpdates(t *testing.T) {
	if !t.Failed() {
		return
	}
	logf(t, "%s\n%s", v.slipway("why", "cluster/prod"), v.w.kubectl("", "get", "nodes,pods", "-A", "-o=wide", "--request-timeout=10s"))
	for _, host := range v.hosts {
		output, err := host.Run(t.Context(), "journalctl --no-pager --lines=40 --unit=slipway-update --unit=slipway-bootstrap | cut -c 1-300")
		logf(t, "journal of %s: %v\n%s", host.Name, err, output)
	}
}

func (v *variablesTest) command(arguments ...string) result {
	got := v.slipway(arguments...)
	v.printed = append(v.printed, got.String())
	return got
}

// read runs a command for testNoLeak, to which the output of a failure would prove nothing.
func (v *variablesTest) read(t *testing.T, arguments ...string) {
	t.Helper()
	if got := v.command(arguments...); got.exitCode != 0 {
		t.Errorf("slipway %s: %s", strings.Join(arguments, " "), got)
	}
}

// apply fails the test for an error, but does not end it.
func (v *variablesTest) apply(t *testing.T, e edition, flags ...string) (succeeded bool) {
	t.Helper()
	got := v.command(append([]string{"apply", "-f", v.fileOf(e).save(), "--yes"}, flags...)...)
	if logf(t, "%s", got); got.exitCode != 0 {
		t.Errorf("slipway apply has failed for %+v", e)
	}
	return got.exitCode == 0
}

func (v *variablesTest) testBlocked(t *testing.T, e edition) {
	got := v.command("apply", "-f", v.fileOf(e).save(), "--yes", "--fail-if-blocked")
	if logf(t, "%s", got); got.exitCode != 3 || !containsAll(got.String(), []string{"FilesNotAllowed", "server-1", "slipway host allow-files"}) {
		t.Error("want the exit code 3, with the Hosts that have to allow files, and the command")
	}
	v.expectEdition(t, edition{})
}

// inPlace adds the rules of each update in place to a change. If controlPlanes is not zero, exactly so many must be updated.
func (v *variablesTest) inPlace(controlPlanes int, change editionTest) editionTest {
	return func(t *testing.T, e edition) {
		expectSame, stopProbes, stopWatch := v.w.markMachines(t), v.w.expectAllAnswered(t), v.w.watchUpdates(t)
		change(t, e)
		stopProbes()
		if updated := stopWatch(); len(updated) == 0 || controlPlanes > 0 && len(updated) != controlPlanes {
			t.Errorf("the updated control planes are %v; want %d", updated, controlPlanes)
		}
		expectSame(t)
		v.w.expectVoters(t, 3)
	}
}

func (v *variablesTest) rollOut(t *testing.T, e edition) {
	if e.token > 0 {
		v.read(t, "plan", "-f", v.fileOf(e).save(), "-o=json")
	}
	if !v.apply(t, e, "--wait=8m") {
		t.FailNow()
	}
	v.w.awaitUpdated(t, "true")
}

func (v *variablesTest) scale(t *testing.T, e edition) {
	controlPlanes, stopProbes, workers := v.w.machineNames(t, true), v.w.expectAllAnswered(t), 0
	if e.worker {
		workers = 1
	}
	if !v.apply(t, e, "--wait=8m") {
		t.FailNow()
	}
	v.waitForCluster(v.w.key, 3, workers)
	stopProbes()
	if after := v.w.machineNames(t, true); !slices.Equal(after, controlPlanes) {
		t.Errorf("the control planes were %v, and are %v", controlPlanes, after)
	}
}

func (v *variablesTest) changeSecret(t *testing.T, e edition) {
	v.apply(t, e, "--wait=8m", "--details")
	v.w.awaitUpdated(t, "grep -q "+e.tokenText()+" /etc/shop/token")
}

// revertMidway applies the earlier file again while the first control plane gets the next one.
func (v *variablesTest) revertMidway(t *testing.T, e edition) {
	next := e
	next.nodes++
	next.token++
	if !v.apply(t, next) {
		t.FailNow()
	}
	v.w.awaitMachines(t, "a control plane is being changed", false, func(all []clusterv1.Machine) string {
		if !slices.ContainsFunc(all, func(m clusterv1.Machine) bool { return isControlPlaneMachine(m) && inplace.RecordOf(&m).Restarts() }) {
			return "none is"
		}
		return ""
	})
	v.apply(t, e)
	if !slices.ContainsFunc(v.controlPlanes(), func(host *testhosts.Host) bool { return v.on(host, "cat /etc/motd") == e.motd() }) {
		t.Error("the revert has come too late: all control planes have the next edition")
	}
	v.w.awaitUpdated(t, "grep -qxF '"+e.motd()+"' /etc/motd; grep -q "+e.tokenText()+" /etc/shop/token")
}

// breakAndUndo changes other values with the broken file, which the rollback must take back too.
func (v *variablesTest) breakAndUndo(t *testing.T, e edition) {
	next := e
	next.nodes, next.broken = e.nodes+1, true
	if !v.apply(t, next) {
		t.FailNow()
	}
	// The worker does not wait for the control plane, and would be caught in the middle of its own attempt.
	failed := map[string]inplace.Record{}
	v.w.awaitMachines(t, "the updates of a control plane and of the worker have failed, and no other runs", true, func(all []clusterv1.Machine) string {
		for _, machine := range all {
			if record := inplace.RecordOf(&machine); record.Active() {
				return machine.Name + " is at " + string(record.Step)
			} else if record.Ended() {
				failed[machine.Name] = record
			}
		}
		if len(failed) < 2 {
			return fmt.Sprint(len(failed), " have failed")
		}
		return ""
	})
	for name, record := range failed {
		if record.Step != inplace.RolledBack || !strings.Contains(record.Problem, "containerd") {
			t.Errorf("the update of %s has ended as %s, with the problem %q; want RolledBack, and the name of containerd", name, record.Step, record.Problem)
		}
	}
	v.step("rolled back", func(t *testing.T) {
		v.expectEdition(t, e)
		v.command("why", "cluster/prod")
		v.expectOutput("why cluster/prod", "containerd")
	})
	v.apply(t, e, "--wait=3m")
	v.w.awaitUpdated(t, "true")
}

func (v *variablesTest) expectEdition(t *testing.T, e edition) {
	t.Helper()
	if got := v.w.controlPlane(t).Spec.Rollout.Before.CertificatesExpiryDays; int(got) != 30+e.components {
		t.Errorf("certificates are renewed %d days before their expiry; want %d", got, 30+e.components)
	}
	for _, node := range v.w.nodes(t) {
		got, want := strings.Split(v.w.mustExec(t, node.Name, describeVariables), "\n"), e.description(isControlPlaneNode(node))
		if extra, missing := linesOnlyIn(got, want), linesOnlyIn(want, got); extra+missing != "" {
			t.Errorf("%s has:\n%s\nand lacks:\n%s", node.Name, cmp.Or(extra, "nothing else"), cmp.Or(missing, "nothing"))
		}
		maxPods := 110
		if e.nodes > 0 {
			maxPods = 70 + e.nodes
		}
		// The other two are safe defaults, which the user's configuration must not displace.
		expectParts(t, v.w.kubectl("", "get", "--raw", "/api/v1/nodes/"+node.Name+"/proxy/configz").String(),
			fmt.Sprintf(`"maxPods":%d,`, maxPods), `"enableProfilingHandler":false`, `"kubeReserved":{`)
	}
}

// testNoLeak reads all that a user can read without the right to read Secrets or files.
func (v *variablesTest) testNoLeak(t *testing.T) {
	for _, line := range []string{"describe cluster prod", "get manifest prod", "get clusters -o=json", "host list"} {
		v.read(t, strings.Fields(line)...)
	}
	texts := map[string]string{"the output of slipway": strings.Join(v.printed, "\n")}
	for _, kind := range append(slices.Clone(kinds), clusterv1.GroupVersion.WithKind("ClusterClass")) {
		if kind.Kind != "Secret" {
			texts[kind.Kind] = v.kubectl("", "get", strings.TrimSuffix(kind.Kind+"."+kind.Group, "."), "-A", "-o=json").stdout
		}
	}
	texts["the events"] = v.kubectl("", "get", "events", "-A", "-o=json").stdout
	texts["the workload cluster"] = v.w.kubectl("", "get", "events,configmaps,nodes", "-A", "-o=json").stdout
	logs, _ := filepath.Glob(filepath.Join(v.home, "logs", "*.log")) // the pattern is valid
	for _, path := range append(logs, v.foregroundLog()) {
		text, err := os.ReadFile(path)
		v.must(err)
		texts["the logs of the management cluster"] += string(text)
	}
	for _, host := range v.hosts {
		texts["the journal of "+host.Name] = v.on(host, "journalctl --no-pager --output=cat; cat /var/lib/slipway/bootstrap/output || true")
	}
	for name, text := range texts {
		if text == "" {
			t.Errorf("%s could not be read", name)
		}
		for line := range strings.Lines(text) {
			if strings.Contains(line, tokenMarker) || strings.Contains(line, base64.StdEncoding.EncodeToString([]byte(tokenMarker))) {
				t.Errorf("%s has the content of the Secret: %.500s", name, line)
				break
			}
		}
	}
}
