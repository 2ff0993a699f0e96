// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func hasExternalEtcd(controlPlane *controlplanev1.KubeadmControlPlane) bool {
	return credentials.HasExternalEtcd(controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration)
}

func requiredPurposes(controlPlane *controlplanev1.KubeadmControlPlane) []credentials.Purpose {
	return credentials.Required(controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration)
}

// createsCertificates reports whether missing pairs may be created. Once a Machine exists, new pairs would not match the pairs
// in its bootstrap data.
func createsCertificates(s Snapshot) bool {
	return len(s.Machines) == 0 && len(s.Orphans) == 0 && !recordedInitialized(s) && !hasJoinedMachines(s)
}

func serverURL(s Snapshot) string {
	endpoint := fixed.Endpoint(s.Cluster)
	return credentials.ServerURL(endpoint.Host, endpoint.Port)
}

// ensureCertificates creates or adopts the key pairs, or explains why one cannot be used; nil when all can.
func ensureCertificates(s Snapshot) *plan.Decision {
	if problem := unusableCertificate(s); problem != nil {
		return problem
	}
	var created, adopted []plan.Action
	for _, purpose := range requiredPurposes(s.ControlPlane) {
		certificate := s.Certificates[purpose]
		switch {
		case certificate.OrphanedUID != "":
			adopted = append(adopted, adoptPair(s, purpose))
		case certificate.IncompleteVersion != "":
			created = append(created, addDefaults(s))
		case !certificate.Missing:
		case len(s.FreshPairs[purpose].Cert) == 0:
			return blockOnCertificate(s, purpose, "CertificateMissing",
				certificateSecretName(s, purpose)+" does not exist any more, and the existing Machines depend on it; "+
					credentials.HowToRestore(s.Cluster, purpose))
		default:
			created = append(created, createPair(s, purpose))
		}
	}
	switch {
	case len(created) > 0:
		return new(plan.Act("CreatingCertificates", "", created...))
	case len(adopted) > 0:
		return new(plan.Act("AdoptingCertificates", "", adopted...))
	default:
		return nil
	}
}

func blockOnCertificate(s Snapshot, purpose credentials.Purpose, reason, message string) *plan.Decision {
	return new(plan.Block(reason, message).For(secretKind.Kind, credentials.SecretName(s.Cluster.Name, purpose)).RecheckAt(s.Now.Add(recheckHealthy)))
}

// certificateSecretName names the Secret of a pair in messages.
func certificateSecretName(s Snapshot, purpose credentials.Purpose) string {
	return fmt.Sprintf("Secret %s/%s", s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, purpose))
}

// unusableCertificate explains why a key pair cannot be used and cannot be created here either; nil when there is none such.
func unusableCertificate(s Snapshot) *plan.Decision {
	for _, purpose := range requiredPurposes(s.ControlPlane) {
		certificate, secret := s.Certificates[purpose], certificateSecretName(s, purpose)
		switch {
		case certificate.Problem != "":
			return blockOnCertificate(s, purpose, "InvalidCertificate", certificate.Problem)
		case certificate.StaleOwner != "":
			return new(waitForStaleSecret(s, "WaitingForOldCertificates", secret, certificate.StaleOwner))
		case certificate.Missing && credentials.SuppliedByUser(s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration, purpose):
			return blockOnCertificate(s, purpose, "CertificateMissing", fmt.Sprintf("%s does not exist; create it with %s and %s of the external etcd",
				secret, credentials.CertKey, credentials.KeyKey))
		}
	}
	return nil
}

// waitForStaleSecret waits until a Secret of an earlier cluster with the same name is gone.
func waitForStaleSecret(s Snapshot, reason, secret, owner string) plan.Decision {
	return plan.Wait(reason, fmt.Sprintf("%s belongs to an earlier cluster with this name (%s) and is deleted with that owner; delete the owner if it still exists", secret, owner)).
		RecheckAt(s.Now.Add(startingInterval(s, recheckStarting, recheckHealthy)))
}

