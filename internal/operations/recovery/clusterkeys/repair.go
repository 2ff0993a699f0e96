// SPDX-License-Identifier: Apache-2.0

package clusterkeys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
)

// Repair is the plan of slipway repair keys.
type Repair struct {
	Changes []Change
	// RestartsRotation is true during a rotation. Its new private keys reach the machines only in the third step, so it makes others.
	RestartsRotation bool

	Inspector
	*running
	overwrite bool
}

// Change is a Secret with the files of a machine.
type Change struct {
	Machine string
	Secret  *corev1.Secret
	Action  Action
}

// Action is the kind of a Change.
type Action string

// Only Overwrite loses data.
const (
	Create    Action = "create"
	Complete  Action = "complete"
	Overwrite Action = "overwrite"
)

// Harmless reports whether the repair only adds lost data.
func (r *Repair) Harmless() bool {
	return !r.RestartsRotation && !slices.ContainsFunc(r.Changes, func(change Change) bool { return change.Action == Overwrite })
}

// PlanRepair compares the Secrets of a cluster with its machines. It reads a private key only for a Secret that needs it.
func (i Inspector) PlanRepair(ctx context.Context, cluster *clusterv1.Cluster, overwrite bool) (*Repair, error) {
	if ref := cluster.Spec.ControlPlaneRef; ref.IsDefined() && ref.Kind != controlplanev1.KubeadmControlPlaneKind {
		return nil, fmt.Errorf("its control plane is a %s, and Slipway knows only the files of kubeadm; %s", ref.Kind, fromBackup(cluster))
	}
	if cluster.DeletionTimestamp != nil {
		return nil, errors.New("it is being deleted")
	}
	found, err := i.inspect(ctx, cluster)
	if err != nil {
		return nil, err
	}
	if len(found.holders) == 0 {
		return nil, fmt.Errorf("no control-plane machine answers (%s); run this command where it reaches them, or %s",
			cmp.Or(strings.Join(found.failures, "; "), "there is none"), fromBackup(cluster))
	}
	r := &Repair{Inspector: i, running: found, overwrite: overwrite}
	for _, purpose := range credentials.Required(r.spec.ClusterConfiguration) {
		if err := r.add(ctx, purpose); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func fromBackup(cluster *clusterv1.Cluster) string {
	return fmt.Sprintf("take the keys from a management backup with slipway restore FILE --key KEY-FILE --cluster %s%s",
		cluster.Name, operations.NamespaceFlag(cluster.Namespace))
}

func (r *Repair) add(ctx context.Context, purpose credentials.Purpose) error {
	name := credentials.SecretName(r.cluster.Name, purpose)
	present, err := r.secret(ctx, r.cluster.Namespace, name)
	if err != nil {
		return fmt.Errorf("read Secret %s: %w", name, err)
	}
	change, fault := Change{Secret: present, Action: Complete}, ""
	if present == nil {
		change.Action, change.Secret = Create, r.newSecret(purpose)
	} else {
		fault = r.faultOf(present, purpose)
	}
	// A CA whose key is kept elsewhere has none on purpose, so only --overwrite looks for it.
	if needed := present == nil || fault != ""; needed || r.overwrite && len(present.Data[credentials.KeyKey]) == 0 {
		machine, pair, err := r.fetchPair(ctx, purpose)
		// Another Secret may be the reason for --overwrite.
		if err != nil && (needed || metav1.GetControllerOfNoCopy(present) != nil) {
			return fmt.Errorf("%w; %s", err, lifecycle.FromBackup("Secret", r.cluster.Namespace, name))
		}
		if needed || err == nil && pair.HasKey() {
			change.Machine, change.Secret = machine, withPair(change.Secret, purpose, pair)
			progress, _ := authorities.ProgressOf(r.cluster) // the remedy for an unreadable record starts the rotation again too
			r.RestartsRotation = r.RestartsRotation || progress.Step > 0 && !credentials.SuppliedByUser(r.spec.ClusterConfiguration, purpose)
		}
	}
	if purpose == credentials.ServiceAccount {
		damaged := hardening.CheckEntry(r.cluster.Name, change.Secret.Data[hardening.Entry]) != nil
		if err := r.addEntry(ctx, &change, damaged || fault != ""); err != nil {
			return err
		}
		if damaged {
			fault = cmp.Or(fault, "Secret "+name+" has a damaged "+hardening.Entry)
		}
	}
	if fault != "" {
		change.Action = Overwrite
	}
	switch {
	case change.Machine == "":
		return nil
	case fault != "" && !r.overwrite:
		return fmt.Errorf("%s; to replace it with the files of Machine %s, add --overwrite", fault, change.Machine)
	case ptr.Deref(change.Secret.Immutable, false):
		return fmt.Errorf("Secret %s is immutable; save a copy, delete it, and repeat the command", name)
	}
	r.Changes = append(r.Changes, change)
	return nil
}

// faultOf is empty for a Secret that fits. Users renew the pairs of an external etcd before the machines get them.
func (r *Repair) faultOf(secret *corev1.Secret, purpose credentials.Purpose) string {
	pair, err := credentials.PairFromSecret(secret, purpose, r.Now)
	if err != nil {
		return "Secret " + secret.Name + " has no valid pair"
	}
	trusts := r.trusts(purpose)
	accepted := len(trusts) == 0 || slices.ContainsFunc(trusts, func(trust credentials.Trust) bool { return trust.Accepts(pair.Cert) })
	if accepted || credentials.SuppliedByUser(r.spec.ClusterConfiguration, purpose) {
		return ""
	}
	return "Secret " + secret.Name + " has another key than the machines"
}

// newSecret has the owner of a generated Secret, so that it is deleted with the cluster.
func (r *Repair) newSecret(purpose credentials.Purpose) *corev1.Secret {
	secret := credentials.PairSecret(r.cluster.Namespace, r.cluster.Name, purpose, credentials.Pair{})
	switch {
	case credentials.SuppliedByUser(r.spec.ClusterConfiguration, purpose):
	case !r.cluster.Spec.ControlPlaneRef.IsDefined():
		secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind), r.cluster, false)}
	case r.controlPlane != nil && r.controlPlane.DeletionTimestamp == nil:
		kind := controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind)
		secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, r.controlPlane, true)}
	}
	return secret
}

