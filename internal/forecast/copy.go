// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Source is the management cluster to copy.
type Source struct {
	// Reader reads from the API server.
	Reader client.Reader
	// Workloads connects to the workload clusters. If it is nil, their state is
	// inferred from the Machines.
	Workloads engine.Workloads
	// Extensions calls hooks without effects. If it is nil, they fail.
	Extensions extensions.Transport
	Namespaces []string
	// Kinds are copied in addition to the kinds of Cluster API.
	Kinds []schema.GroupKind
}

// CopyResult reports the limits of a copy.
type CopyResult struct {
	// Notes are sentences about unreadable objects and the assumptions made instead.
	Notes []string
}

func (c *CopyResult) addNote(format string, values ...any) {
	if note := fmt.Sprintf(format, values...); !slices.Contains(c.Notes, note) {
		c.Notes = append(c.Notes, note)
	}
}

// ReadCRDs reads the CRDs of Cluster API, of its providers and of the given kinds.
func ReadCRDs(ctx context.Context, reader client.Reader, kinds []schema.GroupKind) ([]*apiextensionsv1.CustomResourceDefinition, error) {
	kinds = append(slices.Clip(kinds), windows.PolicyKind.GroupKind(), volumetasks.PolicyKind.GroupKind(), settings.Kind.GroupKind())
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinitionList"))
	if err := reader.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list CustomResourceDefinitions: %w", err)
	}
	var found []*apiextensionsv1.CustomResourceDefinition
	for i := range list.Items {
		crd := &apiextensionsv1.CustomResourceDefinition{}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(list.Items[i].Object, crd); err != nil {
			return nil, fmt.Errorf("read CRD %s: %w", list.Items[i].GetName(), err)
		}
		_, _, provides := contract.ServedVersion(crd.Labels)
		kind := schema.GroupKind{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind}
		ofClusterAPI := crd.Spec.Group == clusterGroup || strings.HasSuffix(crd.Spec.Group, "."+clusterGroup)
		if provides || ofClusterAPI || slices.Contains(kinds, kind) {
			found = append(found, crd)
		}
	}
	slices.SortFunc(found, func(a, b *apiextensionsv1.CustomResourceDefinition) int { return strings.Compare(a.Name, b.Name) })
	return found, nil
}

const clusterGroup = "cluster.x-k8s.io"

// Copy fills an empty simulator from a management cluster. It writes nothing there and reads no values
// of Secrets: the copies have the names, labels and owners of the Secrets, and placeholders for their
// data. (Revisions of classes, the manifests of ClusterResourceSets, the files of machines and the changes of running updates are read,
// and the Workloads of the source read kubeconfigs to connect.)
func (s *Simulator) Copy(ctx context.Context, source Source) (CopyResult, error) {
	var copied CopyResult
	if err := s.useExtensions(ctx, source); err != nil {
		return copied, err
	}
	if err := s.copyManagementObjects(ctx, source, s.options.CRDs); err != nil {
		return copied, err
	}
	if err := s.copyKind(ctx, source, configMapKind); err != nil {
		return copied, err
	}
	if err := s.copySecrets(ctx, source, &copied); err != nil {
		return copied, err
	}
	s.copyAddonSecrets(ctx, source, &copied)
	s.copyFileSecrets(ctx, source, nil, &copied)
	s.copyUpdates(ctx, source, &copied)
	for _, cluster := range s.clusterObjects() {
		initialized := cluster.Status.Initialization.ControlPlaneInitialized
		if initialized == nil || !*initialized {
			continue
		}
		if err := s.copyWorkload(ctx, source.Workloads, cluster, &copied); err != nil {
			return copied, err
		}
	}
	return copied, nil
}

// copyManagementObjects copies the objects of the simulator's CRDs.
func (s *Simulator) copyManagementObjects(ctx context.Context, source Source, crds []*apiextensionsv1.CustomResourceDefinition) error {
	source.Reader = &momentReader{Reader: source.Reader}
	var hostsRefused error
	for _, crd := range crds {
		// No simulated controller reads clusterctl's inventory, and users of single namespaces may not.
		if crd.Spec.Scope != apiextensionsv1.NamespaceScoped || crd.Spec.Group == "clusterctl."+clusterGroup {
			continue
		}
		err := s.copyKind(ctx, source, preferredVersion(crd))
		if crd.Spec.Group == hostsv1.GroupVersion.Group && apierrors.IsForbidden(err) {
			hostsRefused = err
		} else if (crd.Name == charts.ChartCRD || crd.Name == charts.ReleaseCRD) && apierrors.IsForbidden(err) {
			s.chartsHidden = true
		} else if crd.Spec.Group == windows.PolicyKind.Group && apierrors.IsForbidden(err) {
			s.Notes = append(s.Notes, "You may not list MaintenancePolicies, so this plan ignores maintenance windows.")
		} else if crd.Spec.Group == settings.Kind.Group && apierrors.IsForbidden(err) {
			s.ignoreSettings()
		} else if (crd.Spec.Group == volumetasks.PolicyKind.Group || crd.Spec.Group == snapshotPolicyKind.Group) && apierrors.IsForbidden(err) {
			continue // the records of Machines and Clusters have their effect
		} else if err != nil {
			return err
		}
	}
	// Roles for clusters of other providers need not name the kinds for hosts.
	isHostKind := func(kind schema.GroupKind) bool { return kind.Group == hostsv1.GroupVersion.Group }
	runsOnHosts := func(c *clusterv1.Cluster) bool { return refersTo(c.Spec.InfrastructureRef, hostClusterKind) }
	if hostsRefused != nil && (slices.ContainsFunc(source.Kinds, isHostKind) || slices.ContainsFunc(s.clusterObjects(), runsOnHosts)) {
		return hostsRefused
	}
	return nil
}

