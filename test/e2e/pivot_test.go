// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// pivotTest has the management cluster of slipway up, and its cluster home, which manages itself as own.
type pivotTest struct {
	t          *testing.T
	first, own *managementCluster
	home       *workloadCluster
	random     *rand.Rand

	controlPlanes, workers int
}

func newPivotTest(t *testing.T, first *managementCluster, name string, controlPlanes, workers int) *pivotTest {
	t.Helper()
	p := &pivotTest{t: t, first: first, controlPlanes: controlPlanes, workers: workers, random: seededRandom(t)}
	p.home = first.waitForCluster(keyOf(name), controlPlanes, workers)
	p.own = newManagementCluster(t)
	p.own.hosts = first.hosts
	t.Cleanup(func() {
		if t.Failed() && p.home != nil {
			logf(t, "Pods: %s", p.home.kubectl("", "get", "pods,machines", "--all-namespaces", "-o", "wide", "--request-timeout=10s"))
			logf(t, "controllers: %s", p.home.kubectl("", "logs", "-n", "kube-system", "-l", "app=slipway-controllers", "--tail=60", "--request-timeout=10s"))
			logf(t, "why: %s", p.own.slipway("why", "cluster", name))
			// Its nodes are on the network of own too, and its controllers would restore containers.
			logf(t, "removing the cluster: %v", first.removeResources())
		}
	})
	p.home.loadImage(t, "localhost:1/before-pivot:1")
	return p
}

func (p *pivotTest) kubeconfig() string { return filepath.Join(p.own.home, "kubeconfig") }

func (p *pivotTest) arguments(flags ...string) []string {
	return append([]string{"pivot", p.home.key.Name, "--output-file", p.kubeconfig()}, flags...)
}

// killAfter kills a pivot at a random moment after it has printed a text. It reports whether the command was still running.
func (p *pivotTest) killAfter(text string, within time.Duration) bool {
	p.t.Helper()
	command := exec.CommandContext(p.t.Context(), slipwayPath, p.arguments("--rollout")...)
	command.Env = commandEnv(p.first.home)
	output, err := command.StderrPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		p.t.Fatal(err)
	}
	var printed []string
	for lines, armed := bufio.NewScanner(output), false; lines.Scan(); {
		if printed = append(printed, lines.Text()); !armed && strings.Contains(lines.Text(), text) {
			armed = true
			time.AfterFunc(time.Duration(p.random.Int64N(int64(within))), func() { _ = command.Process.Kill() }) // it may have ended
		}
	}
	if err := command.Wait(); err != nil && command.ProcessState.Exited() {
		p.t.Fatalf("slipway pivot: %v\n%s", err, strings.Join(printed, "\n"))
	}
	logf(p.t, "slipway pivot, %s:\n%s", command.ProcessState, strings.Join(printed, "\n"))
	return !command.ProcessState.Exited()
}

func (p *pivotTest) nodeUIDs() (uids []string) {
	for _, node := range p.home.nodes(p.t) {
		uids = append(uids, string(node.UID))
	}
	return uids
}

// pivotWithKills kills the command at least ten times, and lets it finish.
func (p *pivotTest) pivotWithKills() {
	p.t.Helper()
	kills := 0
	kill := func(within time.Duration, texts ...string) {
		for _, text := range texts {
			if p.killAfter(text, within) {
				kills++
			}
		}
	}
	kill(4*time.Second, "Delivering", "Delivering")
	before := p.nodeUIDs()
	kill(time.Second, "Starting the controllers", "Starting the controllers", "Starting the controllers")
	kill(300*time.Millisecond, "checking Cluster", "pausing", "pausing", "copying", "copying", "copying", "handing over", "handing over")
	if kills < 10 {
		p.t.Errorf("the command was killed only %d times", kills)
	}
	p.pivot()
	p.home.expectAddonsManaged(p.t)
	p.home.personalKubectl(p.t, p.t.TempDir())("auth whoami", "slipway:admins:"+p.home.key.String())
	p.expectNodes(before)
}

