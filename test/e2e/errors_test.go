// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	dockerclient "github.com/moby/moby/client"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

// The tests of this file check that one message reports each user error, with the object, the cause and the next step.

// manifests returns the objects of slipway create cluster.
func (m *managementCluster) manifests(name string, arguments ...string) string {
	m.t.Helper()
	return m.mustSlipway(append([]string{"create", "cluster", name, "--dry-run", "-o", "yaml", "--kubernetes-version", version}, arguments...)...)
}

// expectCommandError runs a slipway command that must fail with one message that contains all parts.
func (m *managementCluster) expectCommandError(extraEnv, parts []string, arguments ...string) {
	m.t.Helper()
	got := m.run(extraEnv, "", slipwayPath, arguments...)
	command := "slipway " + strings.Join(arguments, " ")
	if got.exitCode == 0 || !containsAll(got.stderr, parts) {
		m.t.Errorf("%s: want an error with %q, got %s", command, parts, got)
		return
	}
	if lines := strings.Count(strings.TrimSpace(got.stderr), "\n"); lines > 3 {
		m.t.Errorf("%s prints more than one message: %s", command, got.stderr)
	}
	logf(m.t, "%s: %s", command, strings.TrimSpace(got.stderr))
}

// expectRejected applies a manifest that the API server must reject.
func (m *managementCluster) expectRejected(manifest string, parts ...string) {
	m.t.Helper()
	got := m.kubectl(manifest, "apply", "-f", "-")
	if got.exitCode == 0 || !containsAll(got.stderr, parts) {
		m.t.Errorf("want an error with %q, got %s", parts, got)
		return
	}
	logf(m.t, "%s", strings.TrimSpace(got.stderr))
}

func (m *managementCluster) testErrorsBeforeStart(t *testing.T) {
	m.expectCommandError(nil, []string{"slipway up"}, "get", "clusters")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	port := fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)
	m.expectCommandError(nil, []string{port, "--api-server-port"}, "up", "--detach", "--kubernetes-version", version, "--api-server-port", port)
}