func createPair(s Snapshot, purpose credentials.Purpose) plan.Action {
	secret := credentials.PairSecret(s.Cluster.Namespace, s.Cluster.Name, purpose, s.FreshPairs[purpose])
	if purpose == credentials.ServiceAccount && s.FreshDefaults != nil {
		secret.Data[hardening.Entry] = s.FreshDefaults
	}
	return plan.Create{Object: plan.Intent(secretKind, withOwner(s, secret)), Reason: "the control plane needs it, and the user supplied none"}
}

const unownedSecret = "it was generated for this cluster, and no control plane owns it"

// adoptPair sets the owner of a generated Secret, so that it is deleted with the control plane.
func adoptPair(s Snapshot, purpose credentials.Purpose) plan.Action {
	intent := plan.IntentFor(secretKind, &metav1.ObjectMeta{
		Namespace: s.Cluster.Namespace, Name: credentials.SecretName(s.Cluster.Name, purpose), UID: s.Certificates[purpose].OrphanedUID,
	})
	intent.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(kind, s.ControlPlane, true)})
	return plan.Apply{Object: intent, Reason: unownedSecret}
}

func withOwner(s Snapshot, secret *corev1.Secret) *corev1.Secret {
	secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, s.ControlPlane, true)}
	return secret
}

// needsKubeconfig reports whether the kubeconfig has to be created or renewed and its authority can sign it.
func needsKubeconfig(s Snapshot) bool {
	ca, known := s.Certificates[credentials.ClusterCA]
	canSign := known && !ca.Missing && ca.StaleOwner == "" && ca.Problem == "" && !ca.KeyMissing
	if !canSign || !s.Cluster.Spec.ControlPlaneEndpoint.IsValid() {
		return false
	}
	return s.Kubeconfig.Missing || (s.Kubeconfig.Managed && s.Kubeconfig.RenewalReason != "")
}

func blockOnKubeconfig(s Snapshot, reason, message string) *plan.Decision {
	return new(plan.Block(reason, message).For(secretKind.Kind, credentials.KubeconfigSecretName(s.Cluster.Name)).RecheckAt(s.Now.Add(recheckHealthy)))
}

// ensureKubeconfig creates or renews the admin kubeconfig, or explains why it cannot be used; nil when it can.
func ensureKubeconfig(s Snapshot) *plan.Decision {
	secret, ca := fmt.Sprintf("Secret %s/%s", s.Cluster.Namespace, credentials.KubeconfigSecretName(s.Cluster.Name)), certificateSecretName(s, credentials.ClusterCA)
	renewal := strings.TrimSuffix(s.Kubeconfig.RenewalReason, ".")
	keyMissing := s.Certificates[credentials.ClusterCA].KeyMissing
	switch {
	case s.Kubeconfig.Problem != "":
		return blockOnKubeconfig(s, "InvalidKubeconfig", s.Kubeconfig.Problem)
	case s.Kubeconfig.StaleOwner != "":
		return new(waitForStaleSecret(s, "WaitingForOldKubeconfig", secret, s.Kubeconfig.StaleOwner))
	case s.Kubeconfig.Missing && keyMissing:
		return blockOnKubeconfig(s, "KubeconfigMissing", fmt.Sprintf("%s does not exist and cannot be created, because %s has no %s to sign with; create it with an admin kubeconfig under the key %s",
			secret, ca, credentials.KeyKey, credentials.KubeconfigKey))
	case s.Kubeconfig.Managed && renewal != "" && keyMissing:
		return blockOnKubeconfig(s, "KubeconfigNotRenewable", fmt.Sprintf("%s has to be renewed (%s) and cannot be, because %s has no %s to sign with any more; restore that key, or delete the kubeconfig and create it with an admin kubeconfig under the key %s",
			secret, renewal, ca, credentials.KeyKey, credentials.KubeconfigKey))
	case !needsKubeconfig(s) || len(s.FreshKubeconfig) == 0:
		return nil
	}
	intent := plan.Intent(secretKind, withOwner(s, credentials.KubeconfigSecret(s.Cluster.Namespace, s.Cluster.Name, s.FreshKubeconfig)))
	if s.Kubeconfig.Missing {
		return new(plan.Act("CreatingKubeconfig", "", plan.Create{Object: intent, Reason: "clients need it to connect to the cluster"}))
	}
	intent.SetUID(s.Kubeconfig.UID)
	return new(plan.Act("RenewingKubeconfig", "", plan.Apply{Object: intent, Reason: renewal}))
}
