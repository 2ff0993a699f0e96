// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/slipway-project/slipway/internal/model/contract"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// upgradePath returns the versions through which a control plane reaches a version: the newest known patch release of
// each minor version in between, and the version itself. If one of them is not known, it returns only the version, which
// is then refused because it skips a minor version.
func upgradePath(from, to string, known []string) []string {
	have, err := contract.ParseVersion(from)
	want, wantErr := version.ParseSemantic(to)
	if err != nil || wantErr != nil || have.Major() != want.Major() {
		return []string{to}
	}
	var path []string
	for minor := have.Minor() + 1; minor < want.Minor(); minor++ {
		var newest *version.Version
		for _, name := range known {
			candidate, err := version.ParseSemantic(name)
			if err == nil && candidate.Major() == want.Major() && candidate.Minor() == minor && (newest == nil || newest.LessThan(candidate)) {
				newest = candidate
			}
		}
		if newest == nil {
			return []string{to}
		}
		path = append(path, "v"+newest.String())
	}
	return append(path, to)
}

// upgradePath returns the versions through which the control plane of a cluster reaches the requested version. The first
// one is the present version if its rollout was interrupted or is not complete.
func (m *managementCluster) upgradePath(ctx context.Context, flags upgradeFlags, name string) ([]string, error) {
	request := flags.request
	cluster, err := m.getCluster(ctx, flags.target.namespace, name)
	if err != nil {
		return nil, err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return nil, err
	}
	if tree.Cluster == nil || tree.ControlPlane == nil || tree.Cluster.Spec.Topology.IsDefined() {
		return []string{request.Version}, nil // planUpgrade explains the problem
	}
	from := contract.FullVersion(tree.ControlPlane.DesiredVersion())
	known, _ := nodeimage.Versions("")
	path := upgradePath(from, request.Version, known)
	if len(path) > 1 && (request.Image != "" || request.ControlPlaneTemplate != "") {
		return nil, usageErrorf("--image and --control-plane-template are for one version, and a control plane reaches %s through %s; run the command with --to %s first",
			request.Version, strings.Join(path[:len(path)-1], " and "), path[0])
	}
	if from != request.Version && !flags.dryRun && isRollingOut(tree, from) {
		path = append([]string{from}, path...)
	}
	return path, nil
}

// isRollingOut reports whether a control plane still replaces machines of an older version.
func isRollingOut(tree clustertree.Tree, version string) bool {
	for _, machine := range tree.ControlPlaneMachines() {
		if !contract.VersionReached(machine.Spec.Version, version) && validateVersionStep("", machine.Spec.Version, version) == nil {
			return true
		}
	}
	return false
}

// upgradeAlong upgrades a cluster to the last version of a path. The workers skip the versions in between, which
// Kubernetes supports for kubelets.
func (t *tool) upgradeAlong(ctx context.Context, m *managementCluster, flags upgradeFlags, name string, path []string) error {
	for i, to := range path {
		step := flags
		step.request.Version, step.later = to, path[i+1:]
		if len(step.later) > 0 {
			step.request.ControlPlaneOnly, step.request.Image, step.request.ControlPlaneTemplate, step.request.WorkersTemplate = true, "", "", ""
		}
		if err := t.upgradeToVersion(ctx, m, step, name); err != nil {
			return err
		}
		if flags.dryRun && len(step.later) > 0 {
			t.printNote("a control plane is upgraded one minor version at a time, and these are the changes for %s. When it is upgraded, run the command again for %s.",
				to, strings.Join(step.later, " and "))
			return nil
		}
	}
	return nil
}

// laterImages returns the node images of later versions on the path, so that they are built before the upgrade starts.
func (flags *upgradeFlags) laterImages(images []string) []string {
	var later []string
	for _, to := range flags.later {
		for _, image := range images {
			name := strings.ReplaceAll(image, flags.request.Version, to)
			if name != image && !slices.Contains(later, name) {
				later = append(later, name)
			}
		}
	}
	return later
}

// settledStep is done when a control plane with a new version can be upgraded to the next one.
func settledStep(tree clustertree.Tree, to string) step {
	s := step{Title: "Control plane ready for the next version"}
	if tree.ControlPlane == nil {
		return s
	}
	if err := validateControlPlaneSettled(tree, to); err != nil {
		s.Detail = oneLine(err.Error())
		return s
	}
	// The API accepts the next minor version only when the status has this one.
	reported, _, _ := unstructured.NestedString(tree.ControlPlane.Object, "status", "version")
	s.Done = reported == "" || reported == to
	if !s.Done {
		s.Detail = fmt.Sprintf("it still reports %s", reported)
	}
	return s
}
