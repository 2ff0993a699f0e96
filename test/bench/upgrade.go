// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	dockerclient "github.com/moby/moby/client"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	workloadapi "github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/clients"
)

// The stages of a measurement, in order. The baseline has the first two.
const (
	stageScaleUp  = "scale-up"
	stageUpgrade  = "upgrade"
	stageFollower = "follower killed"
	stageLeader   = "leader killed"
	// stageInPlace has a cluster of its own.
	stageInPlace = "upgrade in place"
)

const (
	stageTimeout = 15 * time.Minute
	// pollInterval is a compromise: some polls read from the workload cluster.
	pollInterval = 200 * time.Millisecond
	// addonsTimeout bounds the reads from the workload cluster in a poll.
	addonsTimeout = 2 * time.Second
)

// healthCheck is a MachineHealthCheck for Machines with a label. Its timeouts are short, because only the repair after them is of interest.
const healthCheck = `apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {name: ` + clusterName + `-quick, namespace: default}
spec:
  clusterName: ` + clusterName + `
  selector: {matchExpressions: [{key: %s, operator: Exists}]}
  checks:
    nodeStartupTimeoutSeconds: 300
    unhealthyNodeConditions:
    - {type: Ready, status: Unknown, timeoutSeconds: 15}
    - {type: Ready, status: "False", timeoutSeconds: 60}
`

// stageResults are the results of one cluster by stage. The baseline has no usage.
type stageResults struct {
	times map[string]phaseTimes
	// availability has one result for each of connectionKinds.
	availability map[string][]clients.Result
	usage        map[string]map[string]processUsage
}

func newStageResults() stageResults {
	return stageResults{times: map[string]phaseTimes{}, availability: map[string][]clients.Result{}, usage: map[string]map[string]processUsage{}}
}

// log reports the results of one stage.
func (r stageResults) log(subject, stage string) {
	logf("%s, %s: %s", subject, stage, r.times[stage])
	for i, got := range r.availability[stage] {
		logf("  connection %s: %d requests, %d failed, longest gap %.2f s", connectionKinds[i].label, got.Requests, len(got.Failures), got.LongestGap.Seconds())
		for _, event := range slices.Concat(got.LongGaps, got.Failures[:min(5, len(got.Failures))]) {
			logf("    %s", event)
		}
	}
}

// measureUpgrade scales, upgrades and repairs clusters with Slipway, and scales and upgrades others without it, alternating.
func (b *benchmark) measureUpgrade(ctx context.Context) (string, error) {
	if b.base != "" {
		return b.upgradesInTurns(ctx)
	}
	if b.onlyInPlace {
		return b.measureInPlace(ctx)
	}
	var slipway, baseline []stageResults
	for run := range b.runs {
		results, err := b.measureUpgradeBaseline(ctx)
		if err != nil {
			return "", err
		}
		baseline = append(baseline, results)
		// Repairs have no baseline and mostly wait for timers, so one run measures them.
		if results, err = b.measureStages(ctx, run == 0); err != nil {
			return "", err
		}
		if err := b.measureAlone(ctx, results, stageInPlace); err != nil {
			return "", err
		}
		slipway = append(slipway, results)
	}
	return b.upgradeTables(slipway, baseline), nil
}

