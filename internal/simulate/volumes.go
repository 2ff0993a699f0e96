// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"context"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// volumeLosses names the local volumes of Machines that have been deleted. Held Machines are among the pending objects.
func (s *Simulator) volumeLosses(before []*clusterv1.Machine) (warnings []string) {
	for _, machine := range before {
		now := s.Store.Find(clusterv1.GroupVersion.WithKind(clusterv1.MachineKind).GroupKind(), client.ObjectKeyFromObject(machine))
		if now == nil || now.GetDeletionTimestamp() != nil {
			warnings = append(warnings, volumes.LossWarning(machine))
		}
	}
	return volumes.FirstWarnings(warnings)
}

// addVolumes names the local volumes of the Machines that a changed class would replace.
func (s *Simulator) addVolumes(forecast *ClassForecast) {
	var held, lost []string
	for _, effect := range forecast.Effects {
		var replaced []*clusterv1.Machine
		namespace, _, _ := strings.Cut(effect.Cluster, "/")
		for _, name := range effect.Machines {
			if machine := (&clusterv1.Machine{}); s.Store.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, machine) == nil {
				replaced, lost = append(replaced, machine), append(lost, volumes.LossWarning(machine))
			}
		}
		if message := volumes.Message(volumes.UndoChange, replaced...); message != "" {
			held, forecast.Held = append(held, "Cluster "+effect.Cluster+" would wait: "+message), append(forecast.Held, effect.Cluster)
		}
	}
	forecast.Warnings, forecast.rest.Losses = volumes.FirstWarnings(held), volumes.FirstWarnings(lost)
}
