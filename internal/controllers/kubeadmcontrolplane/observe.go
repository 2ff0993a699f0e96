// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Snapshot holds everything that a plan for a KubeadmControlPlane depends on. It contains no private
// keys except newly generated ones.
type Snapshot struct {
	Now          time.Time
	ControlPlane *controlplanev1.KubeadmControlPlane
	// Cluster is the Cluster that owns the control plane. Before it has an owner, it is the only
	// Cluster that refers to it. It is nil when there is none, or more than one.
	Cluster *clusterv1.Cluster
	// Gate is the verdict of the maintenance windows.
	Gate windows.Gate
	// AwaitedSettings holds the keys and the first Machine back.
	AwaitedSettings string
	// AwaitsTurn does so while other new clusters start.
	AwaitsTurn bool
	// ReferringClusters are the sorted names of the Clusters whose controlPlaneRef names the control
	// plane.
	ReferringClusters []string
	// Machines are the Machines that the control plane controls.
	Machines []*clusterv1.Machine
	// Orphans are the control-plane Machines of the Cluster without a controller.
	Orphans []*clusterv1.Machine
	// Workers are the names of the other Machines of the cluster.
	Workers []string
	// WorkersJoined is true when a worker got bootstrap data or a Node, which proves that the control
	// plane was initialized.
	WorkersJoined bool
	// Objects are the objects that each Machine refers to, by name of the Machine.
	Objects  map[string]MachineObjects
	Template plan.Known[*contract.Object]
	// TemplateDeleted is true if it does not exist. Other errors of its read may pass.
	TemplateDeleted bool `json:",omitempty"`
	// RunningTemplate is that of runningMachine; nil if there is none, or it is deleted.
	RunningTemplate *plan.Known[*contract.Object]
	// Answers of an extension about updates in place, by name of the Machine.
	Answers map[string]*route.Answer
	// Certificates are the cluster's key pairs.
	Certificates map[credentials.Purpose]Certificate
	// FreshPairs are generated key pairs for missing certificates.
	FreshPairs map[credentials.Purpose]credentials.Pair
	// FreshDefaults is a generated entry with the safe defaults of a new cluster.
	FreshDefaults []byte
	Kubeconfig    Kubeconfig
	// FreshKubeconfig is a generated kubeconfig, when the Secret is missing or needs a renewal.
	FreshKubeconfig []byte
	// Workload is the state of the control plane in the workload cluster.
	Workload plan.Known[Workload]
	// Etcd is the state of stacked etcd; an external etcd is not read.
	Etcd plan.Known[etcd.View]
	// Addons are the objects that kubeadm creates in the workload cluster.
	Addons Addons
	// Connecting is true while there is no connection to the workload cluster. An event follows when
	// there is one.
	Connecting bool
	// LastContact is the time of the last answer of the workload cluster, or of the first attempt to
	// connect. Earlier observations count for a grace period after it.
	LastContact time.Time
	LastFailure *plan.Failure
}

// MachineObjects are the objects that a Machine refers to.
type MachineObjects struct {
	// Config is nil when it is missing.
	Config *bootstrapv1.KubeadmConfig
	// Infrastructure is nil when it is missing.
	Infrastructure *Infrastructure
}

// Infrastructure is the part of an infrastructure machine that plans use.
type Infrastructure struct {
	// ClonedFromName and ClonedFromGroupKind identify its template; empty when unknown.
	ClonedFromName, ClonedFromGroupKind string
	// Metadata is the metadata of the object, with the managed fields of this controller.
	Metadata *metav1.PartialObjectMetadata
	// Object is set when the control plane may update Machines in place.
	Object *contract.Object
	// Deleting is true when the provider is removing the host.
	Deleting bool
	// ReadError explains why the object could not be read. It may exist.
	ReadError string
	// BootstrapBegun is true when the host may have run its bootstrap data. It is read only until the initialization.
	BootstrapBegun bool
	// BootstrapEnded is true when the provider reports that the bootstrap of the host has ended.
	// BootstrapFailure is then its error; empty when it succeeded. Some providers do not report this.
	BootstrapEnded   bool
	BootstrapFailure string
}

