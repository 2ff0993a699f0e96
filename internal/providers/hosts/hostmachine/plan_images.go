// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"fmt"
	"slices"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// unmarkedVersions returns the other versions that the annotation lacks.
func unmarkedVersions(s Snapshot) []string {
	return slices.DeleteFunc(slices.Clone(s.OtherVersions), func(version string) bool { return addons.HasImages(s.HostMachine, version) })
}

// planImages gives the node the add-on images of control planes with other versions.
func planImages(s Snapshot) (decided plan.Decision, needed bool) {
	for _, version := range unmarkedVersions(s) {
		bundle, found := s.Bundles[version]
		switch {
		case !found || s.Progress == nil:
			continue
		case slices.Contains(s.Progress.Imported, version):
			return addons.MarkImages(hosts.MachineKind, s.HostMachine, s.Progress.Imported...), true
		}
		if decided, needed := upload(s, bundle.Addons); needed {
			return decided, true
		}
		return addons.LoadImages(operations.Do(operations.ImportImages{On: on(s), Version: version, Archive: bundle.Addons.SHA256},
			addons.WhyDeliver(s.Cluster.Name, version))), true
	}
	return plan.Decision{}, false
}

// missingImagesWarning does not stop the machine, because its host may reach a registry.
func missingImagesWarning(s Snapshot) plan.Warning {
	for _, version := range unmarkedVersions(s) {
		if _, found := s.Bundles[version]; !found && s.Bundles != nil {
			return plan.Warning{Reason: "AddonImagesNotAvailable",
				Message: fmt.Sprintf("the node has to pull kube-proxy and CoreDNS of %s from a registry; to send them, run %s", version, buildCommand(s, version))}
		}
	}
	return plan.Warning{}
}