func (b *benchmark) measureUpgradeBaseline(ctx context.Context) (stageResults, error) {
	results := newStageResults()
	setup, err := b.writeSetup(ctx, b.fromVersion, "--addons=none")
	if err != nil {
		return results, err
	}
	kubeconfig := filepath.Join(b.home, "baseline.kubeconfig")
	var probes apiProbes
	defer func() { probes.stop() }()
	stopProbes := func(stage string) {
		results.availability[stage] = probes.stop()
		probes = nil
	}
	onPhase := func(phase string) (err error) {
		switch phase {
		case phaseScaleUp, phaseUpgrade:
			probes, err = startAPIProbes(ctx, kubeconfig)
		case phaseScaledUp:
			stopProbes(stageScaleUp)
		case phaseUpgraded:
			stopProbes(stageUpgrade)
		}
		return err
	}
	times, err := runBaseline(ctx, onPhase, "test/bench/baseline-upgrade.sh", containers.NodeImage(b.fromVersion), containers.NodeImage(b.version),
		containers.DefaultLoadBalancerImage, setup, kubeconfig)
	if err != nil {
		return results, err
	}
	for stage, phases := range map[string][]phase{stageScaleUp: scaleUpPhases, stageUpgrade: upgradePhases} {
		results.times[stage] = phaseTimes{}
		for _, phase := range phases {
			if _, reported := times[phase.name]; !reported {
				return results, fmt.Errorf("baseline-upgrade.sh did not report phase %s", phase.name)
			}
			results.times[stage][phase.name] = times[phase.name]
		}
		results.log("baseline", stage)
	}
	return results, nil
}

// clusterUnderTest is the cluster that Slipway changes.
type clusterUnderTest struct {
	*benchmark
	stageResults
	management, workload client.Client
	workloadKubeconfig   string
	processes            []standalone.Process
}

// measureStages creates a cluster, measures its stages, and deletes it.
func (b *benchmark) measureStages(ctx context.Context, withRepairs bool) (stageResults, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c := clusterUnderTest{benchmark: b, stageResults: newStageResults(), workloadKubeconfig: filepath.Join(b.home, "workload.kubeconfig")}
	if err := c.create(ctx, 1); err != nil {
		return c.stageResults, err
	}
	scaleUp := func(ctx context.Context) error {
		return c.management.Patch(ctx, emptyControlPlane(), client.RawPatch(client.Merge.Type(), fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, controlPlanes)))
	}
	if err := c.measureStage(ctx, stageScaleUp, phaseScaledUp, scaleUp, clusterSnapshot.completedScaleUp); err != nil {
		return c.stageResults, err
	}
	upgrade := func(ctx context.Context) error {
		_, err := b.slipway(ctx, "upgrade", "cluster", clusterName, "--to", b.version, "--wait="+stageTimeout.String())
		return err
	}
	if err := c.measureStage(ctx, stageUpgrade, phaseUpgraded, upgrade, func(s clusterSnapshot) []string { return s.completedUpgrade(b.version) }); err != nil {
		return c.stageResults, err
	}
	if withRepairs {
		if err := c.measureRepairs(ctx); err != nil {
			return c.stageResults, err
		}
	}
	_, err := b.slipway(ctx, "delete", "cluster", clusterName, "--wait=2m")
	return c.stageResults, err
}

func (c *clusterUnderTest) measureRepairs(ctx context.Context) error {
	if err := createHealthCheck(ctx, c.management, clusterv1.MachineControlPlaneLabel); err != nil {
		return err
	}
	for _, stage := range []string{stageFollower, stageLeader} {
		machine, err := c.selectControlPlane(ctx, stage == stageLeader)
		if err != nil {
			return err
		}
		kill := func(ctx context.Context) error { return removeContainer(ctx, machine.Status.NodeRef.Name) }
		if err := c.measureStage(ctx, stage, phaseRepaired, kill, func(s clusterSnapshot) []string { return s.completedRepair(machine.Name) }); err != nil {
			return err
		}
	}
	return nil
}

// measureInPlace compares only the two ways to upgrade.
func (b *benchmark) measureInPlace(ctx context.Context) (string, error) {
	var runs []stageResults
	for range b.runs {
		results := newStageResults()
		for _, stage := range []string{stageInPlace, stageUpgrade} {
			if err := b.measureAlone(ctx, results, stage); err != nil {
				return "", err
			}
		}
		runs = append(runs, results)
	}
	var text tableWriter
	text.line("%s", b.introduction("bench-upgrade ONLY=in-place", b.upgradeSubject()))
	text.inPlaceTable(timesOf(runs, stageInPlace), timesOf(runs, stageUpgrade))
	return text.String(), nil
}

