// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// observeCredentials reads the Secrets with the certificates and the kubeconfig, and generates missing
// ones. It generates no key that the plan could not use, because keys are expensive.
func observeCredentials(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	ca, err := observeCertificates(ctx, reader, s)
	if err != nil {
		return err
	}
	if err := generateMissingPairs(s); err != nil {
		return err
	}
	present, err := observeKubeconfig(ctx, reader, s, ca)
	if err != nil {
		return err
	}
	if !needsKubeconfig(*s) || createsMachinesNext(*s) {
		return nil
	}
	algorithm := credentials.Algorithm(s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.EncryptionAlgorithm)
	kubeconfig, err := credentials.NewKubeconfig(s.Cluster.Name, serverURL(*s), ca, algorithm, s.Now, rand.Reader)
	if err != nil {
		return err
	}
	s.FreshKubeconfig, err = credentials.KeepProxy(kubeconfig, present)
	return err
}

// observeExpiries reads the Secrets for warnings about their expiry only, while a pause or an invalid
// spec prevents their renewal.
func observeExpiries(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	goneOrDeleting := s.Cluster == nil || s.Cluster.DeletionTimestamp != nil || s.ControlPlane.DeletionTimestamp != nil
	if goneOrDeleting || !recordedInitialized(*s) {
		return nil
	}
	ca, err := observeCertificates(ctx, reader, s)
	if err != nil {
		return err
	}
	_, err = observeKubeconfig(ctx, reader, s, ca)
	return err
}

// observeCertificates reads the key pairs and returns that of the cluster's authority.
func observeCertificates(ctx context.Context, reader engine.Reader, s *Snapshot) (ca credentials.Pair, err error) {
	s.Certificates = map[credentials.Purpose]Certificate{}
	for _, purpose := range requiredPurposes(s.ControlPlane) {
		certificate, pair, err := observeCertificate(ctx, reader, *s, purpose)
		if err != nil {
			return credentials.Pair{}, err
		}
		s.Certificates[purpose] = certificate
		if purpose == credentials.ClusterCA {
			ca = pair
		}
	}
	return ca, nil
}

func getSecret(ctx context.Context, reader engine.Reader, namespace, name string, options ...client.GetOption) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := reader.APIReader().Get(ctx, engine.Key{Namespace: namespace, Name: name}, secret, options...)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read Secret %s/%s: %w", namespace, name, err)
	}
	return secret, nil
}

func observeCertificate(ctx context.Context, reader engine.Reader, s Snapshot, purpose credentials.Purpose) (Certificate, credentials.Pair, error) {
	secret, err := getSecret(ctx, reader, s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, purpose))
	switch {
	case err != nil:
		return Certificate{}, credentials.Pair{}, err
	case secret == nil:
		return Certificate{Missing: true}, credentials.Pair{}, nil
	}
	if earlier := staleOwner(s, secret); earlier != "" {
		return Certificate{StaleOwner: earlier}, credentials.Pair{}, nil
	}
	expires := credentials.Expiry(secret, purpose)
	pair, err := credentials.PairFromSecret(secret, purpose, s.Now)
	if err != nil {
		return Certificate{Problem: err.Error(), Expires: expires}, credentials.Pair{}, nil
	}
	certificate := Certificate{KeyMissing: !pair.HasKey(), Expires: expires}
	if isForeignKey(ctx, reader, s, purpose, secret) {
		certificate.Problem = foreignKeyProblem(s, purpose)
	} else if needsOwner(s, secret) || isPutBack(s, purpose, secret, pair) {
		certificate.OrphanedUID = secret.UID
	}
	if purpose == credentials.ServiceAccount {
		observeDefaults(s, secret, &certificate)
	}
	return certificate, pair, nil
}

func observeDefaults(s Snapshot, secret *corev1.Secret, certificate *Certificate) {
	entry := secret.Data[hardening.Entry]
	if err := hardening.CheckEntry(s.Cluster.Name, entry); err != nil {
		certificate.Problem = err.Error()
	}
	// Another controller would remove the key again.
	writable := !ptr.Deref(secret.Immutable, false) && (metav1.GetControllerOf(secret) == nil || metav1.IsControlledBy(secret, s.ControlPlane))
	certificate.Defaults = hardening.ModeOf(entry)
	if certificate.Defaults == hardening.Off && writable && takesDefaults(s) {
		certificate.IncompleteVersion = secret.ResourceVersion
	}
}

