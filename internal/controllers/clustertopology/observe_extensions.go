// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// External are the answers of the extensions that a class names.
type External struct {
	Variables topology.Discovered
	Upgrade   hooks.UpgradePlan
	Patched   topology.Patched
}

func (o *observer) observeExtensions() {
	s := o.snapshot
	for _, hook := range hooks.Lifecycle {
		if progress := extensions.Progress(o.ctx, o.reader, hook, s.Cluster); progress.IsUsed() {
			if s.Hooks == nil {
				s.Hooks = map[hooks.Hook]hooks.Progress{}
			}
			s.Hooks[hook] = progress
		}
	}
	if s.Err == "" && (topology.HasExternalPatches(s.Class) || s.Class.Spec.Upgrade.External.GenerateUpgradePlanExtension != "") {
		s.External = extensions.Gather(o.ctx, o.reader, func(ask hooks.Asker) (External, error) { return askExtensions(*s, ask) })
	}
}

// askExtensions repeats the first steps of Plan, because patches depend on the variables and on the next versions.
func askExtensions(s Snapshot, ask hooks.Asker) (found External, err error) {
	if found.Variables, err = topology.DiscoverVariables(s.Class, ask); err != nil {
		return found, err
	}
	if found.Upgrade, err = topology.AskUpgradePlan(newInput(s), ask); err != nil {
		return found, err
	}
	s.External.Value = found
	if input, invalid := nextInput(s, &findings{}); invalid == nil && !input.Draft && topology.HasExternalPatches(s.Class) {
		found.Patched, err = topology.AskPatches(input, ask)
	}
	return found, err
}
