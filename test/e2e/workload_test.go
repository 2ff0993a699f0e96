// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// workloadCluster is a cluster that the management cluster created.
type workloadCluster struct {
	management *managementCluster
	key        client.ObjectKey
	kubeconfig string
	api        client.Client
}

func keyOf(name string) client.ObjectKey { return client.ObjectKey{Namespace: "default", Name: name} }

// connectWorkload connects with the kubeconfig that slipway get kubeconfig prints.
func (m *managementCluster) connectWorkload(key client.ObjectKey) *workloadCluster {
	m.t.Helper()
	text := m.mustSlipway("get", "kubeconfig", key.Name, "-n", key.Namespace)

	path := filepath.Join(m.test.TempDir(), "kubeconfig") // later steps use it too
	if err := os.WriteFile(path, m.Route(m.t.Context(), key, []byte(text)), 0o600); err != nil {
		m.t.Fatal(err)
	}
	return &workloadCluster{management: m, key: key, kubeconfig: path, api: newClient(m.t, path)}
}

// waitForCluster waits until a cluster has exactly these numbers of machines, each with its container and its Ready node.
func (m *managementCluster) waitForCluster(key client.ObjectKey, controlPlanes, workers int) *workloadCluster {
	m.t.Helper()
	var w *workloadCluster
	eventually(m.t, creationTimeout, fmt.Sprintf("cluster %s has %d + %d ready machines", key, controlPlanes, workers), func() string {
		cluster := &clusterv1.Cluster{}
		if err := m.api.Get(m.t.Context(), key, cluster); err != nil {
			return err.Error()
		}
		if initialized := cluster.Status.Initialization.ControlPlaneInitialized; initialized == nil || !*initialized {
			return "the control plane is not initialized: " + formatConditions(cluster.Status.Conditions)
		}
		if w == nil {
			w = m.connectWorkload(key)
		}
		return w.problem(m.t.Context(), controlPlanes, workers)
	})
	return w
}

// problem returns the first difference from the desired cluster; empty if there is none.
func (w *workloadCluster) problem(ctx context.Context, controlPlanes, workers int) string {
	machines, err := w.listMachines(ctx)
	if err != nil {
		return err.Error()
	}
	nodes := &corev1.NodeList{}
	if err := w.api.List(ctx, nodes); err != nil {
		return err.Error()
	}
	found, err := w.listInstances(ctx)
	if err != nil {
		return err.Error()
	}
	want := controlPlanes + workers
	if len(machines) != want || len(nodes.Items) != want || len(found) != want {
		return fmt.Sprintf("%d Machines, %d nodes, %d containers or Hosts; want %d of each", len(machines), len(nodes.Items), len(found), want)
	}
	controlPlaneMachines := 0
	for _, machine := range machines {
		if isControlPlaneMachine(machine) {
			controlPlaneMachines++
		}
		if problem := machineProblem(machine, nodes.Items, found); problem != "" {
			return "Machine " + machine.Name + ": " + problem
		}
	}
	if controlPlaneMachines != controlPlanes {
		return fmt.Sprintf("%d control-plane Machines; want %d", controlPlaneMachines, controlPlanes)
	}
	return ""
}

func (w *workloadCluster) listMachines(ctx context.Context) ([]clusterv1.Machine, error) {
	list := &clusterv1.MachineList{}
	err := w.management.api.List(ctx, list, client.InNamespace(w.key.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: w.key.Name})
	return list.Items, err
}

func isControlPlaneMachine(machine clusterv1.Machine) bool {
	_, labeled := machine.Labels[clusterv1.MachineControlPlaneLabel]
	return labeled
}

// instance is the container or the Host of a machine.
type instance struct {
	machine, name, providerID, state string
	running                          bool
}

func (w *workloadCluster) listInstances(ctx context.Context) ([]instance, error) {
	if w.management.hosts != nil {
		return w.listClaimedHosts(ctx)
	}
	found, err := w.management.docker.Machines(ctx, w.key)
	var instances []instance
	for _, c := range found {
		instances = append(instances, instance{c.Key.Name, c.Name, containers.ProviderID(c.Name), fmt.Sprint(c.State), c.Running()})
	}
	return instances, err
}