// Certificate is the state of a Secret with a key pair.
type Certificate struct {
	Missing bool
	// StaleOwner is the owner of a Secret that an earlier cluster with the same name left behind. The
	// garbage collector deletes that Secret. Empty for all others.
	StaleOwner string
	// KeyMissing is true for an authority whose private key is kept elsewhere.
	KeyMissing bool
	// OrphanedUID is the UID of a generated Secret that no control plane owns;
	// empty for all others.
	OrphanedUID types.UID
	// Problem explains why the pair cannot be used; empty when it can.
	Problem string
	// Expires is when the certificate expires; zero when that is unknown, and for keys without one.
	Expires time.Time
	// Defaults are the safe defaults in the Secret.
	Defaults hardening.Mode
	// IncompleteVersion is the resourceVersion of a Secret to which they have to be added; empty for all others.
	IncompleteVersion string
}

// Kubeconfig is the state of the Secret with the admin kubeconfig.
type Kubeconfig struct {
	Missing bool
	// StaleOwner is as for a Certificate.
	StaleOwner string
	// Managed is true for a generated Secret, and false for one of the user.
	Managed bool
	UID     types.UID
	// Problem explains why the kubeconfig cannot be used; empty when it can.
	Problem string
	// RenewalReason explains why the kubeconfig has to be created again; empty when it does not.
	RenewalReason string
	// Expires is when its client certificate expires; zero when it has none.
	Expires time.Time
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	if err := reader.Get(ctx, key, controlPlane); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.ControlPlane = controlPlane
	if err := observeCluster(ctx, reader, &s); err != nil {
		return s, err
	}
	if err := observeMachines(ctx, reader, &s); err != nil {
		return s, err
	}
	if !managesMachines(s) {
		return s, observeExpiries(ctx, reader, &s)
	}
	var err error
	if s.Gate, err = gates.ForRollout(ctx, reader, s.Cluster, controlPlane); err != nil {
		return s, err
	}
	if createsCertificates(s) {
		all, err := gates.Settings(ctx, reader, key.Namespace)
		s.AwaitedSettings = settings.Awaited(all, s.Cluster, controlPlane)
		if err != nil || s.AwaitedSettings != "" {
			return s, err
		}
		s.AwaitsTurn = engine.AwaitsTurn(reader, s.Cluster)
		if s.AwaitsTurn {
			return s, nil
		}
	}
	if err := observeObjects(ctx, reader, &s); err != nil {
		return s, err
	}
	ref := controlPlane.Spec.MachineTemplate.Spec.InfrastructureRef
	s.Template, s.TemplateDeleted = observeTemplate(ctx, reader, ref, key.Namespace)
	if model := runningMachine(s); model != nil {
		template, err := reader.Contract(ctx, "InfraMachineTemplate", contract.RefFrom(s.Objects[model.Name].Infrastructure.template()), key.Namespace)
		if !apierrors.IsNotFound(err) {
			s.RunningTemplate = new(plan.Observed(template, err, s.Now))
		}
	}
	if s.Template.OK() && len(s.Machines) == 0 {
		startInfrastructureWatch(ctx, reader, s)
	}
	if err := observeCredentials(ctx, reader, &s); err != nil {
		return s, err
	}
	observeWorkload(ctx, reader, &s)
	observeAnswers(ctx, reader, &s)
	return s, nil
}