// pivot also stops the first management cluster.
func (p *pivotTest) pivot() {
	p.t.Helper()
	logf(p.t, "%s", p.first.mustSlipway(p.arguments()...))
	if left := p.first.kubectl("", "get", "clusters,machines,hosts", "--all-namespaces", "-o", "name"); left.stdout != "" || left.exitCode != 0 {
		p.t.Errorf("the first management cluster keeps: %s", left)
	}
	p.first.mustSlipway("down")
	p.own.connectTo(p.kubeconfig(), "")
	p.own.docker = p.own.docker.For(p.first.id)
	p.awaitWhole()
}

func (p *pivotTest) awaitWhole() {
	p.t.Helper()
	p.home = p.own.waitForCluster(p.home.key, p.controlPlanes, p.workers)
	p.own.waitForControllers()
}

func (p *pivotTest) expectNodes(before []string) {
	p.t.Helper()
	if after := p.nodeUIDs(); !slices.Equal(before, after) {
		p.t.Fatalf("the Nodes %v have become %v", before, after)
	}
}

func (p *pivotTest) updateControllers() {
	p.t.Helper()
	before := p.nodeUIDs()
	logf(p.t, "%s", p.own.mustSlipway("pivot", p.home.key.Name))
	p.expectNodes(before)
}

func (p *pivotTest) expectNoDeletion() {
	p.t.Helper()
	p.own.expectRefusal(p.own.kubectl("", "delete", "kubeadmcontrolplanes", "--all", "--dry-run=server"), "is protected from deletion")
	for _, object := range []string{"secret/" + p.home.key.Name + "-ca", "crd/clusters.cluster.x-k8s.io"} {
		p.own.expectRefusal(p.own.kubectl("", "delete", object, "--dry-run=server"), "is protected from deletion")
	}
	p.own.mustKubectl("", "annotate", "cluster", p.home.key.Name, clusterv1.DeletionProtectionAnnotation+"-")
	p.own.expectRefusal(p.own.slipway("delete", "cluster", p.home.key.Name), "cannot delete itself", "slipway move")
}

// expectImages needs the images of newPivotTest and of a later load. The controllers have no stored images, so new machines get them
// from old ones.
func (p *pivotTest) expectImages() {
	p.t.Helper()
	for _, node := range p.home.nodes(p.t) {
		p.home.expectOnNode(p.t, node.Name, "crictl --timeout 1m images", "localhost:1/before-pivot", "localhost:1/after-pivot")
	}
}

// replaceAll runs a change that replaces all machines, while the API has to answer.
func (p *pivotTest) replaceAll(change func()) {
	p.t.Helper()
	before, probe, start := p.nodeUIDs(), p.home.probeAPI(p.t), time.Now()
	change()
	logf(p.t, "all machines are replaced after %.0f s", time.Since(start).Seconds())
	p.awaitWhole()
	probe.expectAvailable()
	if slices.ContainsFunc(p.nodeUIDs(), func(uid string) bool { return slices.Contains(before, uid) }) {
		p.t.Errorf("of the Nodes %v, one has stayed: %v", before, p.nodeUIDs())
	}
	p.expectImages()
	p.home.expectVoters(p.t, 3)
}

// loseMachine ends a machine on which a process of the controllers runs. The cluster needs a health check with a short timeout.
func (p *pivotTest) loseMachine(end func(machine, node string)) {
	p.t.Helper()
	node := p.own.controllerPods()[0].Spec.NodeName
	machines, err := p.home.listMachines(p.t.Context())
	at := slices.IndexFunc(machines, func(machine clusterv1.Machine) bool { return machine.Status.NodeRef.Name == node })
	if at < 0 {
		p.t.Fatalf("no Machine has node %s: %v", node, err)
	}
	end(machines[at].Name, node)
	eventually(p.t, 2*rolloutTimeout, "the lost Machine is replaced", func() string {
		if _, err := p.own.getObject("Machine", keyOf(machines[at].Name)); !apierrors.IsNotFound(err) {
			return fmt.Sprint("it still exists: ", err)
		}
		return p.home.problem(p.t.Context(), 3, p.workers)
	})
	p.home.expectVoters(p.t, 3)
	p.own.waitForControllers()
}

