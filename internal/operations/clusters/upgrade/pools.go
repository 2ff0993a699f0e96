// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// addPoolEdits adds the edits of the MachinePools. Their providers replace the machines.
func (r Request) addPoolEdits(u *Plan, tree clustertree.Tree) error {
	for _, pool := range tree.MachinePools {
		edit := Edit{
			Kind: clustertree.MachinePoolKind.WithVersion(clusterv1.GroupVersion.Version), Namespace: pool.Namespace, Name: pool.Name,
			From: pool.Spec.Template.Spec.Version, To: r.Version, AppliedClientSide: operations.AppliedClientSide(pool.ManagedFields),
			versionPath: []string{"spec", "template", "spec", "version"},
		}
		switch infrastructure := tree.InfraPools[pool.Name]; {
		case pool.DeletionTimestamp != nil:
			u.addNote(fmt.Sprintf("MachinePool %s is being deleted and not upgraded.", pool.Name))
		case edit.From == "":
			u.skipWorkers(edit.Kind.Kind, pool.Name, "", "it has no version; to upgrade it, set spec.template.spec.version")
		case infrastructure == nil:
			u.skipWorkers(edit.Kind.Kind, pool.Name, edit.From, "the object in its spec.template.spec.infrastructureRef does not exist, or you may not list its kind")
		default:
			note, err := r.choosePoolImage(&edit, infrastructure.Unstructured)
			err = cmp.Or(r.validateWorkers(&pool, edit, tree.MachinesOfSet(&pool)), err)
			if err := cmp.Or(err, edit.ValidateImage(), r.chooseStrategy(u, &edit, &pool, poolObstacle)); err != nil {
				return err
			}
			u.Workers = append(u.Workers, edit)
			u.addNote(note)
		}
	}
	return nil
}

// choosePoolImage sets the image of a pool of containers. Unlike a template, an infrastructure pool is edited in place.
func (r Request) choosePoolImage(e *Edit, pool *unstructured.Unstructured) (note string, err error) {
	path := nodeimages.Path(pool)
	if path == nil && pool.GroupVersionKind().GroupKind() == clustertree.DevMachinePoolKind.GroupKind() {
		return "", nil // machines in memory have no image
	} else if path == nil {
		if warning := imageWarning(pool, e.From, e.To, "change that field too"); warning != "" {
			return warning, nil
		}
		return fmt.Sprintf("%s: only the version changes. If %s %s has an image for a version, change that too.", e.ObjectName(), pool.GetKind(), pool.GetName()), nil
	}
	old, _, _ := unstructured.NestedString(pool.Object, path...)
	image := cmp.Or(r.Image, old)
	if r.Image == "" && old != "" && e.From != e.To {
		if image, err = nodeimages.Retag(old, e.From, e.To); err != nil {
			return "", fmt.Errorf("%s %s: customImage %q: %w; choose the image for %s with --image", pool.GetKind(), pool.GetName(), old, err, e.To)
		}
	}
	e.Image = cmp.Or(image, containers.NodeImage(e.To))
	if image == old {
		return "", nil
	}
	e.PoolImage = plan.IntentFor(pool.GroupVersionKind(), pool)
	return "", unstructured.SetNestedField(e.PoolImage.Object, image, path...)
}

func poolUpgradeStep(tree clustertree.Tree, pool clusterv1.MachinePool, to string) diagnosis.Step {
	title, desired, status := "Workers "+pool.Name, ptr.Deref(pool.Spec.Replicas, 1), pool.Status
	upToDate, available := ptr.Deref(status.UpToDateReplicas, 0), ptr.Deref(status.AvailableReplicas, 0)
	settled := status.ObservedGeneration >= pool.Generation && ptr.Deref(status.Replicas, 0) == desired && upToDate == desired
	if infrastructure := tree.InfraPools[pool.Name]; infrastructure != nil {
		// After a change of the image only, the provider is the first to know that machines are outdated.
		settled = settled && diagnosis.NotReady(clustertree.Of(infrastructure)) == nil
	}
	if list := tree.MachinesOfSet(&pool); len(list) > 0 {
		return rolloutStep(title, inplace.Replace, list, int(desired), settled, to, diagnosis.MachinePoolProblems(tree, pool))
	}
	if settled && available >= desired {
		return diagnosis.Step{Title: title, Done: true}
	}
	return diagnosis.Step{Title: title, Detail: fmt.Sprintf("%d of %s at %s, %d available", upToDate, phrase.Plural(int(desired), "machine"), to, available)}
}
