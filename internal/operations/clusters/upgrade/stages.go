// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// upgradePath returns the versions through which a control plane reaches a version, which is the last. If one of them is not known,
// it returns only that version, which is then refused because it skips a minor version.
func upgradePath(from, to string, known []string) (path []string) {
	have, err := versions.Parse(from)
	if want, wantErr := versions.Parse(to); err == nil && wantErr == nil {
		path, _ = versions.Between(have, want, known)
	}
	return append(path, to)
}

// Stage takes a control plane to the same or the next minor version. The workers follow in the last stage only: Kubernetes
// supports that kubelets skip versions.
type Stage struct {
	Request Request
	// Later are the versions of the following stages.
	Later []string
}

// Stages returns the way to the requested version through the known ones. It begins with the present version if that rollout was
// interrupted or is not complete, except in a dry run. It waits for Pods of the control plane that are starting.
func (u Upgrader) Stages(ctx context.Context, request Request, known []string, dryRun bool) ([]Stage, error) {
	tree, err := u.ReadTree(ctx)
	if err != nil {
		return nil, err
	}
	note, err := request.CheckUpdaters(ctx, u.Client, tree)
	if err != nil {
		return nil, err
	}
	if note != "" {
		u.Report("%s", note)
	}
	if tree.ControlPlane == nil || tree.Cluster.Spec.Topology.IsDefined() {
		return []Stage{{Request: request}}, nil // Plan explains the problem, or the class has the stages
	}
	from := versions.Full(tree.ControlPlane.DesiredVersion())
	path := upgradePath(from, request.Version, known)
	if len(path) > 1 && (request.Image != "" || request.ControlPlaneTemplate != "") {
		return nil, operations.UsageErrorf("--image and --control-plane-template are for one version, and a control plane reaches %s through %s; run the command with --to %s first",
			request.Version, strings.Join(path[:len(path)-1], " and "), path[0])
	}
	if len(path) > 1 && len(request.otherTemplates(tree)) > 0 {
		u.Report("Warning: the provider also needs machine images for %s. To choose other patch versions, upgrade one minor version at a time.",
			strings.Join(path[:len(path)-1], " and "))
	}
	switch {
	case from == request.Version || correctsFailure(tree, request.Version):
	case !isRollingOut(tree, from):
		if err := u.awaitStartingPods(ctx, tree); err != nil {
			return nil, err
		}
	case !dryRun:
		path = append([]string{from}, path...)
	}
	if len(path) > 1 && !request.ControlPlaneOnly {
		// The last stage would find it only after the others have run.
		if err := request.validateWorkerStrategies(tree); err != nil {
			return nil, err
		}
	}
	var stages []Stage
	for i, to := range path[:len(path)-1] {
		stages = append(stages, Stage{Request: Request{Version: to, ControlPlaneOnly: true, Strategy: request.Strategy}, Later: path[i+1:]})
	}
	return append(stages, Stage{Request: request}), nil
}

// isRollingOut reports whether a control plane still replaces machines of an older version.
func isRollingOut(tree clustertree.Tree, version string) bool {
	for _, machine := range tree.ControlPlaneMachines() {
		if !versions.Reached(machine.Spec.Version, version) && validateVersionStep("", machine.Spec.Version, version) == nil {
			return true
		}
	}
	return false
}

// Images returns the node images of the edits and of the later stages, so that all can be built before the upgrade starts.
func (s Stage) Images(edits Plan) []string {
	first := edits.Images()
	all := slices.Clone(first)
	for _, to := range s.Later {
		for _, image := range first {
			if name := strings.ReplaceAll(image, s.Request.Version, to); !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return all
}