// TestPivot follows a cluster of containers that manages itself, until it loses its quorum and a backup brings both its clusters back.
func TestPivot(t *testing.T) {
	long.Case(t)
	t.Cleanup(func() { removeControllersImages(t) })
	first := startManagementCluster(t)
	first.mustSlipway("create", "cluster", "home", "--kubernetes-version", talkFrom, "--wait=9m",
		"--control-plane-machine-count", "3", "--worker-machine-count", "0")
	p := newPivotTest(t, first, "home", 3, 0)
	first.mustSlipway(p.arguments("--dry-run")...)
	first.expectRefusal(first.slipway(p.arguments()...), "3 machines of the control plane must be replaced", "--rollout")
	p.killAfter("Replacing", 20*time.Second)
	p.pivotWithKills()
	p.updateControllers()
	t.Log(first.mustSlipway("reset", "--yes"))
	p.expectNoDeletion()
	p.home.loadImage(t, "localhost:1/after-pivot:1")
	p.replaceAll(func() { p.own.mustSlipway("upgrade", "cluster", "home", "--to", talkTo, "--wait=19m") })
	p.home.expectVersions(t, true, talkTo, talkTo, talkTo)
	p.own.mustKubectl(fmt.Sprintf(healthChecks, "home"), "apply", "-f", "-")
	p.loseMachine(func(machine, _ string) { p.home.killMachine(t, machine) })
	// Only now, because two cores cannot run a fifth API server during the upgrade.
	p.own.mustSlipway("create", "cluster", "other", "--kubernetes-version", version, "--worker-machine-count", "0", "--wait")

	last := startManagementCluster(t)
	key, file := filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "backup.age")
	last.mustSlipway("backup", "key", key)
	last.mustSlipway("backup", file, "--kubeconfig", p.kubeconfig())
	for _, node := range p.home.nodes(t)[:2] {
		if err := testhosts.Remove(t.Context(), node.Name); err != nil {
			t.Fatal(err)
		}
	}
	p.home = nil // its address soon belongs to no network of this test
	report := last.mustSlipway("move", "--from-file", file, "--key", key)
	if t.Log(report); !containsAll(report, []string{"default/home: machines without a container", "default/other: no changed machine"}) {
		t.Error("the import does not compare the backup with the containers")
	}
	last.docker = last.docker.For(p.own.id)
	before := last.connectWorkload(keyOf("other")).nodes(t)[0].UID
	last.mustKubectl("", "patch", "cluster", "other", "--type=merge", "-p", `{"spec":{"paused":false}}`)
	last.mustKubectl("", "scale", "machinedeployment", "other-workers", "--replicas=1")
	if after := last.waitForCluster(keyOf("other"), 1, 1).nodes(t)[0].UID; after != before {
		t.Errorf("the control plane's Node %s has become %s", before, after)
	}
	last.mustSlipway("delete", "cluster", "other", "--wait")
	last.mustKubectl("", "patch", "cluster", "home", "--type=merge", "-p", `{"spec":{"paused":false}}`)
	t.Log(last.mustSlipway("recover", "cluster", "home", "--yes", "--wait=7m"))
	got := last.connectWorkload(keyOf("home")).kubectl("", "get", "deployments,pods", "-n", "kube-system", "-o", "name")
	if !strings.Contains(got.stdout, "coredns") || strings.Contains(got.stdout, "slipway-controllers") {
		t.Errorf("the recovered cluster must have its data, without the controllers: %s", got)
	}
	last.mustKubectl("", "delete", "clusters", "--all", "--timeout=5m")
}

func removeControllersImages(t *testing.T) {
	t.Helper()
	const script = `docker images --format '{{.Repository}}:{{.Tag}}' localhost/slipway-controllers |
grep -F -- "-$(sha256sum <"$0" | cut -c 1-12)" | xargs -r docker rmi`
	if output, err := exec.Command("sh", "-c", script, slipwayPath).CombinedOutput(); err != nil {
		t.Errorf("remove the controllers' image: %v\n%s", err, output)
	}
}
