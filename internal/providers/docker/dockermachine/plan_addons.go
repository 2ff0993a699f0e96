// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// isAddonImage reports whether an image belongs to an add-on that runs on all nodes, whatever their version.
func isAddonImage(name string) bool {
	repository, _, _ := strings.Cut(name, "@")
	repository = strings.TrimSuffix(repository, ":"+addons.TagOf(name))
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
	keepsFailing := s.LastFailure != nil && s.LastFailure.Count >= maxCopyAttempts
	if source == nil || !s.bootstrapped && (!source.MissingImages.OK() || keepsFailing) {
		return plan.Decision{}, false
	}
	if !source.MissingImages.OK() {
		return plan.Converge(provisionedReason).RecheckAt(s.Now.Add(engineRecheck)), true
	}
	if missing := source.MissingImages.Value; len(missing) > 0 {
		return addons.LoadImages(operate(
			operations.CopyImages{ManagementID: s.id, Ref: s.target, From: source.Machine, To: s.key, Images: inCopyOrder(missing)},
			addons.WhyDeliver(s.Cluster.Name, source.Version))), true
	}
	return addons.MarkImages(s.kind, s.DockerMachine, source.Version), true
}
