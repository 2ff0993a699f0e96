// SPDX-License-Identifier: Apache-2.0

package effective

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Texts returns the settings that have a source, by their fields and in the format of the record.
func (s Settings) Texts() map[string]Setting[string] {
	all := map[string]Setting[string]{
		Addons: with(s.Addons, s.Addons.Value.normal()), Provider: s.NetworkProvider, Addresses: s.Addresses, Subnet: s.Subnet,
		Registries: s.RegistriesSecret, Strategy: s.UpdateStrategy, Behavior: s.Behavior,
	}
	for field, on := range map[string]Setting[bool]{
		Policies: s.NetworkPolicies, ClosePorts: s.CloseInternalPorts, SafeDefaults: s.SafeDefaults, Workerless: s.RunPodsWithoutWorkers,
		Moves: s.MoveWithRollouts, Outage: s.AllowOutage, Encrypt: s.Encrypt, NodeAddresses: s.NodeAddresses, DrainOutage: s.DrainOutage,
	} {
		all[field] = with(on, strconv.FormatBool(on.Value))
	}
	maps.DeleteFunc(all, func(_ string, one Setting[string]) bool { return !one.IsSet() })
	return all
}

// AddonNames are the values of Addons, in the order of their installation.
var AddonNames = []string{"storage", "load-balancer", "metrics"}

func (n Names) normal() string {
	return cmp.Or(strings.Join(slices.DeleteFunc(slices.Clone(AddonNames), func(name string) bool { return !n.Has(name) }), ","), NoAddons)
}

// Default returns the text of a field that nothing sets. It is empty for a field without a value then.
func Default(field string) string {
	switch field {
	case Addons:
		return NoAddons
	case Strategy:
		return "Replace"
	case Behavior:
		return "Slipway"
	case Policies, ClosePorts, Encrypt, NodeAddresses, SafeDefaults, Workerless, DrainOutage:
		return "false"
	}
	return "" // a VolumePolicy decides on volumes
}

// Origin describes the source for people.
func (s Setting[T]) Origin() string {
	if s.Annotated {
		return "annotation " + s.Source
	}
	return cmp.Or(s.Source, "default")
}
