// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Life is the time line of a machine. Objects record only the last transition of each condition, so a Life keeps the first one that
// it has seen, and remains for a while after its Machine.
type Life struct {
	Name         string    `json:"name"`
	ControlPlane bool      `json:"controlPlane"`
	Version      string    `json:"version"`
	Tone         Tone      `json:"tone"`
	Created      time.Time `json:"created"`
	Booted       time.Time `json:"booted,omitzero"`
	Joined       time.Time `json:"joined,omitzero"`
	Ready        time.Time `json:"ready,omitzero"`
	Drained      time.Time `json:"drained,omitzero"`
	Gone         time.Time `json:"gone,omitzero"`
	// Update is the way of an outdated Machine, or the step of its update in place.
	Update string `json:"update,omitempty"`
	// Addresses are the IP addresses, separated by commas. Host is the claimed Host.
	Addresses string `json:"addresses,omitempty"`
	Host      string `json:"host,omitempty"`

	uid      types.UID
	draining bool
	// updated is the start of the last step of an update in place.
	updated time.Time
}

// maxGone limits the deleted machines of a cluster.
const maxGone = 20

// afterDrain are the reasons of the condition Deleting that follow the drain.
var afterDrain = []string{
	clusterv1.WaitingForVolumeDetachReason, clusterv1.WaitingForPreTerminateHookReason, clusterv1.WaitingForInfrastructureDeletionReason,
	clusterv1.WaitingForBootstrapDeletionReason, clusterv1.DeletingNodeReason, clusterv1.DeletionCompletedReason,
}

// livesOf continues the earlier lives. The deleted machines are last, the latest first.
func livesOf(tree clustertree.Tree, earlier []Life, now time.Time) (lives []Life) {
	left := map[types.UID]Life{}
	for _, life := range earlier {
		left[life.uid] = life
	}
	for _, machine := range tree.Machines {
		var provided []metav1.Condition
		if infra := tree.InfraMachines[machine.Name]; infra != nil {
			provided = infra.Conditions()
		}
		life := left[machine.UID].continued(&machine, provided, now)
		life.Addresses, life.Host = addressesOf(&machine), tree.HostOf(machine.Name)
		lives = append(lives, life)
		delete(left, machine.UID)
	}
	slices.SortStableFunc(lives, func(a, b Life) int { return a.Created.Compare(b.Created) })
	for _, life := range earlier {
		if _, gone := left[life.uid]; gone && len(lives) < len(tree.Machines)+maxGone {
			life.Gone, life.Tone, life.Update = cmp.Or(life.Gone, now), Neutral, ""
			if life.draining {
				life.Drained = cmp.Or(life.Drained, now)
			}
			lives = append(lives, life)
		}
	}
	return lives
}

func (l Life) continued(machine *clusterv1.Machine, provided []metav1.Condition, now time.Time) Life {
	own := machine.Status.Conditions
	l.uid, l.Name, l.Version, l.ControlPlane = machine.UID, machine.Name, machine.Spec.Version, machines.IsControlPlane(machine)
	l.Created = lifecycle.Created(machine).Time
	l.Booted = cmp.Or(l.Booted, trueSince(provided, infrav1.ContainerProvisionedCondition, infrav1.VMProvisionedCondition, hostsv1.HostClaimedCondition),
		trueSince(own, clusterv1.InfrastructureReadyCondition))
	if machine.Status.NodeRef.Name != "" {
		l.Joined = cmp.Or(l.Joined, trueSince(provided, infrav1.BootstrapCompletedCondition, infrav1.NodeProvisionedCondition),
			transition(own, clusterv1.NodeReadyCondition))
	}
	l.Ready = cmp.Or(l.Ready, trueSince(own, clusterv1.ReadyCondition))
	if deletion := machine.Status.Deletion; deletion != nil && !deletion.NodeDrainStartTime.IsZero() {
		l.draining = true
		if step := conditions.Find(own, clusterv1.DeletingCondition); step != nil && slices.Contains(afterDrain, step.Reason) {
			l.Drained = cmp.Or(l.Drained, deletion.WaitForNodeVolumeDetachStartTime.Time, deletion.WaitForPreTerminateHookStartTime.Time, now)
		}
	}
	update := inplace.RecordOf(machine)
	l.Update, l.updated = updateText(machine, update), cmp.Or(update.Since, l.updated)
	switch deleted := machine.DeletionTimestamp; {
	case deleted != nil && now.Sub(deleted.Time) < patience:
		l.Tone = Busy
	case deleted == nil && update.Active(), deleted == nil && hostcare.RecordOf(machine).Holds():
		l.Tone = Busy
	case update.Ended():
		l.Tone = Bad
	case deleted == nil && isTrue(own, clusterv1.ReadyCondition):
		l.Tone = Good
	case !l.Ready.IsZero(), now.Sub(l.Created) > patience, conditions.HasStatus(own, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse):
		l.Tone = Bad
	default:
		l.Tone = Busy
	}
	return l
}

func addressesOf(machine *clusterv1.Machine) string {
	var all []string
	for _, one := range machine.Status.Addresses {
		if (one.Type == clusterv1.MachineInternalIP || one.Type == clusterv1.MachineExternalIP) && !slices.Contains(all, one.Address) {
			all = append(all, one.Address)
		}
	}
	return strings.Join(all, ", ")
}

func updateText(machine *clusterv1.Machine, update inplace.Record) string {
	if update.Step != "" && machine.DeletionTimestamp == nil {
		return update.Message(machine)
	}
	if outdated := conditions.Find(machine.Status.Conditions, clusterv1.UpToDateCondition); outdated != nil && outdated.Status == metav1.ConditionFalse {
		return "outdated: " + phrase.OneLine(outdated.Message)
	}
	return ""
}

// trueSince returns the time of the first of some conditions that is True.
func trueSince(list []metav1.Condition, candidates ...string) time.Time {
	for _, candidate := range candidates {
		if isTrue(list, candidate) {
			return transition(list, candidate)
		}
	}
	return time.Time{}
}