// machineProblem compares a Machine with its node and its instance.
func machineProblem(machine clusterv1.Machine, nodes []corev1.Node, found []instance) string {
	if machine.Status.Phase != string(clusterv1.MachinePhaseRunning) || !machine.DeletionTimestamp.IsZero() {
		return "phase is " + machine.Status.Phase + ": " + formatConditions(machine.Status.Conditions)
	}
	at := slices.IndexFunc(nodes, func(node corev1.Node) bool { return node.Name == machine.Status.NodeRef.Name })
	if at < 0 {
		return fmt.Sprintf("node %q does not exist", machine.Status.NodeRef.Name)
	}
	node := nodes[at]
	if !isReady(node) {
		return "node " + node.Name + " is not Ready"
	}
	at = slices.IndexFunc(found, func(one instance) bool { return one.machine == machine.Spec.InfrastructureRef.Name })
	if at < 0 {
		return "it has no container or Host"
	}
	if !found[at].running || found[at].name != node.Name {
		return fmt.Sprintf("%s is %s", found[at].name, found[at].state)
	}
	if want := found[at].providerID; machine.Spec.ProviderID != want || node.Spec.ProviderID != want {
		return fmt.Sprintf("provider ID is %q, and that of the node %q; want %q", machine.Spec.ProviderID, node.Spec.ProviderID, want)
	}
	return ""
}

func isReady(node corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// nodes returns all nodes, the control plane first.
func (w *workloadCluster) nodes(t *testing.T) []corev1.Node {
	t.Helper()
	list := &corev1.NodeList{}
	if err := w.api.List(t.Context(), list); err != nil {
		t.Fatal(err)
	}
	workers := slices.DeleteFunc(slices.Clone(list.Items), isControlPlaneNode)
	controlPlane := slices.DeleteFunc(list.Items, func(node corev1.Node) bool { return !isControlPlaneNode(node) })
	return append(controlPlane, workers...)
}

func isControlPlaneNode(node corev1.Node) bool {
	_, labeled := node.Labels["node-role.kubernetes.io/control-plane"]
	return labeled
}

// nodeVersions returns the kubelet versions, either of the control plane or of the workers.
func (w *workloadCluster) nodeVersions(t *testing.T, controlPlane bool) []string {
	t.Helper()
	var versions []string
	for _, node := range w.nodes(t) {
		if isControlPlaneNode(node) == controlPlane {
			versions = append(versions, node.Status.NodeInfo.KubeletVersion)
		}
	}
	slices.Sort(versions)
	return versions
}

// machineNames returns the names of the Machines that are not being deleted, either of the control plane or of the workers.
func (w *workloadCluster) machineNames(t *testing.T, controlPlane bool) []string {
	t.Helper()
	machines, err := w.listMachines(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, machine := range machines {
		if isControlPlaneMachine(machine) == controlPlane && machine.DeletionTimestamp.IsZero() {
			names = append(names, machine.Name)
		}
	}
	slices.Sort(names)
	return names
}

// findContainer returns the only container of the cluster that matches.
func (w *workloadCluster) findContainer(t *testing.T, description string, matches func(containers.Machine) bool) containers.Machine {
	t.Helper()
	found, err := w.management.docker.Machines(t.Context(), w.key)
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(found, matches)
	if at < 0 {
		t.Fatalf("%s has no container", description)
	}
	return found[at]
}

// containerName returns the name of a Machine's container, which is also the name of its node.
func (w *workloadCluster) containerName(t *testing.T, machine string) string {
	t.Helper()
	return w.findContainer(t, "Machine "+machine, func(c containers.Machine) bool { return c.Key.Name == machine }).Name
}

// exec runs a script in a node.
func (w *workloadCluster) exec(t *testing.T, node, script string) (string, error) {
	t.Helper()
	if host := w.management.hosts[node]; host != nil {
		return host.Run(t.Context(), script)
	}
	container := w.findContainer(t, "node "+node, func(c containers.Machine) bool { return c.Name == node })
	got, err := w.management.docker.Exec(t.Context(), container.Key, []string{"bash", "-c", script}, nil)
	if err == nil && got.ExitCode != 0 {
		err = fmt.Errorf("exit code %d: %s", got.ExitCode, got.Stderr)
	}
	return string(got.Stdout), err
}

// imageInNodes returns the full name of an image in the nodes.
func (w *workloadCluster) imageInNodes(t *testing.T, repository string) string {
	t.Helper()
	list, err := w.exec(t, w.nodes(t)[0].Name, "ctr -n k8s.io images ls -q")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range strings.Fields(list) {
		if strings.HasPrefix(name, repository) && !strings.Contains(name, "@") {
			return name
		}
	}
	t.Fatalf("no image %s among:\n%s", repository, list)
	return ""
}

// kubectl runs kubectl on the workload cluster.
func (w *workloadCluster) kubectl(stdin string, arguments ...string) result {
	return w.management.run(nil, stdin, filepath.Join(binariesDir, "kubectl"), append([]string{"--kubeconfig", w.kubeconfig}, arguments...)...)
}

func (w *workloadCluster) mustKubectl(t *testing.T, stdin string, arguments ...string) {
	t.Helper()
	if got := w.kubectl(stdin, arguments...); got.exitCode != 0 {
		t.Fatalf("kubectl %s: %s", strings.Join(arguments, " "), got)
	}
}
