// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// ForecastUpgrade returns the effects of the edits of one cluster, written at once.
func (p Planner) ForecastUpgrade(ctx context.Context, cluster *clusterv1.Cluster, edits upgrade.Plan) (forecast.Forecast, error) {
	// A manager without fields removes none.
	p.only, p.FieldManager, p.ForceConflicts = client.ObjectKeyFromObject(cluster), "slipway-forecast", true
	p.keepRevision = cluster.Annotations[topology.RevisionAnnotation] != ""
	p.withoutWarnings = true
	var writes []Write
	for _, object := range edits.Objects() {
		writes = append(writes, Write{Object: object, Position: object.GetName()})
	}
	proposal, err := p.Plan(ctx, writes)
	if err != nil {
		return forecast.Forecast{}, err
	}
	return proposal.Forecast, nil
}

// checkVersions refuses the versions that an upgrade refuses.
func (p *Proposal) checkVersions(readTree func(client.ObjectKey) (clustertree.Tree, error)) error {
	for _, result := range p.results {
		if result.Before == nil || clusterOf(result.Before) == "" {
			continue
		}
		if err := cmp.Or(checkWorkerVersion(result, readTree), checkPins(result, readTree)); err != nil {
			return fmt.Errorf("nothing was applied: %w", err)
		}
		from, _, _ := unstructured.NestedString(result.Before.Object, "spec", "version")
		to, _, _ := unstructured.NestedString(result.After.Object, "spec", "version")
		if to == "" || from == to {
			continue
		}
		tree, err := readTree(client.ObjectKey{Namespace: result.Before.GetNamespace(), Name: clusterOf(result.Before)})
		if err == nil && tree.ControlPlane != nil && tree.ControlPlane.GetUID() == result.Before.GetUID() {
			err = upgrade.Request{Version: versions.Full(to)}.ValidateVersion(tree)
		}
		if err != nil {
			return fmt.Errorf("nothing was applied: %w", err)
		}
	}
	return p.checkImageVersions()
}

// checkWorkerVersion refuses a downgrade. A file may take back a version with which no Node has joined, such as a mistyped one.
func checkWorkerVersion(result forecast.DryRunResult, readTree func(client.ObjectKey) (clustertree.Tree, error)) error {
	workers := result.Before
	from, _, _ := unstructured.NestedString(workers.Object, "spec", "template", "spec", "version")
	to, _, _ := unstructured.NestedString(result.After.Object, "spec", "template", "spec", "version")
	if !versions.IsOlder(to, from) {
		return nil
	}
	tree, err := readTree(client.ObjectKey{Namespace: workers.GetNamespace(), Name: clusterOf(workers)})
	if err != nil {
		return err
	}
	for _, group := range rollout.Groups(tree) {
		for _, machine := range group.Machines {
			if group.GetUID() == workers.GetUID() && machine.Status.NodeRef.Name != "" && versions.IsOlder(to, machine.Spec.Version) {
				return fmt.Errorf("Machine %s of %s is at %s, and %s is older: Kubernetes does not support downgrades; choose %[3]s or newer",
					machine.Name, group.String(), machine.Spec.Version, to)
			}
		}
	}
	return nil
}

// checkImageVersions finds a file that changes the version, and keeps the image of the old one.
func (p *Proposal) checkImageVersions() error {
	targets := upgradeTargets(p.results)
	for _, host := range p.Forecast.Hosts {
		path, cluster := nodeimages.Path(host.Object), client.ObjectKey{Namespace: host.Machine.Namespace, Name: clusterOf(host.Object)}
		if path == nil || !versions.Same(targets[cluster], host.Version) {
			continue
		}
		edit := upgrade.Edit{Kind: clustertree.ClusterKind, Namespace: cluster.Namespace, Name: cluster.Name, To: versions.Full(host.Version)}
		edit.Image, _, _ = unstructured.NestedString(host.Object.Object, path...)
		if err := edit.ValidateImage(); err != nil {
			return fmt.Errorf("nothing was applied: %w", err)
		}
	}
	return nil
}