func (m *managementCluster) testCommandErrors(t *testing.T) {
	m.expectCommandError(nil, []string{fmt.Sprint(m.state().PID), "slipway down"}, "up", "--kubernetes-version", version)
	invalid := filepath.Join(t.TempDir(), "invalid")
	if err := os.WriteFile(invalid, []byte("clusters: [\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	m.expectCommandError(nil, []string{invalid}, "get", "clusters", "--kubeconfig", invalid)
	m.expectCommandError(nil, []string{"slipway/node:v1.2.3", talkTo}, "create", "cluster", "bad", "--kubernetes-version", "v1.2.3")
	m.expectCommandError(nil, []string{"--pod-cidr", "10.244.0.0/99"}, "create", "cluster", "bad", "--pod-cidr", "10.244.0.0/99")
	m.expectCommandError(nil, []string{"--control-plane-machine-count"}, "create", "cluster", "bad", "--control-plane-machine-count", "2")
	m.expectCommandError([]string{"KUBECONFIG=/nowhere/kubeconfig"}, []string{"/nowhere/kubeconfig", "KUBECONFIG"}, "get", "clusters")
	m.expectCommandError(nil, []string{"nosuch"}, "describe", "cluster", "nosuch")
	if resources := m.recordVolumes().String(); resources != "" {
		t.Errorf("failed commands created %s", resources)
	}
}

func (m *managementCluster) testObjectErrors(*testing.T) {
	m.step("rejected by the API server", func(*testing.T) {
		manifests := m.manifests("invalid")
		m.expectRejected(strings.ReplaceAll(manifests, "10.244.0.0/16", "10.244.0.0/99"), "Cluster", "cidrBlocks")
		m.expectRejected(strings.ReplaceAll(manifests, "replicas: 1", "replicas: 2"), "KubeadmControlPlane", "replicas")
		m.mustKubectl(manifests, "delete", "--ignore-not-found", "--timeout=4m", "-f", "-")
	})
	m.step("missing image", func(*testing.T) {
		key := keyOf("no-image")
		m.mustKubectl(strings.ReplaceAll(m.manifests(key.Name, "--worker-machine-count=1"), version, "v1.35.9"), "apply", "-f", "-")
		m.expectConditionOfAny("DockerMachine", key, "ImageNotAvailable", "slipway/node:v1.35.9", "slipway image build --kubernetes-version v1.35.9")
		m.expectCondition("Cluster", key, "slipway/node:v1.35.9")
		m.deleteCluster(key)
	})
	m.step("unknown kind", func(*testing.T) {
		key := keyOf("unknown-kind")
		m.mustKubectl(strings.Replace(m.manifests(key.Name), "kind: DockerCluster\n    name", "kind: BalloonCluster\n    name", 1), "apply", "-f", "-")
		m.expectCondition("Cluster", key, clusterv1.ObjectDoesNotExistReason, "BalloonCluster", "infrastructure.cluster.x-k8s.io")
		m.deleteCluster(key)
	})
	m.step("container name taken", m.testNameTaken)
	m.step("template deleted", m.testTemplateDeleted)
}

// expectConditionOfAny is expectCondition for the first object of a kind that belongs to the cluster.
func (m *managementCluster) expectConditionOfAny(kind string, cluster client.ObjectKey, parts ...string) {
	m.t.Helper()
	var name string
	eventually(m.t, reportTimeout, "cluster "+cluster.Name+" has a "+kind, func() string {
		name, _, _ = strings.Cut(m.kubectl("", "get", kind, "-n", cluster.Namespace, "-l", clusterv1.ClusterNameLabel+"="+cluster.Name, "-o", "name").stdout, "\n")
		_, name, _ = strings.Cut(name, "/")
		if name == "" {
			return "it has none"
		}
		return ""
	})
	m.expectCondition(kind, client.ObjectKey{Namespace: cluster.Namespace, Name: name}, parts...)
}

// deleteCluster deletes a cluster and the objects that it does not own.
func (m *managementCluster) deleteCluster(key client.ObjectKey) {
	m.t.Helper()
	m.recordVolumes()
	m.mustSlipway("delete", "cluster", key.Name, "-n", key.Namespace, "--wait=4m")
	const unowned = "dockerclusters,kubeadmcontrolplanes,machinedeployments,dockermachinetemplates,kubeadmconfigtemplates"
	m.kubectl("", "delete", unowned, "--all", "-n", key.Namespace, "--timeout=4m")
}

// testNameTaken gives the name of a load balancer to a foreign container, and later removes that container.
func (m *managementCluster) testNameTaken(t *testing.T) {
	key := keyOf("taken")
	name := m.docker.LoadBalancerName(key)
	foreign, err := m.engine.ContainerCreate(t.Context(), dockerclient.ContainerCreateOptions{Name: name, Config: &container.Config{
		Image: containers.DefaultLoadBalancerImage, Labels: map[string]string{containers.LabelManagementCluster: m.id + "-other"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	removeForeign := func() {
		if _, err := m.engine.ContainerRemove(t.Context(), foreign.ID, dockerclient.ContainerRemoveOptions{Force: true}); err != nil {
			t.Error(err)
		}
	}
	m.mustKubectl(m.manifests(key.Name), "apply", "-f", "-")
	m.expectCondition("DockerCluster", key, "NameTaken", "docker rm -f "+name)
	m.expectCondition("Cluster", key, name)
	if _, err := m.engine.ContainerInspect(t.Context(), foreign.ID, dockerclient.ContainerInspectOptions{}); err != nil {
		t.Errorf("the foreign container was changed: %v", err)
	}
	removeForeign()
	eventually(t, reportTimeout, "the load balancer is created after its name is free", func() string {
		balancer, err := m.docker.LoadBalancer(t.Context(), key)
		if err != nil || !balancer.Running() {
			return fmt.Sprintf("its state is %q, %v", balancer.State, err)
		}
		return ""
	})
	m.deleteCluster(key)
}

// testTemplateDeleted deletes a template, scales up the MachineDeployment that uses it, and creates the template again.
func (m *managementCluster) testTemplateDeleted(t *testing.T) {
	long.Case(t)
	key := keyOf("template")
	workers := key.Name + "-workers"
	manifests := m.manifests(key.Name)
	m.mustKubectl(manifests, "apply", "-f", "-")
	var set string
	eventually(t, reportTimeout, "the MachineSet exists", func() string {
		set = strings.TrimSpace(m.kubectl("", "get", "machinesets", "-l", clusterv1.ClusterNameLabel+"="+key.Name, "-o", "jsonpath={.items[*].metadata.name}").stdout)
		if set == "" {
			return "there is none"
		}
		return ""
	})
	m.mustKubectl("", "delete", "kubeadmconfigtemplate", workers, "--timeout=4m")
	m.mustKubectl("", "scale", "machinedeployment", workers, "--replicas=1")
	const scalingUp = clusterv1.ScalingUpCondition + "=True"
	m.expectCondition("MachineSet", keyOf(set), scalingUp, "KubeadmConfigTemplate", workers)
	m.expectCondition("MachineDeployment", keyOf(workers), scalingUp, "KubeadmConfigTemplate", workers)
	m.mustKubectl(manifests, "apply", "-f", "-")
	m.mustKubectl("", "scale", "machinedeployment", workers, "--replicas=1")
	eventually(t, reportTimeout, "the worker is created after its template", func() string {
		found, err := m.docker.Machines(t.Context(), key)
		if err != nil || len(found) < 2 {
			return fmt.Sprintf("%d containers, %v", len(found), err)
		}
		return ""
	})
	m.deleteCluster(key)
}
