// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// firstReasons shortens a list of reasons, so that the text that follows still fits into an event.
func firstReasons(reasons []string) string { return plan.JoinFirst(reasons, 2, "; ") }

// outdatedReasons returns the differences between a Machine and the spec that need a rollout.
func outdatedReasons(s *state, machine *machineState) []string {
	var reasons []string
	spec := s.ControlPlane.Spec
	if machine.Spec.Version != spec.Version {
		reasons = append(reasons, fmt.Sprintf("its version is %s and spec.version is %s", machine.Spec.Version, spec.Version))
	}
	reasons = append(reasons, renewalReasons(s, machine)...)
	if reason := expiryReason(s, machine); reason != "" {
		reasons = append(reasons, reason)
	}
	if infrastructure := machine.Infrastructure; infrastructure != nil && infrastructure.ClonedFromName != "" && !isFromTemplate(s.ControlPlane, infrastructure) {
		reasons = append(reasons, fmt.Sprintf("it was created from %s %s", infrastructure.ClonedFromGroupKind, infrastructure.ClonedFromName))
	}
	if configChanged(s, machine) {
		reasons = append(reasons, "spec.kubeadmConfigSpec has changed")
	}
	return reasons
}

func configChanged(s *state, machine *machineState) bool {
	if machine.Config == nil {
		return false
	}
	wanted := configSpec(s.ControlPlane, joinsAsControlPlane(machine.Config))
	return !isSameNodeConfig(withCurrentDefaults(machine.Machine, machine.Config.Spec, wanted), wanted)
}

// renewalReasons returns the reasons for a new Machine with the same spec.
func renewalReasons(s *state, machine *machineState) []string {
	var reasons []string
	spec := s.ControlPlane.Spec
	if after := spec.Rollout.After; !after.IsZero() && !after.After(s.Now) && lifecycle.Created(machine).Time.Before(after.Time) {
		reasons = append(reasons, "it was created before spec.rollout.after")
	}
	if machine.joinHeld && machine.Annotations[clusterv1.RestoredEtcdAnnotation] != "" && !restore.InProgress(s.Cluster) {
		reasons = append(reasons, "it was created for a restore that has ended without it")
	}
	if isAged(s, machine) {
		reasons = append(reasons, windows.AgedMessage)
	}
	if machines.HasOutdatedAuthorities(machine) {
		reasons = append(reasons, machines.OutdatedAuthoritiesMessage)
	}
	return reasons
}

// expiryReason is empty unless the certificates of a Machine are due for renewal.
func expiryReason(s *state, machine *machineState) string {
	expires, due := certificatesDue(s, machine)
	if due.IsZero() || hasUserCertificates(s, machine, due) || !renewedSince(s, machine, due).IsZero() {
		return ""
	}
	return fmt.Sprintf("the certificate of its API server expires at %s, within the %d days of spec.rollout.before.certificatesExpiryDays",
		expires.UTC().Format(time.RFC3339), s.ControlPlane.Spec.Rollout.Before.CertificatesExpiryDays)
}

// certificatesDue returns a zero due time unless it has passed.
func certificatesDue(s *state, machine *machineState) (expires, due time.Time) {
	expires, known := machineExpiry(s, machine)
	days := s.ControlPlane.Spec.Rollout.Before.CertificatesExpiryDays
	due = expires.Add(-time.Duration(days) * day)
	if !known || days <= 0 || !due.Before(s.Now) || lastsAsLongAsAuthority(s, expires) {
		return expires, time.Time{}
	}
	return expires, due
}

// renewedSince returns the time of an update in place that has renewed certificates with this due time; zero for none. Their new expiry
// is not read yet, or the update had no effect on them. Another one would only restart the control plane again.
func renewedSince(s *state, machine *machineState, due time.Time) time.Time {
	renewed, err := time.Parse(time.RFC3339, machine.Annotations[inplace.RenewedAnnotation])
	if strategy, _ := inplace.StrategyOf(s.ControlPlane); err != nil || strategy == inplace.Replace && !renewsInPlace(s, machine) || renewed.Before(due) {
		return time.Time{}
	}
	return renewed
}

// hasUserCertificates reports whether a Machine was created when its certificates were already due for renewal, because an
// authority outside of the management cluster signs them. Another Machine would get the same ones from the user's files, and
// its successor too.
func hasUserCertificates(s *state, machine *machineState, due time.Time) bool {
	return s.Certificates[credentials.ClusterCA].KeyMissing && !lifecycle.Created(machine).Time.Before(due)
}

// isSameNodeConfig reports whether two configurations make the same node. Discovery does not count, because a
// bootstrap provider may have filled it in, and neither does DNS, which is updated in the workload cluster.
func isSameNodeConfig(made, wanted bootstrapv1.KubeadmConfigSpec) bool {
	return bootstrap.SameEffect(withoutAdditions(made, wanted), wanted)
}

func withoutAdditions(made, wanted bootstrapv1.KubeadmConfigSpec) bootstrapv1.KubeadmConfigSpec {
	made.ClusterConfiguration.DNS = wanted.ClusterConfiguration.DNS
	// Cluster API's controllers store two defaults, which ours add only to the bootstrap data.
	if wanted.ClusterConfiguration.ControlPlaneEndpoint == "" {
		made.ClusterConfiguration.ControlPlaneEndpoint = ""
	}
	const localMode = "ControlPlaneKubeletLocalMode"
	if _, set := wanted.ClusterConfiguration.FeatureGates[localMode]; !set && made.ClusterConfiguration.FeatureGates[localMode] {
		made.ClusterConfiguration.FeatureGates = maps.Clone(made.ClusterConfiguration.FeatureGates)
		delete(made.ClusterConfiguration.FeatureGates, localMode)
	}
	if equality.Semantic.DeepEqual(wanted.JoinConfiguration.Discovery, bootstrapv1.Discovery{}) {
		made.JoinConfiguration.Discovery = wanted.JoinConfiguration.Discovery
	}
	return made
}

// withCurrentDefaults keeps the Machines in memory for which slipway create cluster chose ECDSA keys and no names, when they get the manifest
// that it prints now. Its keys and names change nothing that a machine in memory serves.
func withCurrentDefaults(machine *clusterv1.Machine, made, wanted bootstrapv1.KubeadmConfigSpec) bootstrapv1.KubeadmConfigSpec {
	const ecdsa = bootstrapv1.EncryptionAlgorithmECDSAP256
	had, gets := &made.ClusterConfiguration, wanted.ClusterConfiguration
	inMemory := machine.Spec.ProviderID != "" && !addons.RunsPods(machine.Spec.ProviderID)
	isEarlier := had.EncryptionAlgorithm == ecdsa && len(had.APIServer.CertSANs) == 0
	// The algorithm stays in the spec if another field manager applies the manifest.
	isCurrent := cmp.Or(gets.EncryptionAlgorithm, ecdsa) == ecdsa && slices.Equal(gets.APIServer.CertSANs, []string{"localhost", "127.0.0.1"})
	if inMemory && isEarlier && isCurrent {
		had.EncryptionAlgorithm, had.APIServer.CertSANs = gets.EncryptionAlgorithm, gets.APIServer.CertSANs
	}
	return made
}
