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

// demand describes the next machines of a group. It is zero while the group has all that it wants.
type demand struct {
	version, role string
	template      clusterv1.ContractVersionedObjectReference
}

func demandOf(group client.Object) demand {
	lacks := func(wanted, all, current, ready *int32) bool {
		return min(ptr.Deref(current, 0), ptr.Deref(ready, 0)) < max(ptr.Deref(wanted, 1), ptr.Deref(all, 0))
	}
	switch g := group.(type) {
	case *controlplanev1.KubeadmControlPlane:
		if lacks(g.Spec.Replicas, g.Status.Replicas, g.Status.UpToDateReplicas, g.Status.ReadyReplicas) {
			return demand{g.Spec.Version, roleTemplate, g.Spec.MachineTemplate.Spec.InfrastructureRef}
		}
	case *clusterv1.MachineDeployment:
		if lacks(g.Spec.Replicas, g.Status.Replicas, g.Status.UpToDateReplicas, g.Status.ReadyReplicas) {
			return demand{g.Spec.Template.Spec.Version, roleTemplate, g.Spec.Template.Spec.InfrastructureRef}
		}
	case *clusterv1.MachinePool:
		if lacks(g.Spec.Replicas, g.Status.Replicas, g.Status.UpToDateReplicas, g.Status.ReadyReplicas) {
			return demand{g.Spec.Template.Spec.Version, rolePool, g.Spec.Template.Spec.InfrastructureRef}
		}
	}
	return demand{}
}

func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, cluster := Snapshot{Now: reader.Now()}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	needs, err := o.needs(ctx, reader, cluster)
	if cluster.DeletionTimestamp == nil {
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
		switch {
		case d.role == "" && len(hosts.Items) == 0:
			needs = append(needs, nodeimages.Need{Version: version})
		case strings.HasPrefix(d.template.Kind, "DockerMachine"), strings.HasPrefix(d.template.Kind, "DevMachine"):
			// The group reports a template that cannot be read.
			if template, err := reader.Contract(ctx, d.role, contract.RefFrom(d.template), cluster.Namespace); err == nil &&
				nodeimages.Path(template.Unstructured) != nil {
				needs = append(needs, nodeimages.Need{Version: version, Image: nodeimages.Custom(template.Unstructured)})
			}
		}
	}
	slices.SortFunc(needs, func(a, b nodeimages.Need) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(needs), err
}

// demandsOf includes the patch versions that a policy holds back until their programs exist.
func demandsOf(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (all []demand, _ error) {
	policies, err := gates.Policies(ctx, reader, cluster.Namespace)
	for _, policy := range policies {
		for _, patch := range policy.Status.Patches {
			if patch.Cluster == cluster.Name && (patch.Reason == hostsv1.BundleNotAvailableReason || strings.Contains(patch.Message, "slipway image build")) {
				all = append(all, demand{version: patch.Version})
			}
		}
	}
	for _, list := range []client.ObjectList{&controlplanev1.KubeadmControlPlaneList{}, &clusterv1.MachineDeploymentList{}, &clusterv1.MachinePoolList{}} {
		err = cmp.Or(err, reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy),
			meta.EachListItem(list, func(group runtime.Object) error {
				if d := demandOf(group.(client.Object)); d.version != "" && clusterName(group.(client.Object)) == cluster.Name {
					all = append(all, d)
				}
				return nil
			}))
	}
	return all, err
}