// preferredVersion returns the version of the provider contract, or else the storage version.
func preferredVersion(crd *apiextensionsv1.CustomResourceDefinition) schema.GroupVersionKind {
	kind := schema.GroupVersionKind{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind}
	if _, version, ok := contract.ServedVersion(crd.Labels); ok && slices.ContainsFunc(crd.Spec.Versions, func(v apiextensionsv1.CustomResourceDefinitionVersion) bool {
		return v.Name == version && v.Served
	}) {
		kind.Version = version
		return kind
	}
	for _, version := range crd.Spec.Versions {
		if version.Served && (kind.Version == "" || version.Storage) {
			kind.Version = version.Name
		}
	}
	return kind
}

// copyForClasses leaves out the providers' objects of Machines, which are two fifths of a fleet and which no class describes. Pools have
// bootstrap configurations of their own.
func (s *Simulator) copyForClasses(ctx context.Context, source Source) error {
	if err := s.useExtensions(ctx, source); err != nil {
		return err
	}
	var described, configs []*apiextensionsv1.CustomResourceDefinition
	for _, crd := range s.options.CRDs {
		switch kind := crd.Spec.Names.Kind; {
		case crd.Spec.Group == "bootstrap."+clusterGroup && strings.HasSuffix(kind, "Config"):
			configs = append(configs, crd)
		case crd.Spec.Group != "infrastructure."+clusterGroup || !strings.HasSuffix(kind, "Machine"):
			described = append(described, crd)
		}
	}
	err := s.copyManagementObjects(ctx, source, described)
	if err != nil || len(s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: clusterv1.MachinePoolKind})) == 0 {
		return err
	}
	return s.copyManagementObjects(ctx, source, configs)
}

func (s *Simulator) copyKind(ctx context.Context, source Source, kind schema.GroupVersionKind) error {
	for _, namespace := range source.Namespaces {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		err := source.Reader.List(ctx, list, client.InNamespace(namespace))
		if meta.IsNoMatchError(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("list objects of kind %s in namespace %s: %w", kind.Kind, namespace, err)
		}
		for i := range list.Items {
			list.Items[i].SetGroupVersionKind(kind)
			s.Store.Load(&list.Items[i])
		}
	}
	return nil
}

// copySecrets copies the metadata of Secrets, and sets placeholders for their values.
func (s *Simulator) copySecrets(ctx context.Context, source Source, copied *CopyResult) error {
	for _, namespace := range source.Namespaces {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("SecretList"))
		err := source.Reader.List(ctx, list, client.InNamespace(namespace))
		// Users may have only the right to view a namespace of shared classes.
		if apierrors.IsForbidden(err) && !slices.ContainsFunc(s.clusterObjects(), func(c *clusterv1.Cluster) bool { return c.Namespace == namespace }) {
			copied.addNote("You may not read the Secrets in namespace %s, so this plan ignores earlier revisions of its classes.", namespace)
			continue
		}
		if err != nil {
			return fmt.Errorf("list the metadata of Secrets in namespace %s: %w", namespace, err)
		}
		stands, err := s.placeholderSecrets(namespace)
		if err != nil {
			return err
		}
		for i := range list.Items {
			item := &list.Items[i]
			if s.copyRevision(ctx, source, item) {
				continue
			}
			metadata, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&item.ObjectMeta)
			if err != nil {
				return fmt.Errorf("read the metadata of Secret %s: %w", item.Name, err)
			}
			data, summary := stands[item.Name]
			if !summary {
				data = map[string][]byte{"value": []byte("placeholder for a value that was not read")}
			}
			object := &unstructured.Unstructured{Object: map[string]any{"metadata": metadata, "data": toJSONValue(data)}}
			object.SetGroupVersionKind(secretKind)
			if summary {
				object.Object["type"] = string(credentials.SecretType)
			}
			s.Store.Load(object)
		}
	}
	return nil
}

// copyRevision copies a Secret if it is a readable revision of a ClusterClass. Clusters that wait for a change follow one.
func (s *Simulator) copyRevision(ctx context.Context, source Source, secret client.Object) bool {
	if len(engine.OwnerKeys(secret, schema.GroupKind{Group: clusterGroup, Kind: clusterv1.ClusterClassKind})) == 0 {
		return false
	}
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(secretKind)
	if source.Reader.Get(ctx, client.ObjectKeyFromObject(secret), object) != nil {
		return false
	}
	s.Store.Load(object)
	return true
}
