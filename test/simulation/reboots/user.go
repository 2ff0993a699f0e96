// SPDX-License-Identifier: Apache-2.0

package reboots

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// bootTimeout is shorter than the default, because the controllers poll until it ends.
const bootTimeout = 3 * time.Minute

func (r *run) request() hostcare.Run {
	return hostcare.RunOf(r.sim.Find(core.ClusterKind, core.ClusterName))
}

func (r *run) setRequest(request hostcare.Run) {
	r.sim.SetField(core.ClusterKind, core.ClusterName, records.Encode(request), "metadata", "annotations", hostcare.RequestAnnotation)
}

// requestReboots is slipway rollout reboot --allow-outage, with its refusals and without its random ID.
func (r *run) requestReboots(withPatch bool) {
	if r.request().Active() || slices.ContainsFunc(r.all(), func(h *host) bool { return !r.recordOf(h).Maintenance && r.recordOf(h).SuspendsRepair() }) {
		return
	}
	request := hostcare.Run{ID: fmt.Sprint(r.sim.Now.UnixMilli()), AllowOutage: true, BootSeconds: int32(bootTimeout.Seconds())}
	if withPatch {
		request.Secret = request.OwnSecret()
		r.sim.Recreate(plan.Intent(core.SecretKind, &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: core.Namespace, Name: request.Secret},
			Type:       hostcare.PatchSecretType, Data: map[string][]byte{hostcare.PatchKey: []byte(core.PlantedSecret)},
		}), "type", "data")
	}
	for _, h := range r.all() {
		h.dueSince = r.sim.Now
	}
	r.setRequest(request)
}

func (r *run) cancel() {
	if request := r.request(); request.Active() {
		request.Ended, request.Canceled, request.Stopped, request.Waiting = r.sim.Now.UTC().Truncate(time.Second), true, "", ""
		r.setRequest(request)
	}
}

// followMessages takes one of the two ways that a stop names.
func (r *run) followMessages() {
	r.sim.After(5*time.Minute, r.followMessages)
	switch request := r.request(); {
	case request.Stopped == "":
	case r.sim.Chance(0.25):
		r.cancel()
	default:
		request.Stopped, request.Attempt = "", request.Attempt+1
		r.setRequest(request)
	}
}

// maintain hands the host back at the end of the step, also if it has never been ready for the work.
func (r *run) maintain(h *host, step core.Step) {
	if h.requested {
		return
	}
	field := []string{"metadata", "annotations", hostsv1.MaintenanceAnnotation}
	r.sim.During(step, func() {
		h.requested = true
		r.sim.SetField(hosts.HostKind, h.Name, hostcare.AllowOutage, field...)
	}, func() {
		if h.requested = false; h.inWorkshop {
			h.inWorkshop = false
			r.switchOn(h)
		}
		r.sim.RemoveField(hosts.HostKind, h.Name, field...)
	})
}

// setCordon is kubectl cordon or uncordon.
func (r *run) setCordon(h *host, on bool) {
	c := r.sim.Workload
	node := c.Node(h.Instance)
	// A second cordon within one care is no different from the first, so it ends with that care.
	if node == nil || !c.APIAvailable() || core.IsCordoned(node) == on || on && !h.uncordonedAt.IsZero() {
		return
	}
	if h.cordoned = on; !on {
		h.uncordonedAt = r.sim.Now
	}
	c.Store.MustModify(node, "", func(content map[string]any) { _ = unstructured.SetNestedField(content, on, "spec", "unschedulable") })
}