// needsOwner reports whether a generated Secret has lost its owner, or is from the time before the Cluster had a control plane object.
// A user's Secret keeps its owners, and without one it outlives the control plane.
func needsOwner(s Snapshot, secret *corev1.Secret) bool {
	free := len(secret.OwnerReferences) == 0 || metav1.GetControllerOf(secret) == nil && machines.Owns(s.Cluster, secret)
	return free && (createdBy(secret, name) || createdBy(secret, "kubeadmconfig") || createdBy(secret, "cluster"))
}

func createdBy(secret *corev1.Secret, controller string) bool {
	return slices.ContainsFunc(secret.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == plan.FieldManager(controller) && entry.Operation == metav1.ManagedFieldsOperationUpdate
	})
}

// staleOwner returns the earlier control plane or Cluster that a Secret belongs to; empty for a
// current Secret and for one of the user.
func staleOwner(s Snapshot, secret *corev1.Secret) string {
	owner := credentials.StaleOwner(secret, s.ControlPlane.UID, s.Cluster.UID)
	if owner == nil {
		return ""
	}
	return fmt.Sprintf("%s %s with UID %s", owner.Kind, owner.Name, owner.UID)
}

// generateMissingPairs generates key pairs, unless another certificate is unusable: the plan could not
// use them then.
func generateMissingPairs(s *Snapshot) error {
	if !createsCertificates(*s) || unusableCertificate(*s) != nil {
		return nil
	}
	missing := slices.DeleteFunc(requiredPurposes(s.ControlPlane), func(purpose credentials.Purpose) bool { return !s.Certificates[purpose].Missing })
	var err error
	s.FreshPairs, err = credentials.NewPairs(s.ControlPlane, s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration, missing, s.Now, rand.Reader)
	if secret := s.Certificates[credentials.ServiceAccount]; err == nil && takesDefaults(*s) && (secret.Missing || secret.IncompleteVersion != "") {
		s.FreshDefaults, err = hardening.NewEntry(s.ControlPlane.Spec.KubeadmConfigSpec, rand.Reader)
	}
	return err
}

// observeKubeconfig returns the content of the present Secret, unless it belongs to an earlier cluster.
func observeKubeconfig(ctx context.Context, reader engine.Reader, s *Snapshot, ca credentials.Pair) (present []byte, err error) {
	var options []client.GetOption
	if !recordedInitialized(*s) {
		options = append(options, engine.Watched())
	}
	secret, err := getSecret(ctx, reader, s.Cluster.Namespace, credentials.KubeconfigSecretName(s.Cluster.Name), options...)
	switch {
	case err != nil:
		return nil, err
	case secret == nil:
		s.Kubeconfig.Missing = true
		return nil, nil
	}
	s.Kubeconfig.StaleOwner = staleOwner(*s, secret)
	if s.Kubeconfig.StaleOwner != "" {
		return nil, nil
	}
	orphaned := needsOwner(*s, secret)
	s.Kubeconfig.UID, s.Kubeconfig.Managed = secret.UID, orphaned || metav1.IsControlledBy(secret, s.ControlPlane)
	present = secret.Data[credentials.KubeconfigKey]
	parsed, err := credentials.ParseKubeconfig(present)
	if parsed.ClientCertificate != nil {
		s.Kubeconfig.Expires = parsed.ClientCertificate.NotAfter
	}
	switch {
	case err != nil && s.Kubeconfig.Managed:
		s.Kubeconfig.RenewalReason = err.Error()
		return present, nil
	case err != nil:
		s.Kubeconfig.Problem = fmt.Sprintf("Secret %s/%s, key %s: %s", secret.Namespace, secret.Name, credentials.KubeconfigKey, err)
		return present, nil
	case !s.Kubeconfig.Managed || !s.Cluster.Spec.ControlPlaneEndpoint.IsValid() || len(ca.Cert) == 0:
		return present, nil
	case isForeignAuthority(*s, parsed, ca):
		certificate := s.Certificates[credentials.ClusterCA]
		certificate.Problem = foreignKeyProblem(*s, credentials.ClusterCA)
		s.Certificates[credentials.ClusterCA] = certificate
		return present, nil
	}
	_, s.Kubeconfig.RenewalReason, err = credentials.NeedsRenewal(parsed, serverURL(*s), ca, s.Now)
	if orphaned && s.Kubeconfig.RenewalReason == "" && ca.HasKey() {
		// Without an owner the Secret would outlive the cluster, and the next cluster with its name
		// would get the old address.
		s.Kubeconfig.RenewalReason = unownedSecret
	}
	return present, err
}
