// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// expiryUpdates record on each Machine and its KubeadmConfig when the certificate of its API server expires, and again after
// a renewal on the host. A user's value stays.
func expiryUpdates(s *state) []plan.Action {
	var updates []plan.Action
	for _, machine := range s.active {
		expires, known := machineExpiry(s, machine)
		if !known {
			continue
		}
		if needsExpiry(machine.Machine, expires) {
			updates = append(updates, expiryAnnotation(machineKind, machine, expires.UTC().Format(time.RFC3339)))
		}
		if machine.Config != nil && needsExpiry(machine.Config, expires) {
			updates = append(updates, expiryAnnotation(configKind, machine.Config, expires.UTC().Format(time.RFC3339)))
		}
	}
	return updates
}

// machineExpiry returns when the certificates of a Machine expire: the recorded time, or a later one that its API server
// shows.
func machineExpiry(s *state, machine *machineState) (time.Time, bool) {
	recorded, known := recordedExpiry(machine.Machine, machine.Config)
	if observed, read := s.Addons.CertificateExpiry[machine.Name]; read && observed.OK() && observed.Value.After(recorded) {
		return observed.Value.Truncate(time.Second), true
	}
	return recorded, known
}

func needsExpiry(object metav1.Object, expires time.Time) bool {
	annotated, ok := annotatedExpiry(object)
	return !ok || annotated.Before(expires) && followsHost(object)
}

// followsHost reports whether a later expiry replaces the annotation: this controller wrote it, or it is from before a renewal in place.
func followsHost(object metav1.Object) bool {
	return object.GetAnnotations()[inplace.RenewedAnnotation] != "" || slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == plan.FieldManager(name, expiryAspect)
	})
}

// expiryAspect states only the annotation with the expiry.
const expiryAspect = "certificates"

func expiryAnnotation(kind schema.GroupVersionKind, object metav1.Object, value string) plan.Action {
	intent := plan.IntentFor(kind, object)
	intent.SetAnnotations(map[string]string{clusterv1.MachineCertificatesExpiryDateAnnotation: value})
	return plan.Apply{Object: intent, Aspect: expiryAspect, Reason: "the certificate of its API server expires then"}
}

// annotatedExpiry returns the time in an object's annotation. An invalid value counts as missing and is overwritten.
func annotatedExpiry(object metav1.Object) (time.Time, bool) {
	expires, err := time.Parse(time.RFC3339, object.GetAnnotations()[clusterv1.MachineCertificatesExpiryDateAnnotation])
	return expires, err == nil
}

// recordedExpiry returns the annotation of the Machine, or else of its KubeadmConfig.
func recordedExpiry(machine *clusterv1.Machine, config *bootstrapv1.KubeadmConfig) (time.Time, bool) {
	if expires, annotated := annotatedExpiry(machine); annotated || config == nil {
		return expires, annotated
	}
	return annotatedExpiry(config)
}

// machinesToInspect returns the Machines with a running API server whose expiry is not recorded yet, or is close: a user may
// have renewed the certificates on the host. The certificates of an unfinished update do not count, because a rollback restores the old ones.
func machinesToInspect(s Snapshot) []*clusterv1.Machine {
	if !s.Workload.OK() {
		return nil
	}
	rolloutDays := time.Duration(s.ControlPlane.Spec.Rollout.Before.CertificatesExpiryDays)
	return slices.DeleteFunc(slices.Clone(s.Machines), func(machine *clusterv1.Machine) bool {
		expires, recorded := recordedExpiry(machine, s.Objects[machine.Name].Config)
		isClose := expiryNotice(s.Now, expires) != "" || rolloutDays > 0 && !s.Now.Before(expires.Add(-rolloutDays*day))
		if recorded && (!isClose || !followsHost(machine)) || inplace.RecordOf(machine).OutOfService() {
			return true
		}
		pod, exists := s.Workload.Value.Pods[podName(apiServer, machine)]
		return machines.Deleting(machine) || !machine.Status.NodeRef.IsDefined() || !exists || podCondition(apiServer.condition, pod).Status != metav1.ConditionTrue
	})
}

// renewsInPlace reports whether a Machine keeps its host for a renewal although the user has chosen no strategy. Nobody starts this rollout,
// so nobody sees to a spare Host, or consents to the loss of volumes. Commands after kubeadm may have edited the manifests,
// which an update would write again.
func renewsInPlace(s *state, machine *machineState) bool {
	return (repair.OnHost(machine.Machine) || volumes.Held(machine.Machine)) && effective.Of(s.ControlPlane).UpdateStrategy.Value == "" &&
		len(s.ControlPlane.Spec.KubeadmConfigSpec.PostKubeadmCommands) == 0
}

// strategyFor returns the strategy for an outdated Machine. Any reason besides the expiry and the names of its certificates leaves it with
// that of the control plane.
func strategyFor(s *state, machine *machineState) inplace.Strategy {
	strategy, _ := inplace.StrategyOf(s.ControlPlane)
	if strategy != inplace.Replace || !renewsInPlace(s, machine) {
		return strategy
	}
	ofCertificates := 0
	if expiryReason(s, machine) != "" {
		ofCertificates++
	}
	if configChanged(s, machine) && onlyNamesDiffer(s, machine.Config) {
		ofCertificates++
	}
	if len(outdatedReasons(s, machine)) > ofCertificates {
		return strategy
	}
	return inplace.IfPossible
}

func onlyNamesDiffer(s *state, config *bootstrapv1.KubeadmConfig) bool {
	wanted := configSpec(s.ControlPlane, joinsAsControlPlane(config))
	return bootstrap.OnlyNamesDiffer(withoutAdditions(config.Spec, wanted), wanted)
}
