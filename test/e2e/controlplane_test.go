// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	dockerclient "github.com/moby/moby/client"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	workloadapi "github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/test/testhosts"
)

// rolloutTimeout bounds the replacement of three control-plane machines.
const rolloutTimeout = 8 * time.Minute

// healthChecks are MachineHealthChecks for a cluster of slipway create cluster, with short timeouts.
const healthChecks = `apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {name: %[1]s-control-plane, namespace: default}
spec:
  clusterName: %[1]s
  selector: {matchLabels: {cluster.x-k8s.io/control-plane: ""}}
  checks:
    nodeStartupTimeoutSeconds: 300
    unhealthyNodeConditions:
    - {type: Ready, status: Unknown, timeoutSeconds: 15}
    - {type: Ready, status: "False", timeoutSeconds: 60}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {name: %[1]s-workers, namespace: default}
spec:
  clusterName: %[1]s
  selector: {matchLabels: {cluster.x-k8s.io/deployment-name: %[1]s-workers}}
  checks:
    nodeStartupTimeoutSeconds: 300
    unhealthyNodeConditions:
    - {type: Ready, status: Unknown, timeoutSeconds: 15}
    - {type: Ready, status: "False", timeoutSeconds: 60}
`

// controlPlane returns the cluster's KubeadmControlPlane.
func (w *workloadCluster) controlPlane(t *testing.T) *controlplanev1.KubeadmControlPlane {
	t.Helper()
	cluster := &clusterv1.Cluster{}
	if err := w.management.api.Get(t.Context(), w.key, cluster); err != nil {
		t.Fatal(err)
	}
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	if err := w.management.api.Get(t.Context(), client.ObjectKey{Namespace: w.key.Namespace, Name: cluster.Spec.ControlPlaneRef.Name}, controlPlane); err != nil {
		t.Fatal(err)
	}
	return controlPlane
}

// waitForRollout waits until every control-plane machine is up to date at the version, and problem returns an empty string
// for the names of these Machines.
func (w *workloadCluster) waitForRollout(t *testing.T, to string, problem func(machines []string) string) {
	t.Helper()
	eventually(t, rolloutTimeout, "the control plane is at "+to, func() string {
		controlPlane := w.controlPlane(t)
		want, status := *controlPlane.Spec.Replicas, controlPlane.Status
		text := formatConditions(status.Conditions)
		switch {
		case status.ObservedGeneration != controlPlane.Generation:
			return "the controller has not observed the change yet"
		case status.UpToDateReplicas == nil || *status.UpToDateReplicas != want || *status.Replicas != want || *status.ReadyReplicas != want:
			return text
		case len(status.Versions) != 1 || status.Versions[0].Version != to:
			return fmt.Sprintf("versions are %v: %s", status.Versions, text)
		case problem != nil:
			return problem(w.machineNames(t, true))
		}
		return ""
	})
}

// etcdMembers reads the names of the healthy members, of the leader, and the problems of the other members.
func (w *workloadCluster) etcdMembers(t *testing.T) (healthy []string, leader string, problems []string) {
	t.Helper()
	connections := workloadapi.New(workloadapi.Options{Secrets: w.management.api, Router: w.management, Log: logr.Discard()})
	defer connections.Forget(w.key)
	var nodes []string
	for _, node := range w.nodes(t) {
		if isControlPlaneNode(node) {
			nodes = append(nodes, node.Name)
		}
	}
	eventually(t, reportTimeout, "etcd answers", func() string {
		view, err := connections.Etcd(t.Context(), w.key, nodes)
		if err != nil {
			return err.Error()
		}
		healthy, leader, problems = nil, "", nil
		for _, member := range view.Members {
			if problem := view.Problem(member); problem != "" {
				problems = append(problems, member.String()+": "+problem)
			} else {
				healthy = append(healthy, member.Name)
			}
		}
		if member, ok := view.Leader(); ok {
			leader = member.Name
		}
		return ""
	})
	return healthy, leader, problems
}

// expectVoters waits until etcd has this number of members, all of them healthy voters.
func (w *workloadCluster) expectVoters(t *testing.T, want int) {
	t.Helper()
	eventually(t, reportTimeout, fmt.Sprintf("etcd has %d healthy voters and no other members", want), func() string {
		healthy, _, problems := w.etcdMembers(t)
		if len(healthy) != want || len(problems) > 0 {
			return fmt.Sprintf("healthy: %v, not healthy: %v", healthy, problems)
		}
		return ""
	})
}