// fetchPair returns the first valid pair that all machines accept. It has no private key only if no machine has one.
func (r *Repair) fetchPair(ctx context.Context, purpose credentials.Purpose) (machine string, pair credentials.Pair, _ error) {
	certPath, keyPath := credentials.FilesOnMachines(purpose, r.spec.ClusterConfiguration)
	var failures []string
	keyMayExist := len(r.failures) > 0 && keyPath != ""
	for _, h := range r.holders {
		found := credentials.Pair{Cert: h.certs[purpose]}
		files, err := h.read(ctx, keyPath)
		if err == nil {
			found.Key = files[0]
			if _, invalid := credentials.PairFromSecret(credentials.PairSecret("", "", purpose, found), purpose, r.Now); invalid != nil {
				err = fmt.Errorf("%s or its key is missing, damaged or expired", certPath)
			} else if other := refuser(r.trusts(purpose), found.Cert); other != "" {
				err = fmt.Errorf("%s has another %s", other, certPath)
			}
		}
		switch {
		case err != nil:
			failures, keyMayExist = append(failures, fmt.Sprintf("Machine %s: %s", h.machine, err)), keyPath != ""
		case found.HasKey():
			return h.machine, found, nil
		default:
			machine, pair = h.machine, found
			failures = append(failures, fmt.Sprintf("Machine %s lacks %s", h.machine, keyPath))
		}
	}
	if machine == "" || keyMayExist {
		return "", pair, fmt.Errorf("no machine has a usable copy of Secret %s (%s)",
			credentials.SecretName(r.cluster.Name, purpose), strings.Join(append(failures, r.failures...), "; "))
	}
	return machine, pair, nil
}

// addEntry fetches the key for the cluster's Secrets, if the Secret has none or is not to be trusted.
func (r *Repair) addEntry(ctx context.Context, change *Change, suspect bool) error {
	if len(change.Secret.Data[hardening.Entry]) > 0 && !suspect {
		return nil
	}
	machine, entry, err := r.fetchEntry(ctx)
	if err != nil || machine == "" {
		return err
	}
	change.Machine, change.Secret = cmp.Or(change.Machine, machine), change.Secret.DeepCopy()
	change.Secret.Data[hardening.Entry] = entry
	return nil
}

// fetchEntry returns no machine for a cluster without the safe defaults.
func (r *running) fetchEntry(ctx context.Context) (machine string, entry []byte, failure error) {
	path := hardening.EntryFile(r.spec.ClusterConfiguration)
	for _, h := range r.holders {
		switch files, err := h.read(ctx, path); {
		case err != nil:
			failure = fmt.Errorf("read %s on Machine %s: %w", path, h.machine, err)
		case hardening.CheckEntry(r.cluster.Name, files[0]) != nil:
			failure = fmt.Errorf("%s on Machine %s is damaged", path, h.machine)
		case len(files[0]) > 0:
			return h.machine, files[0], nil
		}
	}
	return "", nil, failure
}

// Apply can be interrupted. A rotation waits while a Secret is missing, so its record is removed first.
func (r *Repair) Apply(ctx context.Context) error {
	if r.RestartsRotation {
		if err := retry.RetryOnConflict(retry.DefaultBackoff, func() error { return r.restartRotation(ctx) }); err != nil {
			return fmt.Errorf("start the rotation again: %w", err)
		}
	}
	for _, change := range r.Changes {
		var err error
		if change.Action == Create {
			err = r.Client.Create(ctx, change.Secret, operations.FieldOwner)
		} else {
			err = r.Client.Update(ctx, change.Secret, operations.FieldOwner)
		}
		if err != nil {
			return fmt.Errorf("write Secret %s: %w; repeat the command", change.Secret.Name, err)
		}
	}
	return nil
}

func (r *Repair) restartRotation(ctx context.Context) error {
	cluster := &clusterv1.Cluster{}
	if err := r.Client.Get(ctx, client.ObjectKeyFromObject(r.cluster), cluster); err != nil {
		return err
	}
	changed := cluster.DeepCopy()
	delete(changed.Annotations, clusterv1.AuthorityRotationAnnotation)
	request := cmp.Or(cluster.Annotations[clusterv1.RotateAuthoritiesAnnotation], "again")
	metav1.SetMetaDataAnnotation(&changed.ObjectMeta, clusterv1.RotateAuthoritiesAnnotation, request)
	return r.Client.Patch(ctx, changed, client.MergeFromWithOptions(cluster, client.MergeFromWithOptimisticLock{}), operations.FieldOwner)
}
