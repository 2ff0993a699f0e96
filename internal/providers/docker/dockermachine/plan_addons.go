// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// addonImagesAnnotation on a DockerMachine holds the Kubernetes version whose add-on images were copied into its
// node.
const addonImagesAnnotation = "slipway.dev/addon-images"

// isAddonImage reports whether an image belongs to an add-on that runs on all nodes, whatever their version. During
// an upgrade, new machines run the old version of kube-proxy, and afterwards old workers run the new one. Node images
// contain only the add-ons of their own version, and the host may be unable to pull images.
func isAddonImage(name string) bool {
	repository, _, _ := strings.Cut(name, "@")
	if at := strings.LastIndex(repository, ":"); at > strings.LastIndex(repository, "/") {
		repository = repository[:at]
	}
	return strings.HasSuffix(repository, "/kube-proxy") || strings.HasSuffix(repository, "/coredns")
}

// inCopyOrder begins with kube-proxy, which starts as soon as the Node registers. If it comes too late, the kubelet pulls it, and without
// a registry the node has no Services until that attempt times out.
func inCopyOrder(images []string) []string {
	sorted := slices.Sorted(slices.Values(images))
	isProxy := func(image string) bool { return strings.Contains(image, "/kube-proxy") }
	proxies := slices.DeleteFunc(slices.Clone(sorted), func(image string) bool { return !isProxy(image) })
	return append(proxies, slices.DeleteFunc(sorted, isProxy)...)
}

// maxCopyAttempts limits attempts to copy images into a joining node. The join then continues without them, because
// the node may be able to pull them.
const maxCopyAttempts = 2

// copyAddonImages copies the images that add-ons of another version need on this node.
func copyAddonImages(s state) (decided plan.Decision, needed bool) {
	source := s.AddonSource
	if source == nil {
		return plan.Decision{}, false
	}
	if !s.bootstrapped && (!source.MissingImages.OK() || (s.LastFailure != nil && s.LastFailure.Count >= maxCopyAttempts)) {
		return plan.Decision{}, false
	}
	if !source.MissingImages.OK() {
		return plan.Converge(provisionedReason).RecheckAt(s.Now.Add(engineRecheck)), true
	}
	if missing := source.MissingImages.Value; len(missing) > 0 {
		return plan.Act("LoadingImages", "", operate(
			operations.CopyImages{ManagementID: s.id, Ref: s.target, From: source.Machine, To: s.key, Images: inCopyOrder(missing)},
			fmt.Sprintf("Cluster %s has a control plane at %s, and its add-ons run on all nodes", s.Cluster.Name, source.Version))), true
	}
	intent := plan.IntentFor(s.kind, s.DockerMachine)
	intent.SetAnnotations(map[string]string{addonImagesAnnotation: source.Version})
	return plan.Act("Marking", "", plan.Apply{Object: intent, Aspect: "addons", Reason: "the node has the add-on images"}), true
}