// etcdLeader returns the name of the Machine whose etcd member is the leader.
func (w *workloadCluster) etcdLeader(t *testing.T) string {
	t.Helper()
	_, node, _ := w.etcdMembers(t)
	machines, err := w.listMachines(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, machine := range machines {
		if machine.Status.NodeRef.Name == node {
			return machine.Name
		}
	}
	t.Fatalf("no Machine has node %q, which runs the leader of etcd", node)
	return ""
}

// killMachine removes a Machine's container. The controllers would restart a stopped container instead of replacing the
// Machine.
func (w *workloadCluster) killMachine(t *testing.T, machine string) {
	t.Helper()
	name := w.containerName(t, machine)
	if err := testhosts.Remove(t.Context(), name); err != nil {
		t.Fatal(err)
	}
	logf(t, "killed Machine %s (container %s)", machine, name)
}

// waitForReplacement waits until killed Machines are deleted and the cluster is complete again.
func (w *workloadCluster) waitForReplacement(t *testing.T, controlPlanes, workers int, killed ...string) {
	t.Helper()
	eventually(t, rolloutTimeout, "the killed Machines are replaced", func() string {
		for _, name := range killed {
			if slices.Contains(append(w.machineNames(t, true), w.machineNames(t, false)...), name) {
				return "Machine " + name + " still exists"
			}
		}
		return w.problem(t.Context(), controlPlanes, workers)
	})
}

// pauseMachine pauses a Machine's container for a while.
func (w *workloadCluster) pauseMachine(t *testing.T, machine string, duration time.Duration) {
	t.Helper()
	name := w.containerName(t, machine)
	// runc sometimes fails on a busy host with cgroups v1.
	eventually(t, reportTimeout, "the container is paused", func() string {
		if _, err := w.management.engine.ContainerPause(t.Context(), name, dockerclient.ContainerPauseOptions{}); err != nil {
			return err.Error()
		}
		return ""
	})
	logf(t, "paused Machine %s for %s", machine, duration)
	time.Sleep(duration)
	// If the controllers had resumed it, the pause would have been too short.
	paused, err := w.management.engine.ContainerInspect(t.Context(), name, dockerclient.ContainerInspectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if !paused.Container.State.Paused {
		t.Errorf("the container of Machine %s is %s; want it paused for %s", machine, paused.Container.State.Status, duration)
		return
	}
	if _, err := w.management.engine.ContainerUnpause(t.Context(), name, dockerclient.ContainerUnpauseOptions{}); err != nil {
		t.Fatal(err)
	}
}

// expectAddons waits until kube-proxy of the version runs on all nodes, and CoreDNS runs from the newest image that a
// control-plane node contains.
func (w *workloadCluster) expectAddons(t *testing.T, at string) {
	t.Helper()
	eventually(t, 2*time.Minute, "the add-ons are at "+at, func() string {
		proxy := &appsv1.DaemonSet{}
		if err := w.api.Get(t.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "kube-proxy"}, proxy); err != nil {
			return err.Error()
		}
		dns := &appsv1.Deployment{}
		if err := w.api.Get(t.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "coredns"}, dns); err != nil {
			return err.Error()
		}
		image := proxy.Spec.Template.Spec.Containers[0].Image
		status := proxy.Status
		switch {
		case !strings.HasSuffix(image, ":"+at):
			return "kube-proxy runs from " + image
		case status.ObservedGeneration != proxy.Generation || status.UpdatedNumberScheduled != status.DesiredNumberScheduled || status.NumberReady != status.DesiredNumberScheduled:
			return fmt.Sprintf("kube-proxy: %d of %d pods updated, %d ready", status.UpdatedNumberScheduled, status.DesiredNumberScheduled, status.NumberReady)
		case dns.Status.ObservedGeneration != dns.Generation || dns.Status.UpdatedReplicas != *dns.Spec.Replicas || dns.Status.ReadyReplicas != *dns.Spec.Replicas || dns.Status.Replicas != *dns.Spec.Replicas:
			return fmt.Sprintf("CoreDNS: %d of %d pods updated, %d ready", dns.Status.UpdatedReplicas, *dns.Spec.Replicas, dns.Status.ReadyReplicas)
		}
		want := w.newestImage(t, "registry.k8s.io/coredns/coredns:")
		if got := dns.Spec.Template.Spec.Containers[0].Image; got != want {
			return fmt.Sprintf("CoreDNS runs from %s; want %s", got, want)
		}
		return ""
	})
}

// newestImage returns the newest image of a repository in a control-plane node.
func (w *workloadCluster) newestImage(t *testing.T, repository string) string {
	t.Helper()
	output, err := w.exec(t, w.nodes(t)[0].Name, "ctr -n k8s.io images ls -q | grep '^"+repository+"' | sort -V | tail -n 1")
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(output)
}
