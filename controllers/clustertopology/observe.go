// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/contract"
	"github.com/slipway-project/slipway/engine"
	"github.com/slipway-project/slipway/indexes"
	"github.com/slipway-project/slipway/plan"
	"github.com/slipway-project/slipway/topology"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now     time.Time
	Cluster *clusterv1.Cluster
	// Class is nil if it does not exist. It and its templates can be an earlier revision, which the Cluster still follows.
	Class *clusterv1.ClusterClass
	// Revision is the name of that revision; empty if it is not needed.
	Revision string
	// RevisionIsStored is true if the revision was read from its Secret.
	RevisionIsStored bool
	// Templates are the templates of the class that the Cluster uses.
	Templates []Template
	// Infrastructure and ControlPlane are the objects that the Cluster refers to; nil if they do not exist.
	Infrastructure, ControlPlane *contract.Object
	// ControlPlaneMachines is the template of the control plane's machines; nil if it does not exist.
	ControlPlaneMachines *contract.Object
	// Workers are the MachineDeployments and MachinePools of the topology.
	Workers []Workers
	// OtherWorkers belong to the Cluster, but not to its topology.
	OtherWorkers []Workers
	// HealthChecks are the MachineHealthChecks of the topology.
	HealthChecks []*clusterv1.MachineHealthCheck
	// Replaced are the templates of machines, and bootstrap configurations of pools, that this controller created and no longer uses.
	Replaced []*contract.Object
	// UsedTemplates are the names of templates to which MachineSets and OtherWorkers refer.
	UsedTemplates []string
	// Err explains why a provider's kind cannot be read; empty if all can.
	Err         string
	LastFailure *plan.Failure
	// Cancel is closed when the engine will discard the plan.
	Cancel <-chan struct{} `json:"-"`
}

// Template is a template of the class. Object is nil if it does not exist.
type Template struct {
	Ref    clusterv1.ClusterClassTemplateReference
	Object *contract.Object
}

// Workers are a MachineDeployment or a MachinePool, and the objects to which it refers.
type Workers = topology.ExistingWorkers

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	snapshot := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure(), Cancel: ctx.Done()}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.Cluster = cluster
	if !cluster.Spec.Topology.IsDefined() || cluster.DeletionTimestamp != nil {
		return snapshot, nil
	}
	class := &clusterv1.ClusterClass{}
	if err := reader.Get(ctx, topology.ClassOf(cluster), class); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.Class = class
	o := &observer{ctx: ctx, reader: reader, snapshot: &snapshot}
	return snapshot, o.observeAll()
}

// observer reads the objects of one Cluster.
type observer struct {
	ctx      context.Context
	reader   engine.Reader
	snapshot *Snapshot
}

// list reads objects of the Cluster, and possibly others. Plan does not change its input, so they are not copied from the cache.
func (o *observer) list(list client.ObjectList, options ...client.ListOption) error {
	cluster := o.snapshot.Cluster
	return o.reader.List(o.ctx, list, append(options, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)...)
}

func (o *observer) observeAll() error {
	for _, observe := range []func() error{
		o.observeTemplates, o.observeRevision, o.observeControlPlane, o.observeWorkers, o.observePoolKinds, o.observeHealthChecks, o.observeReplaced, o.observeUsedTemplates,
	} {
		if err := observe(); err != nil {
			return err
		}
	}
	return nil
}

// read returns nil for an object that does not exist, and records why a kind cannot be read.
func (o *observer) read(role string, ref contract.Ref, namespace string) (*contract.Object, error) {
	if ref.Name == "" || ref.Kind == "" {
		return nil, nil
	}
	object, err := o.reader.Contract(o.ctx, role, ref, namespace)
	switch {
	case err == nil:
		return object, nil
	case errors.Is(err, engine.ErrNoProvider), errors.Is(err, engine.ErrNotListed):
		o.snapshot.Err = err.Error()
		return nil, nil
	case apierrors.IsNotFound(err):
		return nil, nil
	default:
		return nil, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
	}
}

func (o *observer) observeTemplates() error {
	for _, used := range topology.TemplatesOf(o.snapshot.Class) {
		if slices.ContainsFunc(o.snapshot.Templates, func(t Template) bool { return t.Ref == used.Ref }) {
			continue
		}
		object, err := o.read(used.Role, topology.ContractRef(used.Ref), o.snapshot.Class.Namespace)
		if err != nil {
			return err
		}
		o.snapshot.Templates = append(o.snapshot.Templates, Template{Ref: used.Ref, Object: object})
	}
	return nil
}

