// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

// testDeleteDuringCreation deletes clusters at several points of their creation.
func (m *managementCluster) testDeleteDuringCreation(t *testing.T) {
	before := m.mustListObjects()
	points := []struct {
		name  string
		times int
		// problem explains why the point is not reached; empty if it is.
		problem func(key client.ObjectKey) string
	}{
		// Several times, because it varies which controllers have seen the cluster by then.
		{"immediately", 5, func(client.ObjectKey) string { return "" }},
		{"with a load balancer", 1, func(key client.ObjectKey) string {
			if balancer, err := m.docker.LoadBalancer(t.Context(), key); err != nil || !balancer.Exists {
				return fmt.Sprintf("it does not exist (%v)", err)
			}
			return ""
		}},
		{"with a booting container", 1, func(key client.ObjectKey) string {
			if found, err := m.docker.Machines(t.Context(), key); err != nil || len(found) == 0 {
				return fmt.Sprintf("there is none (%v)", err)
			}
			return ""
		}},
		{"during kubeadm init", 1, func(key client.ObjectKey) string { return m.kubeadmProblem(key, containers.RoleControlPlane) }},
		{"during kubeadm join", 1, func(key client.ObjectKey) string { return m.kubeadmProblem(key, containers.RoleWorker) }},
	}
	for i, point := range points {
		m.stage(point.name, func(t *testing.T) {
			if i == len(points)-1 { // it needs a whole control plane
				long.Case(t)
			}
			for n := range point.times {
				key := keyOf(fmt.Sprintf("early-%d-%d", i, n))
				m.mustSlipway("create", "cluster", key.Name, "--kubernetes-version", version, "--worker-machine-count", "1")
				eventually(t, creationTimeout, point.name, func() string { return point.problem(key) })
				m.recordVolumes()
				m.mustSlipway("delete", "cluster", key.Name, "--wait=4m")
				m.expectNothingLeft(append(before, defaultResourceSet))
			}
		})
	}
}

// kubeadmProblem explains why kubeadm does not run in a machine with this role; empty if it does.
func (m *managementCluster) kubeadmProblem(key client.ObjectKey, role containers.Role) string {
	found, err := m.docker.Machines(m.t.Context(), key)
	if err != nil {
		return err.Error()
	}
	for _, machine := range found {
		if machine.Role != role || !machine.Running() {
			continue
		}
		// The node looks itself, because on a busy engine a whole join fits between two commands.
		const script = "for _ in {1..200}; do pgrep -x kubeadm && exit; sleep 0.1; done; exit 1"
		got, err := m.docker.Exec(m.t.Context(), machine.Key, []string{"bash", "-c", script}, nil)
		if err == nil && got.ExitCode == 0 {
			return ""
		}
	}
	return "no machine with role " + string(role) + " runs kubeadm"
}
