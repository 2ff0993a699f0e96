// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

func observeAnswers(ctx context.Context, reader engine.Reader, s *Snapshot) {
	if strategy, _ := inplace.StrategyOf(s.ControlPlane); strategy == inplace.Replace {
		return
	}
	var changes []route.Change
	for _, machine := range newState(*s).active {
		if machine.route != nil {
			changes = append(changes, machine.route.Change)
		}
	}
	find := func() ([]hooks.Handler, error) {
		return extensions.Handlers(ctx, reader, hooks.CanUpdateMachine, s.ControlPlane.Namespace)
	}
	s.Answers = route.Answers(changes, find, func(change route.Change, handler hooks.Handler) *route.Answer {
		return change.MachineAnswer(handler.Name, extensions.Ask[hooks.CanUpdateMachineResponse](reader, handler, change.MachineRequest()))
	})
}