// measureAlone adds stageInPlace or stageUpgrade to the results, with a cluster of its own.
func (b *benchmark) measureAlone(ctx context.Context, results stageResults, stage string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if stage == stageInPlace {
		// The upgrade would build a missing bundle within the measured time.
		if _, err := b.slipway(ctx, "image", "build", "--hosts", "--kubernetes-version", b.version); err != nil {
			return err
		}
	}
	c := clusterUnderTest{benchmark: b, stageResults: results, workloadKubeconfig: filepath.Join(b.home, "workload.kubeconfig")}
	if err := c.create(ctx, controlPlanes); err != nil {
		return err
	}
	upgrade := func(ctx context.Context) error {
		way := map[string]string{stageInPlace: "only", stageUpgrade: "never"}[stage]
		_, err := b.slipway(ctx, "upgrade", "cluster", clusterName, "--to", b.version, "--in-place="+way, "--wait="+stageTimeout.String())
		return err
	}
	if err := c.measureStage(ctx, stage, phaseUpgraded, upgrade, func(s clusterSnapshot) []string { return s.completedUpgrade(b.version) }); err != nil {
		return err
	}
	_, err := b.slipway(ctx, "delete", "cluster", clusterName, "--wait=2m")
	return err
}

func createHealthCheck(ctx context.Context, management client.Client, label string) error {
	check := &unstructured.Unstructured{}
	if err := yaml.Unmarshal(fmt.Appendf(nil, healthCheck, label), check); err != nil {
		return fmt.Errorf("read MachineHealthCheck: %w", err)
	}
	if err := management.Create(ctx, check); err != nil {
		return fmt.Errorf("create MachineHealthCheck: %w", err)
	}
	return nil
}

// create creates a cluster with one worker. Like the baseline, it has no optional add-ons to drain and restart.
func (c *clusterUnderTest) create(ctx context.Context, controlPlanes int) error {
	_, err := c.slipway(ctx, "create", "cluster", clusterName, "--kubernetes-version", c.fromVersion, "--addons=none",
		"--control-plane-machine-count", fmt.Sprint(controlPlanes), "--worker-machine-count", fmt.Sprint(upgradeWorkers), "--wait=10m")
	if err != nil {
		return err
	}
	text, err := c.slipway(ctx, "get", "kubeconfig", clusterName)
	if err != nil {
		return err
	}
	if err := os.WriteFile(c.workloadKubeconfig, []byte(text), 0o600); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	state, err := standalone.Status(ctx, c.home)
	if err != nil {
		return err
	}
	c.processes = state.Processes
	if c.management, err = newCachedClient(ctx, c.kubeconfig()); err != nil {
		return err
	}
	c.workload, err = newClient(c.workloadKubeconfig)
	return err
}

// measureStage starts a change and polls the cluster until the change has returned and the last phase is completed.
// Meanwhile it measures the availability of the API and the usage of the management cluster.
func (c *clusterUnderTest) measureStage(ctx context.Context, stage, lastPhase string, change func(context.Context) error, completed func(clusterSnapshot) []string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stageTimeout)
	defer cancel()
	probes, err := startAPIProbes(ctx, c.workloadKubeconfig)
	if err != nil {
		return err
	}
	recorder := recordUsage(ctx, c.processes)
	defer func() {
		c.availability[stage] = probes.stop()
		usage, usageErr := recorder.stop()
		c.usage[stage], err = usage, errors.Join(err, usageErr)
		c.log("slipway", stage)
	}()
	times := phaseTimes{}
	c.times[stage] = times
	changed, start := make(chan error, 1), time.Now()
	go func() { changed <- change(ctx) }()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for returned := false; !returned || times[lastPhase] == 0; {
		select {
		case err := <-changed:
			if err != nil {
				return fmt.Errorf("%s: %w", stage, err)
			}
			returned = true
		case <-ctx.Done():
			return fmt.Errorf("%s: not completed (%w); completed phases: %s", stage, ctx.Err(), times)
		case <-ticker.C:
		}
		snapshot, err := c.readCluster(ctx)
		if err != nil {
			return fmt.Errorf("%s: read the cluster: %w", stage, err)
		}
		if stage == stageUpgrade || stage == stageInPlace {
			c.readAddons(ctx, &snapshot)
		}
		times.record(completed(snapshot), time.Since(start))
	}
	return nil
}

