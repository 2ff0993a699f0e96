// SPDX-License-Identifier: Apache-2.0

package clusterprograms

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

type observer struct {
	builds    Builds
	withHosts bool
}

// demand describes the next machines of a group.
type demand struct {
	version, role string
	template      clusterv1.ContractVersionedObjectReference
	// from is the group's present version if version is a patch that is held back.
	from string
}

// demandOf also reports whether the group lacks machines.
func demandOf(group client.Object) (d demand, lacking bool) {
	lacks := func(wanted, all, current, ready *int32) bool {
		return min(ptr.Deref(current, 0), ptr.Deref(ready, 0)) < max(ptr.Deref(wanted, 1), ptr.Deref(all, 0))
	}
	switch g := group.(type) {
	case *controlplanev1.KubeadmControlPlane:
		return demand{version: g.Spec.Version, role: roleTemplate, template: g.Spec.MachineTemplate.Spec.InfrastructureRef},
			lacks(g.Spec.Replicas, g.Status.Replicas, g.Status.UpToDateReplicas, g.Status.ReadyReplicas)
	case *clusterv1.MachineDeployment:
		return demand{version: g.Spec.Template.Spec.Version, role: roleTemplate, template: g.Spec.Template.Spec.InfrastructureRef},
			lacks(g.Spec.Replicas, g.Status.Replicas, g.Status.UpToDateReplicas, g.Status.ReadyReplicas)
	case *clusterv1.MachinePool:
		return demand{version: g.Spec.Template.Spec.Version, role: rolePool, template: g.Spec.Template.Spec.InfrastructureRef},
			lacks(g.Spec.Replicas, g.Status.Replicas, g.Status.UpToDateReplicas, g.Status.ReadyReplicas)
	}
	return demand{}, false
}

// image returns the image that the machines get, if their template has this one. A policy changes its tag with the version.
func (d demand) image(ofTemplate string) string {
	if retagged, err := nodeimages.Retag(ofTemplate, d.from, d.version); d.from != "" && err == nil {
		return retagged
	}
	return ofTemplate
}

func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, cluster := Snapshot{Now: reader.Now()}, &clusterv1.Cluster{}
	err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy)
	if err != nil {
		return s, client.IgnoreNotFound(err)
	}
	if cluster.DeletionTimestamp == nil && o.builds != nil {
		var needs []nodeimages.Need
		needs, err = o.needs(ctx, reader, cluster)
		s.Builds = o.builds.Missing(ctx, needs)
	}
	if len(s.Builds) > 0 || conditions.Find(cluster.Status.Conditions, configv1.ProgramsAvailableCondition) != nil {
		s.Cluster = cluster.DeepCopy()
	}
	return s, err
}

func (o observer) needs(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (needs []nodeimages.Need, _ error) {
	demands, err := demandsOf(ctx, reader, cluster)
	hosts := &hostsv1.HostList{}
	if len(demands) > 0 && o.withHosts && cluster.Spec.InfrastructureRef.Kind == hostsv1.HostClusterKind {
		err = cmp.Or(err, reader.List(ctx, hosts, client.InNamespace(cluster.Namespace), client.UnsafeDisableDeepCopy))
	}
	for _, d := range demands {
		version := "v" + strings.TrimPrefix(d.version, "v")
		for i := range hosts.Items {
			if host := &hosts.Items[i]; clusterName(host) == cluster.Name && host.Status.System.Architecture != "" {
				needs = append(needs, nodeimages.Need{Version: version, Architecture: host.Status.System.Architecture})
			}
		}
		if strings.HasPrefix(d.template.Kind, "DockerMachine") || strings.HasPrefix(d.template.Kind, "DevMachine") {
			// The group reports a template that cannot be read.
			if template, err := reader.Contract(ctx, d.role, contract.RefFrom(d.template), cluster.Namespace); err == nil &&
				nodeimages.Path(template.Unstructured) != nil {
				needs = append(needs, nodeimages.Need{Version: version, Image: d.image(nodeimages.Custom(template.Unstructured))})
			}
		}
	}
	slices.SortFunc(needs, func(a, b nodeimages.Need) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(needs), err
}

// demandsOf includes the patch versions that a policy holds back until their programs exist.
func demandsOf(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (all []demand, _ error) {
	policies, err := gates.Policies(ctx, reader, cluster.Namespace)
	var patches []string
	for _, policy := range policies {
		for _, patch := range policy.Status.Patches {
			if patch.Cluster == cluster.Name && nodeimages.IsMissing(patch.Reason) {
				patches = append(patches, patch.Version)
			}
		}
	}
	for _, list := range []client.ObjectList{&controlplanev1.KubeadmControlPlaneList{}, &clusterv1.MachineDeploymentList{}, &clusterv1.MachinePoolList{}} {
		err = cmp.Or(err, reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy),
			meta.EachListItem(list, func(group runtime.Object) error {
				if clusterName(group.(client.Object)) == cluster.Name {
					all = append(all, groupDemands(group.(client.Object), patches)...)
				}
				return nil
			}))
	}
	return all, err
}

func groupDemands(group client.Object, patches []string) (all []demand) {
	d, lacking := demandOf(group)
	if d.version == "" {
		return nil
	}
	if lacking {
		all = append(all, d)
	}
	for _, patch := range patches {
		all = append(all, demand{version: patch, role: d.role, template: d.template, from: d.version})
	}
	return all
}
