// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// suspicionDelay spares the machines an inspection for each restart of a Pod.
const suspicionDelay = 20 * time.Second

var componentConditions = []string{
	controlplanev1.EtcdMemberHealthyCondition, controlplanev1.EtcdPodHealthyCondition, controlplanev1.APIServerPodHealthyCondition,
	controlplanev1.ControllerManagerPodHealthyCondition, controlplanev1.SchedulerPodHealthyCondition,
}

// failing returns the condition of a component that has not been true for the longest time; nil without one.
func failing(machine *clusterv1.Machine) (oldest *metav1.Condition) {
	for _, conditionType := range componentConditions {
		condition := conditions.Find(machine.Status.Conditions, conditionType)
		fails := condition != nil && condition.Status != metav1.ConditionTrue
		if fails && (oldest == nil || condition.LastTransitionTime.Before(&oldest.LastTransitionTime)) {
			oldest = condition
		}
	}
	return oldest
}

// hasJoined is false while kubeadm runs, when files and members are incomplete.
func hasJoined(machine *clusterv1.Machine) bool {
	return machine.Status.NodeRef.IsDefined() && conditions.HasStatus(machine.Status.Conditions, clusterv1.InfrastructureReadyCondition, metav1.ConditionTrue)
}

func (m Machine) condition(conditionType string) *metav1.Condition {
	return conditions.Find(m.Status.Conditions, conditionType)
}

func (m Machine) has(conditionType string) bool { return m.condition(conditionType) != nil }
func (m Machine) hasEtcd() bool                 { return m.has(controlplanev1.EtcdPodHealthyCondition) }
func (m Machine) record() healing.Record        { return healing.RecordOf(m) }

func (m Machine) hostIsOff() bool {
	return m.Host != nil && conditions.HasStatus(m.Host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse)
}

// obstacle explains why the parts of a Machine are left alone; empty if they are not.
func (m Machine) obstacle() string {
	switch update, care := inplace.RecordOf(m), hostcare.RecordOf(m); {
	case machines.Deleting(m.Machine):
		return "it is being deleted"
	case !hasJoined(m.Machine):
		return "it has not joined its cluster, or does not run"
	case metav1.HasAnnotation(m.ObjectMeta, clusterv1.PausedAnnotation), m.Host != nil && metav1.HasAnnotation(m.Host.ObjectMeta, clusterv1.PausedAnnotation):
		return "it or its Host has the annotation " + clusterv1.PausedAnnotation
	case update.Damaged || update.Active() && !update.Cancelable():
		return "its update in place has not ended"
	case care.In(hostcare.Drained, hostcare.Stopping, hostcare.Away, hostcare.Unknown):
		return care.Message(m)
	case m.Report != nil:
		return m.Report.Busy
	}
	return ""
}

// suspectFrom returns the time from which a Machine is inspected; zero for never.
func (m Machine) suspectFrom(now time.Time) time.Time {
	stopped := m.Host != nil && slices.ContainsFunc(m.Host.Status.Findings, hosts.IsRepairable)
	switch failed := failing(m.Machine); {
	case m.record().Active():
		return plan.Earliest(now, m.record().Since)
	case m.has(healing.Condition):
		return plan.Earliest(now, m.condition(healing.Condition).LastTransitionTime.Time)
	case !hasJoined(m.Machine), m.obstacle() != "" && m.Report == nil: // no event follows the end of work that only the machine reports
	case stopped:
		return now
	case failed != nil:
		times := []time.Time{failed.LastTransitionTime.Time, m.condition(clusterv1.InfrastructureReadyCondition).LastTransitionTime.Time}
		return slices.MaxFunc(times, time.Time.Compare).Add(suspicionDelay)
	case !m.Unreachable.IsZero(): // without a connection, its conditions are old
		return m.Unreachable.Add(suspicionDelay)
	}
	return time.Time{}
}

func (s Snapshot) suspects(m Machine) bool {
	from := m.suspectFrom(s.Now)
	return !from.IsZero() && !from.After(s.Now)
}

// missing returns the components that should have a manifest and lack it.
func (m Machine) missing() []string {
	return slices.DeleteFunc(slices.Clone(m.Report.Missing), func(component string) bool {
		return !m.has(controlplanev1.APIServerPodHealthyCondition) || component == "etcd" && !m.hasEtcd()
	})
}

// finding is the first broken part of a Machine. The zero value is none.
type finding struct {
	reason, message string
	// refusal explains why it cannot be repaired now.
	refusal string
}

func (s state) findingOf(m Machine) finding {
	switch {
	case m.Report == nil || m.obstacle() != "":
	case m.Report.FullDisk != "":
		return finding{healing.DiskFullReason, "the disk with " + m.Report.FullDisk + " is full", "free some space on the machine"}
	case s.hasPassed(m.Report.AuthorityExpiry):
		return finding{healing.ExpiredReason, "a certificate authority has expired", "sign a new certificate for its key; see docs/guides/certificates.md"}
	case s.hasPassed(m.Report.Expiry):
		return finding{reason: healing.ExpiredReason, message: "its certificates have expired, the first at " + m.Report.Expiry.UTC().Format(time.RFC3339)}
	case s.damage(m) != "" && !slices.Contains(m.Report.Stopped, "kubelet") && !slices.Contains(m.Report.Stopped, "containerd"):
		return finding{healing.EtcdDamagedReason, "its etcd member is damaged: " + s.damage(m), s.rebuildRefusal(m)}
	case len(m.Report.Stopped) > 0:
		return finding{reason: healing.ServiceStoppedReason, message: "services do not run: " + strings.Join(m.Report.Stopped, ", ")}
	case len(m.missing()) > 0:
		found := finding{reason: healing.ManifestMissingReason, message: "/etc/kubernetes/manifests lacks a valid manifest of " + strings.Join(m.missing(), ", ")}
		if m.Report.Kept != healing.Stamp(m.Machine) {
			found.refusal = "the machine has no copy; put the file back, or replace the Machine"
		}
		return found
	case m.damage() != "":
		return finding{reason: healing.FilesDamagedReason, message: m.damage()}
	}
	return finding{}
}

// damage describes the installed files that need a repair. An edit counts only during a repair that a user has requested.
func (m Machine) damage() string {
	damage := m.Report.Damage
	if record := m.record(); !record.Active() || !record.ByUser {
		damage.Edited = nil
	}
	return damage.String()
}

// hasPassed uses the controllers' clock. With that of a machine which is far ahead, a renewal would issue certificates that are not valid yet.
func (s state) hasPassed(expiry time.Time) bool { return !expiry.IsZero() && expiry.Before(s.Now) }

// unwell explains why a Machine that has answered does not work; empty if it does.
func (s state) unwell(m Machine) string {
	switch found, failed := s.findingOf(m), failing(m.Machine); {
	case found.reason != "":
		return found.message
	case m.hasEtcd() && m.Report.Etcd.Err != "":
		return m.Report.Etcd.Err
	case m.Report.Starting != "":
		return m.Report.Starting + " is not ready"
	case failed != nil:
		return fmt.Sprintf("%s is %s", failed.Type, failed.Status)
	case !conditions.HasStatus(m.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue):
		return "its Node is not Ready"
	case conditions.HasStatus(m.Status.Conditions, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse):
		return "it fails its health check"
	}
	return ""
}