// observeRevision replaces the class and its templates by the revision that the Cluster should have, if its class limits how
// many Clusters change at the same time.
func (o *observer) observeRevision() error {
	s := o.snapshot
	assigned, done := s.Cluster.Annotations[topology.RevisionAnnotation], s.Cluster.Annotations[topology.DoneRevisionAnnotation]
	_, limited, _ := topology.WavesOf(s.Class, 1) // the class reports an invalid limit, and no Cluster changes until it is corrected
	if !topology.IsRevisionName(s.Class, assigned) || !limited && assigned == done {
		return nil
	}
	current := topology.Revision{Class: s.Class}
	for _, template := range s.Templates {
		if template.Object != nil {
			current.Templates = append(current.Templates, template.Object)
		}
	}
	var err error
	if s.Revision, err = current.Name(); err != nil || !limited || s.Revision == assigned {
		return err
	}
	secret := &corev1.Secret{}
	if err := o.reader.APIReader().Get(o.ctx, engine.Key{Namespace: s.Class.Namespace, Name: assigned}, secret); apierrors.IsNotFound(err) {
		if !slices.Contains(topology.RecordedRevisions(s.Class), assigned) {
			return nil // of a class with the same name in another namespace
		}
		s.Err = fmt.Sprintf("revision %s of ClusterClass %s is lost: delete the annotation %s of the Cluster to use the current one", assigned, s.Class.Name, topology.RevisionAnnotation)
		return nil
	} else if err != nil {
		return fmt.Errorf("read Secret %s: %w", assigned, err)
	}
	stored, err := topology.DecodeRevision(secret.Data[topology.RevisionKey])
	if err != nil {
		s.Err = fmt.Sprintf("Secret %s/%s: %v", secret.Namespace, secret.Name, err)
		return nil
	}
	s.Class, s.Templates, s.Revision, s.RevisionIsStored, s.Err = stored.Class, nil, assigned, true, ""
	for _, template := range stored.Templates {
		for _, used := range topology.TemplatesOf(stored.Class) {
			if ref := topology.ContractRef(used.Ref); ref.Name == template.GetName() && ref.GroupKind() == template.GroupVersionKind().GroupKind() {
				s.Templates = append(s.Templates, Template{Ref: used.Ref, Object: template})
			}
		}
	}
	return nil
}

func (o *observer) observeControlPlane() (err error) {
	cluster := o.snapshot.Cluster
	if o.snapshot.Infrastructure, err = o.read(roleInfrastructure, contract.RefFrom(cluster.Spec.InfrastructureRef), cluster.Namespace); err != nil {
		return err
	}
	if o.snapshot.ControlPlane, err = o.read(roleControlPlane, contract.RefFrom(cluster.Spec.ControlPlaneRef), cluster.Namespace); err != nil || o.snapshot.ControlPlane == nil {
		return err
	}
	o.snapshot.ControlPlaneMachines, err = o.read(roleMachineTemplate, machineTemplateRef(o.snapshot.ControlPlane), cluster.Namespace)
	return err
}

// machineTemplateRef returns the reference of a control plane to the template of its machines, in both contract versions.
func machineTemplateRef(controlPlane *contract.Object) contract.Ref {
	path := []string{"spec", "machineTemplate", "spec", "infrastructureRef"}
	if controlPlane.Contract == contract.V1Beta1 {
		path = []string{"spec", "machineTemplate", "infrastructureRef"}
	}
	fields, _, _ := unstructured.NestedMap(controlPlane.Object, path...)
	text := func(name string) string {
		value, _ := fields[name].(string)
		return value
	}
	group := text("apiGroup")
	if version := text("apiVersion"); version != "" {
		group, _, _ = strings.Cut(version, "/")
	}
	return contract.Ref{APIGroup: group, Kind: text("kind"), Name: text("name")}
}

func isOwned(object client.Object, cluster *clusterv1.Cluster) bool {
	_, owned := object.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
	return owned && object.GetLabels()[clusterv1.ClusterNameLabel] == cluster.Name
}

func (o *observer) observeHealthChecks() error {
	cluster := o.snapshot.Cluster
	checks := &clusterv1.MachineHealthCheckList{}
	if err := o.list(checks); err != nil {
		return fmt.Errorf("list MachineHealthChecks: %w", err)
	}
	for i := range checks.Items {
		if isOwned(&checks.Items[i], cluster) {
			o.snapshot.HealthChecks = append(o.snapshot.HealthChecks, &checks.Items[i])
		}
	}
	slices.SortFunc(o.snapshot.HealthChecks, func(a, b *clusterv1.MachineHealthCheck) int { return strings.Compare(a.Name, b.Name) })
	return nil
}
