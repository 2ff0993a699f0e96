// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// reference names an object of a provider, with its role.
type reference struct {
	role string
	contract.Ref
}

// templateUsers has the UIDs of the Clusters and classes that use each template. The UID is empty for a missing Cluster.
type templateUsers map[reference][]types.UID

func (u templateUsers) add(role string, ref contract.Ref, user types.UID) {
	forMachines := role == roleMachineTemplate || role == roleBootstrapTemplate
	namesTemplate := ref.Name != "" && strings.HasSuffix(ref.Kind, "Template")
	if forMachines && namesTemplate {
		u[reference{role, ref}] = append(u[reference{role, ref}], user)
	}
}

func (u templateUsers) addWorkers(spec *clusterv1.MachineSpec, user types.UID) {
	u.add(roleBootstrapTemplate, contract.RefFrom(spec.Bootstrap.ConfigRef), user)
	u.add(roleMachineTemplate, contract.RefFrom(spec.InfrastructureRef), user)
}

func (u templateUsers) templates() []reference {
	return slices.SortedFunc(maps.Keys(u), func(a, b reference) int {
		return cmp.Or(strings.Compare(a.Kind, b.Kind), strings.Compare(a.Name, b.Name), strings.Compare(a.role, b.role))
	})
}

func templatesOf(s Snapshot) []reference {
	users := templateUsers{}
	if controlPlane := s.ControlPlane.Object; controlPlane != nil {
		users.add(roleMachineTemplate, owners.MachineTemplateOf(controlPlane.Unstructured), s.Cluster.UID)
	}
	for _, deployment := range s.Deployments {
		users.addWorkers(&deployment.Spec.Template.Spec, s.Cluster.UID)
	}
	for _, set := range s.Sets {
		users.addWorkers(&set.Spec.Template.Spec, s.Cluster.UID)
	}
	return users.templates()
}

// observeSharedTemplates returns the templates that would be deleted with a Cluster although they are in use: no other user owns them yet.
func observeSharedTemplates(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) ([]*contract.Object, error) {
	users, err := observeUsers(ctx, reader, cluster.Namespace)
	if err != nil {
		return nil, err
	}
	kinds, err := servedKinds(ctx, reader, users.templates(), cluster.Namespace)
	if err != nil {
		return nil, err
	}
	var shared []*contract.Object
	err = eachObject(ctx, reader, kinds, func(ref contract.Ref, template *unstructured.Unstructured) {
		using := slices.Concat(users[reference{roleMachineTemplate, ref}], users[reference{roleBootstrapTemplate, ref}])
		keeps := func(owner metav1.OwnerReference) bool {
			return owner.UID != cluster.UID && slices.Contains(using, owner.UID)
		}
		if len(using) > 0 && machines.Owns(cluster, template) && !slices.ContainsFunc(template.GetOwnerReferences(), keeps) {
			shared = append(shared, &contract.Object{Unstructured: template})
		}
	}, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name))
	return shared, err
}

// observeUsers reads the caches. One that shows the deletion of a Cluster's objects also shows all users that were created before.
func observeUsers(ctx context.Context, reader engine.Reader, namespace string) (templateUsers, error) {
	clusters, classes := &clusterv1.ClusterList{}, &clusterv1.ClusterClassList{}
	deployments, sets := &clusterv1.MachineDeploymentList{}, &clusterv1.MachineSetList{}
	for _, list := range []client.ObjectList{clusters, classes, deployments, sets} {
		if err := reader.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("list the users of templates: %w", err)
		}
	}
	users, byName, byControlPlane := templateUsers{}, map[string]types.UID{}, map[contract.Ref]types.UID{}
	var foreign []reference
	for i := range clusters.Items {
		cluster := &clusters.Items[i]
		ref := contract.RefFrom(cluster.Spec.ControlPlaneRef)
		byName[cluster.Name], byControlPlane[ref] = cluster.UID, cluster.UID
		if ref.Name != "" && ref.GroupKind() != controlPlaneKind.GroupKind() {
			foreign = append(foreign, reference{roleControlPlane, ref})
		}
	}
	for i := range classes.Items {
		for _, used := range topology.TemplatesOf(&classes.Items[i]) {
			users.add(used.Role, topology.ContractRef(used.Ref), classes.Items[i].UID)
		}
	}
	for i := range deployments.Items {
		users.addWorkers(&deployments.Items[i].Spec.Template.Spec, byName[deployments.Items[i].Spec.ClusterName])
	}
	for i := range sets.Items {
		users.addWorkers(&sets.Items[i].Spec.Template.Spec, byName[sets.Items[i].Spec.ClusterName])
	}
	kinds, err := servedKinds(ctx, reader, foreign, namespace)
	if err != nil {
		return nil, err
	}
	return users, eachObject(ctx, reader, append(kinds, controlPlaneKind), func(ref contract.Ref, controlPlane *unstructured.Unstructured) {
		users.add(roleMachineTemplate, owners.MachineTemplateOf(controlPlane), byControlPlane[ref])
	}, client.InNamespace(namespace))
}

// servedKinds reads one object of each kind, because a read copies it and a namespace may have thousands.
func servedKinds(ctx context.Context, reader engine.Reader, references []reference, namespace string) ([]schema.GroupVersionKind, error) {
	var kinds []schema.GroupVersionKind
	done := map[schema.GroupKind]bool{}
	for _, ref := range references {
		if done[ref.GroupKind()] {
			continue
		}
		object, err := reader.Contract(ctx, ref.role, ref.Ref, namespace)
		if err == nil {
			kinds = append(kinds, object.GroupVersionKind())
		} else if !isAbsent(err) {
			return nil, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
		done[ref.GroupKind()] = !apierrors.IsNotFound(err)
	}
	return kinds, nil
}

func eachObject(ctx context.Context, reader engine.Reader, kinds []schema.GroupVersionKind, visit func(contract.Ref, *unstructured.Unstructured),
	options ...client.ListOption,
) error {
	for _, listed := range kinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(listed.GroupVersion().WithKind(listed.Kind + "List"))
		if err := reader.List(ctx, list, append(options, client.UnsafeDisableDeepCopy)...); err != nil {
			return fmt.Errorf("list %ss: %w", listed.Kind, err)
		}
		for i := range list.Items {
			visit(contract.Ref{APIGroup: listed.Group, Kind: listed.Kind, Name: list.Items[i].GetName()}, &list.Items[i])
		}
	}
	return nil
}

// isAbsent covers the errors that the controller of the referring object reports.
func isAbsent(err error) bool {
	return apierrors.IsNotFound(err) || errors.Is(err, engine.ErrNoProvider) || errors.Is(err, engine.ErrNotListed)
}
