// SPDX-License-Identifier: Apache-2.0

package reboots

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// host is an instance with the agent. Its Host and its Machine have its name.
type host struct {
	*core.Instance
	// patches are by their ID, and rebootedFor by the ID of a request.
	patches     map[string]hostcare.PatchState
	rebootedFor map[string]bool
	// rebooting lasts from the command to the boot, and withdrawn while it takes no clients of the API.
	rebooting, withdrawn bool
	// requested lasts while the user wants its maintenance, and inWorkshop from the permission to switch it off.
	requested, inWorkshop bool
	// cordoned is the user's own cordon.
	cordoned bool
	// dueSince is the time of the last request for reboots, and uncordonedAt that of the user's last kubectl uncordon.
	kubeletSince, dueSince, uncordonedAt time.Time
}

func (h *host) bootID() string { return fmt.Sprint(h.RestartedAt.UnixMilli()) }

// onKubeletStart gives a new machine its Host.
func (r *run) onKubeletStart(i *core.Instance) {
	if r.hosts[i.Name] == nil {
		r.hosts[i.Name] = &host{Instance: i, patches: map[string]hostcare.PatchState{}, rebootedFor: map[string]bool{}}
		r.sim.Recreate(plan.Intent(hosts.HostKind, &hostsv1.Host{
			ObjectMeta: metav1.ObjectMeta{Namespace: core.Namespace, Name: i.Name},
			Spec:       hostsv1.HostSpec{Claim: &hostsv1.HostClaim{ID: i.Name, Machine: i.Name, Cluster: core.ClusterName, Phase: hostsv1.ClaimActive}},
		}), "spec")
	}
	r.hosts[i.Name].kubeletSince = r.sim.Now
}

// playProvider removes the Host of a deleted Machine, and answers the owner of a failed one that a spare exists.
func (r *run) playProvider(h *host, machine *unstructured.Unstructured) {
	sim := r.sim
	if machine == nil {
		sim.After(0, func() { sim.DeleteIfExists(hosts.HostKind, h.Name) })
		return
	}
	asked := repair.Asked(sim.Store.Typed(machine).(*clusterv1.Machine))
	if asked == (core.ConditionFields(machine, repair.Condition) != nil) {
		return
	}
	sim.After(time.Second, func() {
		if machine = core.FindSame(sim.Store, machine); machine == nil {
			return
		}
		sim.Store.MustModify(machine, "status", func(content map[string]any) {
			list, _, _ := unstructured.NestedSlice(content, "status", "conditions")
			list = slices.DeleteFunc(list, func(one any) bool { return one.(map[string]any)["type"] == repair.Condition })
			if asked {
				list = append(list, map[string]any{
					"type": repair.Condition, "status": "True", "reason": repair.Condition, "message": "", "lastTransitionTime": sim.Workload.Timestamp(),
				})
			}
			_ = unstructured.SetNestedSlice(content, list, "status", "conditions")
		})
	})
}

// Report implements hostreboot.Nodes.
func (r *run) Report(_ context.Context, machine *clusterv1.Machine, id string) (hostcare.Report, error) {
	h := r.hosts[machine.Name]
	if h == nil || !h.Running {
		return hostcare.Report{}, core.ErrNoAnswer
	}
	report := hostcare.Report{BootID: h.bootID(), Patch: h.patches[id], Problem: "exit code 1"}
	if h.kubeletSince.Before(h.RestartedAt) {
		report.Starting = "kubelet"
	}
	return report, nil
}

// Operate implements engine.Operator.
func (r *run) Operate(_ context.Context, operation plan.Operation) error {
	return r.sim.Actor.Process.Operate(operation, func() error {
		h := r.hosts[operation.Target().Name]
		if h == nil || !h.Running {
			return core.ErrNoAnswer
		}
		switch operation := operation.(type) {
		case hostcare.Patch:
			r.patch(h, operation.ID)
		case hostcare.Reboot:
			r.reboot(h, operation.BootID)
		case hostcare.Withdraw:
			h.withdrawn = true
		case hostcare.Rejoin:
			h.withdrawn = false
		default:
			return fmt.Errorf("unsupported operation %T", operation)
		}
		return nil
	})
}

func (r *run) patch(h *host, id string) {
	if h.patches[id] != hostcare.PatchNotStarted {
		return
	}
	r.checkNotStopped(h, id)
	fails, began := r.patchFails, r.sim.Now
	r.patchFails, h.patches[id] = false, hostcare.PatchRunning
	r.sim.After(r.sim.RandomDuration(time.Second, 15*time.Second), func() {
		if h.patches[id] = hostcare.PatchSucceeded; fails || h.StoppedAt.After(began) {
			h.patches[id] = hostcare.PatchFailed
		}
	})
}

// reboot takes between seconds and a minute, so that the Node may or may not become Unknown.
func (r *run) reboot(h *host, bootID string) {
	if bootID != h.bootID() || h.rebooting {
		return
	}
	r.checkReboot(h)
	sim := r.sim
	shutdown, boot := sim.RandomDuration(100*time.Millisecond, 10*time.Second), sim.RandomDuration(3*time.Second, time.Minute)
	if r.bootHangs {
		boot = 2 * bootTimeout
	}
	h.rebooting, r.bootHangs = true, false
	sim.After(shutdown, func() { r.switchOff(h) })
	sim.After(shutdown+boot, func() {
		h.rebooting = false
		r.switchOn(h)
	})
}

func (r *run) switchOff(h *host) {
	r.sim.Logf("%s is off", h.Name)
	r.sim.Workload.SetRunning(h.Instance, false)
}

func (r *run) switchOn(h *host) {
	if !h.rebooting && !h.inWorkshop {
		r.sim.Logf("%s boots", h.Name)
		r.sim.Workload.SetRunning(h.Instance, true)
	}
}