// observeCluster finds the Cluster whose controlPlaneRef names this object. Once an owner reference
// exists, only that Cluster counts. Otherwise a second Cluster with the same reference could replace
// the first at any time, and existing Machines would get its name and keys.
func observeCluster(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	list := &clusterv1.ClusterList{}
	if err := reader.List(ctx, list, client.InNamespace(s.ControlPlane.Namespace), indexes.Referencing(s.ControlPlane.Name)); err != nil {
		return fmt.Errorf("list Clusters: %w", err)
	}
	owner := owningCluster(s.ControlPlane)
	var candidates []*clusterv1.Cluster
	for i := range list.Items {
		cluster := &list.Items[i]
		if !refersTo(cluster, s.ControlPlane.Name) {
			continue
		}
		s.ReferringClusters = append(s.ReferringClusters, cluster.Name)
		if owner == nil || owner.UID == cluster.UID {
			candidates = append(candidates, cluster)
		}
	}
	slices.Sort(s.ReferringClusters)
	if len(candidates) == 1 {
		s.Cluster = candidates[0]
	}
	return nil
}

func observeMachines(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	list := &clusterv1.MachineList{}
	cluster, indexed := clusterName(*s), ""
	if s.Cluster != nil {
		// The label alone must not select the Machines, because any user can change it.
		indexed = s.Cluster.Name
	}
	// While the Cluster is missing, this lists all Machines of the namespace. Only the relevant ones
	// are copied.
	if err := reader.List(ctx, list, client.InNamespace(s.ControlPlane.Namespace), indexes.ForCluster(indexed), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	for i := range list.Items {
		machine := &list.Items[i]
		switch {
		case metav1.IsControlledBy(machine, s.ControlPlane):
			s.Machines = append(s.Machines, machine.DeepCopy())
		case cluster != "" && isOrphan(machine, cluster):
			s.Orphans = append(s.Orphans, machine.DeepCopy())
		case machine.Spec.ClusterName == cluster && !machines.IsControlPlane(machine):
			s.Workers = append(s.Workers, machine.Name)
			// Without a configRef, a user supplied the bootstrap data, maybe before a control plane
			// existed.
			bootstrapped := machine.Spec.Bootstrap.ConfigRef.IsDefined() && hasBootstrapData(machine)
			s.WorkersJoined = s.WorkersJoined || bootstrapped || machine.Status.NodeRef.IsDefined()
		}
	}
	return nil
}

// isOrphan reports whether a control-plane Machine of a Cluster has no controller: it was created
// elsewhere, or its control plane was deleted without it. A Machine that is being deleted counts only
// if the pre-terminate hook keeps its host, because only a control plane can remove its member from
// etcd.
func isOrphan(machine *clusterv1.Machine, cluster string) bool {
	_, held := machine.Annotations[preTerminateHook]
	return machine.Spec.ClusterName == cluster && machines.IsControlPlane(machine) && (held || !machines.Deleting(machine)) && metav1.GetControllerOf(machine) == nil
}

func observeObjects(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	s.Objects = map[string]MachineObjects{}
	for _, machine := range s.Machines {
		var objects MachineObjects
		config := &bootstrapv1.KubeadmConfig{}
		err := reader.Get(ctx, engine.Key{Namespace: machine.Namespace, Name: machine.Spec.Bootstrap.ConfigRef.Name}, config)
		switch {
		case err == nil:
			objects.Config = config
		case !apierrors.IsNotFound(err):
			return fmt.Errorf("read KubeadmConfig: %w", err)
		}
		infrastructure, err := reader.Contract(ctx, "InfraMachine", contract.RefFrom(machine.Spec.InfrastructureRef), machine.Namespace)
		switch {
		case err == nil:
			objects.Infrastructure = newInfrastructureFacts(infrastructure)
			if effective.Of(s.ControlPlane).UpdateStrategy.Value != "" || repair.OnHost(machine) || volumes.Held(machine) {
				objects.Infrastructure.Object = infrastructure
			}
			objects.Infrastructure.BootstrapBegun = !recordedInitialized(*s) && bootstrapMayHaveBegun(infrastructure)
			objects.Infrastructure.BootstrapEnded, objects.Infrastructure.BootstrapFailure = bootstrapResult(infrastructure, machines.Deleting(machine))
		case errors.Is(err, engine.ErrNoProvider), errors.Is(err, engine.ErrNotListed):
			// The object may exist, so it does not count as missing.
			objects.Infrastructure = &Infrastructure{ReadError: err.Error()}
		case !apierrors.IsNotFound(err):
			return fmt.Errorf("read %s: %w", contract.RefFrom(machine.Spec.InfrastructureRef), err)
		}
		s.Objects[machine.Name] = objects
	}
	return nil
}

func newInfrastructureFacts(object *contract.Object) *Infrastructure {
	annotations := object.GetAnnotations()
	metadata := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{
		Namespace: object.GetNamespace(), Name: object.GetName(), UID: object.GetUID(), ResourceVersion: object.GetResourceVersion(),
		Labels: object.GetLabels(), Annotations: annotations, ManagedFields: ownManagedFields(object.Object),
	}}
	metadata.SetGroupVersionKind(object.GroupVersionKind())
	return &Infrastructure{
		ClonedFromName:      annotations[clusterv1.TemplateClonedFromNameAnnotation],
		ClonedFromGroupKind: annotations[clusterv1.TemplateClonedFromGroupKindAnnotation],
		Metadata:            metadata,
		Deleting:            object.GetDeletionTimestamp() != nil,
	}
}

