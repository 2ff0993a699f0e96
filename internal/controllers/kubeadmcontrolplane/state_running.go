// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"

	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// runningMachine returns the Machine whose version, template and configuration new Machines get while an upgrade waits for its window. It is
// nil once the upgrade has begun, because a control plane of the earlier version cannot join then.
func runningMachine(s Snapshot) (model *clusterv1.Machine) {
	if !s.Gate.Closed || restore.InProgress(s.Cluster) {
		return nil
	}
	for _, machine := range s.Machines {
		switch objects := s.Objects[machine.Name]; {
		case !versions.IsOlder(machine.Spec.Version, s.ControlPlane.Spec.Version), inplace.RecordOf(machine).OutOfService():
			return nil
		case objects.Config == nil || objects.Infrastructure == nil || objects.Infrastructure.ClonedFromName == "" || !machines.HasJoined(machine):
		case model == nil, versions.IsOlder(model.Spec.Version, machine.Spec.Version),
			model.Spec.Version == machine.Spec.Version && cmp.Or(lifecycle.CompareCreated(machine, model), cmp.Compare(machine.Name, model.Name)) > 0:
			model = machine
		}
	}
	return model
}

func (i *Infrastructure) template() clusterv1.ContractVersionedObjectReference {
	kind := schema.ParseGroupKind(i.ClonedFromGroupKind)
	return clusterv1.ContractVersionedObjectReference{APIGroup: kind.Group, Kind: kind.Kind, Name: i.ClonedFromName}
}

// asRunning returns the state with the spec that Machines for a repair or for more replicas get. Without the earlier template that is the
// current one: a lost quorum is worse than an early upgrade.
func (s *state) asRunning() *state {
	model := runningMachine(s.Snapshot)
	if model == nil || s.RunningTemplate == nil {
		return s
	}
	running, controlPlane, objects, wanted := *s, *s.ControlPlane, s.Objects[model.Name], s.ControlPlane.Spec.KubeadmConfigSpec
	config := withoutAdditions(withCurrentDefaults(model, objects.Config.Spec, wanted), wanted)
	config.JoinConfiguration.Discovery = wanted.JoinConfiguration.Discovery
	if !joinsAsControlPlane(objects.Config) {
		config.JoinConfiguration = wanted.JoinConfiguration
		if wanted.JoinConfiguration.Patches == wanted.InitConfiguration.Patches { // the folder belongs to the files, which are the running ones
			config.JoinConfiguration.Patches = config.InitConfiguration.Patches
		}
	}
	controlPlane.Spec.Version, controlPlane.Spec.KubeadmConfigSpec = model.Spec.Version, config
	controlPlane.Spec.MachineTemplate.Spec.InfrastructureRef = objects.Infrastructure.template()
	running.ControlPlane, running.Template, running.keepsVersion = &controlPlane, *s.RunningTemplate, true
	return &running
}
