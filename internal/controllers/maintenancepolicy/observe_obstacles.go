// SPDX-License-Identifier: Apache-2.0

package maintenancepolicy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/appliers"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// prepare checks all edits of a Cluster and chooses their templates, so that no control plane begins whose workers cannot follow.
func (o observer) prepare(ctx context.Context, c Cluster) error {
	for i := range c.Edits {
		edit := &c.Edits[i]
		err := edit.checkOwner(c.Target, edit.VersionPath)
		switch deployment, _ := edit.Object.(*clusterv1.MachineDeployment); {
		case err != nil:
		case deployment != nil && ptr.Deref(deployment.Spec.Paused, false):
			err = obstacle(clusterv1.PausedReason, "MachineDeployment %s is paused; resume it", deployment.Name)
		case deployment != nil && deployment.Spec.Rollout.Strategy.Type == clusterv1.OnDeleteMachineDeploymentStrategyType:
			err = fmt.Errorf("MachineDeployment %s has the strategy OnDelete, so its upgrade would not end; upgrade to %s yourself", deployment.Name, c.Target)
		case edit.Kind == clusterKind:
			err = o.checkClass(ctx, c)
		case edit.InfrastructurePath != nil:
			err = o.chooseTemplate(ctx, c, edit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (e Edit) checkOwner(target string, path []string) error {
	if tool, found := appliers.Of(e.Object, path...); found {
		return obstacle(gitOpsReason, "%s manages %s of %s %s; upgrade to %s in %s",
			tool.Name, strings.Join(path, "."), e.Kind.Kind, e.Object.GetName(), target, tool.Source)
	}
	return nil
}

// chooseTemplate copies a template with an image, as slipway upgrade does. It changes no image of a pool: a crash between the two writes
// would replace the pool's machines with an image that does not fit their version.
func (o observer) chooseTemplate(ctx context.Context, c Cluster, e *Edit) error {
	role := roleTemplate
	if e.Kind == poolKind {
		role = rolePool
	}
	old, err := o.reader.Contract(ctx, role, e.Infrastructure, o.namespace)
	if err != nil {
		return fmt.Errorf("read %s %s: %w", e.Infrastructure.Kind, e.Infrastructure.Name, err)
	}
	image, err := nodeimages.Retag(nodeimages.Custom(old.Unstructured), e.From, c.Target)
	if err != nil || role == rolePool {
		if !fitsVersion(old.Unstructured, e.From, c.Target) {
			return fmt.Errorf("%s %s has an image that does not follow the version; remove it, or upgrade to %s yourself", old.GetKind(), old.GetName(), c.Target)
		}
		return o.checkSupplies(ctx, c, old.Unstructured)
	}
	if err := cmp.Or(e.checkOwner(c.Target, append(slices.Clip(e.InfrastructurePath), "name")), o.checkImage(ctx, image, c.Target)); err != nil {
		return err
	}
	ref := e.Infrastructure
	e.Template, _, err = nodeimages.TemplateWith(old.Unstructured, c.Cluster, image, c.Target,
		func(_ schema.GroupKind, name string) (*unstructured.Unstructured, error) {
			ref.Name = name
			existing, err := o.reader.Contract(ctx, role, ref, o.namespace)
			if err != nil {
				return o.copies[ref], client.IgnoreNotFound(err)
			}
			return existing.Unstructured, nil
		})
	if err == nil {
		o.copies[ref] = e.Template
	}
	return err
}

// fitsVersion does not know the fields of other providers, so it looks for the old version in all of them.
func fitsVersion(infrastructure *unstructured.Unstructured, from, to string) bool {
	if image := nodeimages.Custom(infrastructure); image != "" {
		return nodeimages.NamesVersion(image, to)
	}
	spec := fmt.Sprint(infrastructure.Object["spec"])
	return nodeimages.Path(infrastructure) != nil || !nodeimages.NamesVersion(spec, from) || nodeimages.NamesVersion(spec, to)
}

// checkClass computes the templates that the class would create for the target.
func (o observer) checkClass(ctx context.Context, c Cluster) error {
	input, err := o.readClass(ctx, c)
	if err != nil {
		return err
	}
	class := input.Class
	if listed := class.Spec.KubernetesVersions; len(listed) > 0 && !slices.ContainsFunc(listed, func(v string) bool { return versions.Full(v) == c.Target }) {
		return fmt.Errorf("ClusterClass %s does not allow %s; add it to spec.kubernetesVersions", class.Name, c.Target)
	}
	objects, err := topology.Compute(input)
	if err != nil { // the error may quote variables
		return fmt.Errorf("ClusterClass %s fails for %s; for the cause, run: slipway upgrade cluster %s -n %s --to %[2]s --dry-run",
			class.Name, c.Target, c.Name, c.Namespace)
	}
	described := []*unstructured.Unstructured{objects.ControlPlaneMachines}
	for _, workers := range objects.Workers {
		if machines.PinnedVersion(c.Cluster, workers.Labels()) == "" {
			described = append(described, workers.Infrastructure)
		}
	}
	for _, infrastructure := range described {
		// An extension may choose another image.
		if infrastructure == nil || topology.HasExternalPatches(class) && !isOnHosts(infrastructure) {
			continue
		}
		if !fitsVersion(infrastructure, c.Version, c.Target) {
			return fmt.Errorf("ClusterClass %s gives a %s an image that does not follow the version; derive it from the builtin version, or upgrade to %s yourself",
				class.Name, infrastructure.GetKind(), c.Target)
		}
		if err := o.checkSupplies(ctx, c, infrastructure); err != nil {
			return err
		}
	}
	return nil
}

func (o observer) readClass(ctx context.Context, c Cluster) (topology.Input, error) {
	class := &clusterv1.ClusterClass{}
	if err := o.reader.Get(ctx, topology.ClassOf(c.Cluster), class); err != nil {
		return topology.Input{}, fmt.Errorf("read its ClusterClass: %w", err)
	}
	input := topology.Input{
		Cluster: c.DeepCopy(), Class: class, Templates: map[clusterv1.ClusterClassTemplateReference]*contract.Object{}, Draft: true, Cancel: ctx.Done(),
		Existing: topology.Existing{ControlPlane: c.ControlPlane}, Versions: topology.Versions{ControlPlane: c.Target}, Discovered: topology.ReportedVariables(class),
	}
	input.Cluster.Spec.Topology.Version = c.Target
	for _, used := range topology.TemplatesOf(class) {
		template, err := topology.ReadTemplate(class, used.Ref, func(ref contract.Ref) (*contract.Object, error) {
			return o.reader.Contract(ctx, used.Role, ref, class.Namespace)
		})
		if err != nil {
			return input, fmt.Errorf("read %s %s of its ClusterClass: %w", used.Ref.Kind, used.Ref.Name, err)
		}
		input.Templates[used.Ref] = template
	}
	return input, nil
}

func isOnHosts(infrastructure *unstructured.Unstructured) bool {
	return infrastructure.GroupVersionKind().Group == hostsv1.GroupVersion.Group
}

func (o observer) checkSupplies(ctx context.Context, c Cluster, infrastructure *unstructured.Unstructured) error {
	if nodeimages.Path(infrastructure) != nil {
		return o.checkImage(ctx, nodeimages.Custom(infrastructure), c.Target)
	}
	if o.supplies != nil && isOnHosts(infrastructure) {
		if err := o.supplies.Bundles(ctx, client.ObjectKeyFromObject(c.Cluster), c.Target); err != nil {
			return obstacle(hostsv1.BundleNotAvailableReason, "%v", err)
		}
	}
	return nil
}

func (o observer) checkImage(ctx context.Context, name, version string) error {
	key := [2]string{name, version}
	if _, known := o.images[key]; !known && o.supplies != nil {
		o.images[key] = o.supplies.Image(ctx, name, version)
	}
	if err := o.images[key]; err != nil {
		return obstacle(nodeimages.UnavailableReason, "%v", err)
	}
	return nil
}
