// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

// filesInputs wake a machine when its KubeadmConfig appears. The owners are read for repairs, which poll.
func filesInputs() []engine.Input {
	polled := func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }
	return []engine.Input{
		engine.Watches(&bootstrapv1.KubeadmConfig{}, func(ctx context.Context, reader engine.Reader, config client.Object) (keys []engine.Key) {
			for _, owner := range engine.OwnerKeys(config, machineKind.GroupKind()) {
				if machine, _ := get[clusterv1.Machine](ctx, reader, owner.Namespace, owner.Name); machine != nil && isOnHost(machine) {
					keys = append(keys, engine.Key{Namespace: machine.Namespace, Name: machine.Spec.InfrastructureRef.Name})
				}
			}
			return keys
		}).WhenChanged(func(config client.Object) string {
			return fmt.Sprint(nodefiles.Marked(config.(*bootstrapv1.KubeadmConfig).Spec.Files))
		}),
		engine.Watches(&controlplanev1.KubeadmControlPlane{}, polled), engine.Watches(&clusterv1.MachineDeployment{}, polled), gates.TemplatesInput(),
	}
}

// observeFiles reads the Machine's own configuration, because the variables of its Cluster may have changed since. Only a class marks files.
func observeFiles(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if s.Machine == nil || s.Cluster == nil || !s.Cluster.Spec.Topology.IsDefined() {
		return nil
	}
	if repair.Asked(s.Machine) {
		owner, err := ownerOf(ctx, reader, s.Machine)
		if err == nil {
			s.SuccessorNeedsFiles, err = gates.NeedsFiles(ctx, reader, owner)
		}
		if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	ref := s.Machine.Spec.Bootstrap.ConfigRef
	if bootstrapped(s.HostMachine) || ref.APIGroup != bootstrapv1.GroupVersion.Group || ref.Kind != "KubeadmConfig" {
		return nil
	}
	config, err := get[bootstrapv1.KubeadmConfig](ctx, reader, s.Machine.Namespace, ref.Name)
	s.NeedsFiles, s.LacksConfig = config != nil && nodefiles.Marked(config.Spec.Files), config == nil
	return err
}

// ownerOf returns the object that describes the successor of a Machine; nil if it has none.
func ownerOf(ctx context.Context, reader engine.Reader, machine *clusterv1.Machine) (owner client.Object, err error) {
	name := machine.Labels[clusterv1.MachineDeploymentNameLabel]
	if controller := metav1.GetControllerOfNoCopy(machine); controller != nil && controller.Kind == "KubeadmControlPlane" {
		owner, name = &controlplanev1.KubeadmControlPlane{}, controller.Name
	} else if name != "" {
		owner = &clusterv1.MachineDeployment{}
	} else {
		return nil, nil
	}
	return owner, reader.Get(ctx, engine.Key{Namespace: machine.Namespace, Name: name}, owner)
}