// ownManagedFields returns the managed fields of this controller. Decoding the fields of all managers
// would be expensive.
func ownManagedFields(object map[string]any) []metav1.ManagedFieldsEntry {
	entries, _, _ := unstructured.NestedFieldNoCopy(object, "metadata", "managedFields")
	all, _ := entries.([]any)
	ours := slices.DeleteFunc(slices.Clone(all), func(entry any) bool {
		fields, _ := entry.(map[string]any)
		return fields["manager"] != plan.FieldManager(name)
	})
	return (&unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"managedFields": ours}}}).GetManagedFields()
}

// bootstrapResult reports whether the bootstrap of a host has ended, and with which error. The contract
// has no field for it, so providers use conditions: BootstrapCompleted here, and BootstrapExecSucceeded
// elsewhere. A stopped host of a deleted Machine is not started again.
func bootstrapResult(object *contract.Object, deleting bool) (ended bool, failure string) {
	for _, conditionType := range []string{"BootstrapCompleted", "BootstrapExecSucceeded"} {
		condition, _ := object.Condition(conditionType)
		switch {
		case condition == nil:
		case condition.Status == metav1.ConditionTrue:
			return true, ""
		case condition.Status == metav1.ConditionFalse && slices.Contains([]string{"Failed", "BootstrapFailed"}, condition.Reason):
			return true, cmp.Or(condition.Message, condition.Reason)
		}
	}
	if host, _ := object.Condition("ContainerProvisioned"); deleting && host != nil && host.Status == metav1.ConditionFalse {
		return true, "its host does not run"
	}
	return false, ""
}

// startInfrastructureWatch starts the watch on infrastructure machines early, because that takes a
// second and the first control plane would wait for it. The result of the read does not matter.
func startInfrastructureWatch(ctx context.Context, reader engine.Reader, s Snapshot) {
	template := s.Template.Value
	cloned := contract.ClonedKind(template.GroupVersionKind())
	_, _ = reader.Contract(ctx, "InfraMachine", contract.Ref{APIGroup: cloned.Group, Kind: cloned.Kind, Name: template.GetName()}, s.ControlPlane.Namespace)
}

func observeTemplate(ctx context.Context, reader engine.Reader, ref clusterv1.ContractVersionedObjectReference, namespace string,
) (_ plan.Known[*contract.Object], missing bool) {
	object, err := reader.Contract(ctx, "InfraMachineTemplate", contract.RefFrom(ref), namespace)
	missing = apierrors.IsNotFound(err)
	if missing {
		err = fmt.Errorf("%s %s/%s does not exist", ref.Kind, namespace, ref.Name)
	}
	return plan.Observed(object, err, reader.Now()), missing
}
