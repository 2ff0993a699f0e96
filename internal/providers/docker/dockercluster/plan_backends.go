// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"cmp"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// desiredBackends returns the control-plane machines that get connections.
//
// Machines serve once they have joined: HAProxy would consider a new one up until its first failed check. Stopped and
// paused machines stay, because HAProxy detects them and closes their connections, which it does not do for connections
// opened before a reload. Terminating machines become backups, which serve only while no other machine is up.
// A machine that restarts in an update counts as terminating.
//
// If all joined machines are terminating, they serve normally. If no machine has joined, as during the creation of the
// first one, the others serve: active ones if there are any, else terminating ones.
func desiredBackends(s state) []containers.Backend {
	var joinedActive, joinedTerminating, newActive, newTerminating []containers.Backend
	for _, container := range s.Containers.Value {
		machine := findDockerMachine(s, container)
		joined := machine != nil && conditions.HasStatus(machine.Status.Conditions, infrav1.BootstrapCompletedCondition, metav1.ConditionTrue)
		mayServe := container.Exists && container.Address.IsValid() && (joined || container.Running())
		if container.Role != containers.RoleControlPlane || !mayServe {
			continue
		}
		active := machine != nil && machine.DeletionTimestamp == nil && !slices.Contains(s.LeavingMachines, machine.Name)
		backend := containers.Backend{
			Name: container.Key.Name, Address: container.Address.String(), Weight: desiredWeight(machine),
			Port: int(cmp.Or(fixed.Network(s.Cluster).APIServerPort, containers.APIServerPort)),
		}
		switch {
		case joined && active:
			joinedActive = append(joinedActive, backend)
		case joined:
			joinedTerminating = append(joinedTerminating, backend)
		case active:
			newActive = append(newActive, backend)
		default:
			newTerminating = append(newTerminating, backend)
		}
	}
	switch {
	case len(joinedActive) > 0:
		for i := range joinedTerminating {
			joinedTerminating[i].Backup = true
		}
		return append(joinedActive, joinedTerminating...)
	case len(joinedTerminating) > 0:
		return joinedTerminating
	case len(newActive) > 0:
		return newActive
	default:
		return newTerminating
	}
}

// desiredWeight returns the weight in the machine's annotation; nil for the default.
func desiredWeight(machine *infrav1.DockerMachine) *int {
	if machine == nil {
		return nil
	}
	weight, err := strconv.Atoi(machine.Annotations[infrav1.LoadBalancerWeightAnnotation])
	if err != nil || weight < 0 || weight > 256 {
		return nil
	}
	return &weight
}

// findDockerMachine returns the owner of a container; nil if it was deleted.
func findDockerMachine(s state, container containers.Machine) *infrav1.DockerMachine {
	for _, machine := range s.Machines {
		referenced := machine.Spec.ProviderID == containers.ProviderID(container.Name)
		if machine.Name == container.Key.Name && container.BelongsTo(string(lifecycle.FirstUID(machine)), referenced) {
			return machine
		}
	}
	return nil
}
