// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// addonImagesAnnotation on a HostMachine lists the other Kubernetes versions whose add-on images its node has.
const addonImagesAnnotation = "slipway.dev/addon-images"

// unmarkedVersions returns the other versions that the annotation lacks.
func unmarkedVersions(s Snapshot) []string {
	marked := strings.Split(s.HostMachine.Annotations[addonImagesAnnotation], ",")
	return slices.DeleteFunc(slices.Clone(s.OtherVersions), func(version string) bool { return slices.Contains(marked, version) })
}

// planImages gives the node the add-on images of control planes with other versions. During an upgrade, new nodes run the old
// kube-proxy, and afterwards old nodes the new one.
func planImages(s Snapshot) (decided plan.Decision, needed bool) {
	for _, version := range unmarkedVersions(s) {
		bundle, found := s.Bundles[version]
		switch {
		case !found || s.Progress == nil:
			continue
		case slices.Contains(s.Progress.Imported, version):
			intent := plan.IntentFor(hosts.MachineKind, s.HostMachine)
			intent.SetAnnotations(map[string]string{addonImagesAnnotation: strings.Join(s.Progress.Imported, ",")})
			return plan.Act("Marking", "", plan.Apply{Object: intent, Aspect: "addons", Reason: "the node has the add-on images"}), true
		}
		if decided, needed := upload(s, bundle.Addons); needed {
			return decided, true
		}
		return plan.Act("LoadingImages", "", operations.Do(operations.ImportImages{On: on(s), Version: version, Archive: bundle.Addons.SHA256},
			fmt.Sprintf("Cluster %s has a control plane at %s, and its add-ons run on all nodes", s.Cluster.Name, version))), true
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
