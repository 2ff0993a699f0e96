// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"encoding/base64"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func defaultsOf(s Snapshot) hardening.Mode {
	return s.Certificates[credentials.ServiceAccount].Defaults
}

// takesDefaults is false once a Machine exists: an API server without the key could not read the Secrets that others write.
func takesDefaults(s Snapshot) bool {
	return hardening.Requested(s.ControlPlane) && createsCertificates(s)
}

// addDefaults completes a Secret that the user has supplied. The test keeps a stale read from replacing a key.
func addDefaults(s Snapshot) plan.Action {
	secret := &metav1.ObjectMeta{Namespace: s.Cluster.Namespace, Name: hardening.SecretName(s.Cluster.Name)}
	return plan.Patch{Ref: plan.RefTo(secretKind, secret), Reason: "the new cluster gets safe defaults", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/resourceVersion", Value: s.Certificates[credentials.ServiceAccount].IncompleteVersion},
		{Op: "add", Path: "/data/" + hardening.Entry, Value: base64.StdEncoding.EncodeToString(s.FreshDefaults)},
	}}
}

// protectSecrets stops rollouts and joins that would make the cluster's Secrets unreadable.
func protectSecrets(s *state) *plan.Decision {
	spec, mode := s.ControlPlane.Spec.KubeadmConfigSpec, defaultsOf(s.Snapshot)
	if err := mode.Check(s.Cluster.Name, spec); err != nil {
		return blockOnAddon("InvalidSpec", "spec.kubeadmConfigSpec: "+err.Error(), s.Snapshot)
	}
	if err := lostDefaults(s); err != nil {
		return blockOnAddon("CertificateMissing", err.Error(), s.Snapshot)
	}
	return nil
}

// lostDefaults has two sources: the status can be lost, and kubeadm-config can be unreachable or have only the user's flags.
func lostDefaults(s *state) error {
	last := conditions.Find(s.ControlPlane.Status.Conditions, hardening.SafeDefaultsCondition)
	hadKey := last != nil && last.Reason != string(hardening.WithoutKey) && !createsCertificates(s.Snapshot)
	if hadKey && defaultsOf(s.Snapshot) == hardening.Off {
		return hardening.LostEntry(s.Cluster.Name, s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration)
	}
	if s.Addons.KubeadmConfig == nil {
		return nil
	}
	return defaultsOf(s.Snapshot).CheckUploaded(s.Cluster.Name, s.ControlPlane.Spec.KubeadmConfigSpec, s.Addons.KubeadmConfig.Data[kubeadmConfigKey])
}

// defaultsConditions is empty for a control plane that neither has the defaults nor asks for them.
func defaultsConditions(s *state) []metav1.Condition {
	const condition = hardening.SafeDefaultsCondition
	secret, known := s.Certificates[credentials.ServiceAccount]
	if !known || secret.Missing || secret.Problem != "" || secret.StaleOwner != "" {
		if last := conditions.Find(s.ControlPlane.Status.Conditions, condition); last != nil {
			return []metav1.Condition{*last}
		}
		return nil
	}
	switch lost := lostDefaults(s); {
	case lost != nil:
		return []metav1.Condition{conditions.False(condition, "CertificateMissing", lost.Error())}
	case secret.Defaults != hardening.Off:
		return []metav1.Condition{conditions.True(condition, string(secret.Defaults), "")}
	case hardening.Requested(s.ControlPlane) && !takesDefaults(s.Snapshot):
		request := "the annotation " + hardening.Annotation
		if setting := effective.Of(s.ControlPlane).SafeDefaults; setting.IsSet() && !setting.Annotated {
			request = effective.SafeDefaults + " of " + setting.Source
		}
		return []metav1.Condition{conditions.True(clusterv1.FieldsIgnoredCondition, hardening.TooLateReason, request+
			" has no effect, because the first Machine was created without a key for Secrets; follow docs/concepts/safe-defaults.md, or set it to false")}
	}
	return nil
}