// readCluster reads the objects of the management cluster.
func (c *clusterUnderTest) readCluster(ctx context.Context) (clusterSnapshot, error) {
	var s clusterSnapshot
	machines, dockerMachines := &clusterv1.MachineList{}, &infrav1.DockerMachineList{}
	controlPlane := emptyControlPlane()
	err := errors.Join(
		c.management.Get(ctx, client.ObjectKeyFromObject(controlPlane), controlPlane),
		c.management.Get(ctx, client.ObjectKey{Namespace: controlPlane.Namespace, Name: clusterName + "-workers"}, &s.workers),
		c.management.List(ctx, machines),
		c.management.List(ctx, dockerMachines))
	s.controlPlane, s.machines, s.dockerMachines = *controlPlane, machines.Items, dockerMachines.Items
	return s, err
}

// readAddons reads the nodes and add-ons after the upgrade of the last control plane; before it they are not of interest. It
// ignores errors: the probes measure whether the workload cluster answers.
func (c *clusterUnderTest) readAddons(ctx context.Context, s *clusterSnapshot) {
	if slices.ContainsFunc(s.machines, func(machine clusterv1.Machine) bool {
		return isControlPlane(machine) && machine.Spec.Version != c.version
	}) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, addonsTimeout)
	defer cancel()
	nodes, proxy, dns := &corev1.NodeList{}, &appsv1.DaemonSet{}, &appsv1.Deployment{}
	err := errors.Join(
		c.workload.List(ctx, nodes),
		c.workload.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "kube-proxy"}, proxy),
		c.workload.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "coredns"}, dns))
	if err == nil {
		s.nodes, s.proxy, s.dns = nodes.Items, *proxy, *dns
	}
}

// selectControlPlane returns the control-plane Machine with the etcd leader, or one with a follower.
func (c *clusterUnderTest) selectControlPlane(ctx context.Context, withLeader bool) (clusterv1.Machine, error) {
	cluster := client.ObjectKey{Namespace: metav1.NamespaceDefault, Name: clusterName}
	connections := workloadapi.New(workloadapi.Options{Secrets: c.management, Log: logr.Discard()})
	defer connections.Forget(cluster)
	snapshot, err := c.readCluster(ctx)
	if err != nil {
		return clusterv1.Machine{}, fmt.Errorf("select a control plane: %w", err)
	}
	controlPlaneMachines := slices.DeleteFunc(snapshot.machines, func(machine clusterv1.Machine) bool { return !isControlPlane(machine) })
	var nodes []string
	for _, machine := range controlPlaneMachines {
		nodes = append(nodes, machine.Status.NodeRef.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		view, err := connections.Etcd(ctx, cluster, nodes)
		if err == nil {
			leader, _ := view.Leader()
			for _, machine := range controlPlaneMachines {
				if leader.Name != "" && (machine.Status.NodeRef.Name == leader.Name) == withLeader {
					return machine, nil
				}
			}
			err = fmt.Errorf("none of %s has the etcd leader", strings.Join(nodes, ", "))
		}
		select {
		case <-ctx.Done():
			return clusterv1.Machine{}, fmt.Errorf("select a control plane by its etcd member: %w", err)
		case <-time.After(pollInterval): // the first attempts fail until the connection is established
		}
	}
}

// removeContainer kills a node permanently. The controllers would restart a stopped container.
func removeContainer(ctx context.Context, name string) error {
	api, err := dockerclient.New(dockerclient.FromEnv)
	if err != nil {
		return fmt.Errorf("connect to the container engine: %w", err)
	}
	defer api.Close()
	if _, err := api.ContainerRemove(ctx, name, dockerclient.ContainerRemoveOptions{Force: true, RemoveVolumes: true}); err != nil {
		return fmt.Errorf("remove container %s: %w", name, err)
	}
	return nil
}
