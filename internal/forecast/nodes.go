// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// updateController needs the reports of nodes, so it runs in simulations only.
const updateController = "machineupdate"

// Nodes are simulated machines on which each step of an update in place succeeds at once. They need no state, so they also continue an
// update that has begun in reality.
type Nodes struct{}

// Progress returns the result of the Machine's step.
func (Nodes) Progress(_ context.Context, machine *clusterv1.Machine, _ string) (inplace.Progress, error) {
	record := inplace.RecordOf(machine)
	switch {
	case record.Reverting || record.Step == inplace.RollingBack:
		return inplace.Progress{State: inplace.NodeRolledBack, Problem: record.Detail}, nil
	case record.Step == inplace.Preparing:
		return inplace.Progress{State: inplace.NodePrepared}, nil
	}
	return inplace.Progress{State: inplace.NodeSucceeded}, nil
}

// Operate implements engine.Operator.
func (Nodes) Operate(context.Context, plan.Operation) error { return nil }

// restartNode shows the result of an update in the workload cluster, for the built-in updater and for extensions.
func (s *Simulator) restartNode(machine *clusterv1.Machine) error {
	record, version := inplace.RecordOf(machine), machine.Spec.Version
	progress, _ := Nodes{}.Progress(context.Background(), machine, record.ID)
	if record.Step == inplace.Verifying {
		version = record.Version
	} else if progress.State != inplace.NodeRolledBack {
		return nil
	}
	c := s.clusters[types.NamespacedName{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}]
	if c == nil {
		return nil
	}
	h := c.hosts[machine.Spec.ProviderID]
	if h == nil || h.stopped || h.update == record.ID {
		return nil
	}
	h.update, h.version, h.unreachable = record.ID, cmp.Or(version, h.version), ""
	if record.Renew && record.Step == inplace.Verifying {
		h.renewed = s.now
	}
	if member, exists := c.members.FindByName(h.node); exists && !member.Running {
		c.members.Start(member.ID, h.node, s.now)
		c.etcdChanged()
	}
	for _, component := range controlPlaneComponents {
		if pod := c.store.Find(podKind.GroupKind(), types.NamespacedName{Namespace: metav1.NamespaceSystem, Name: component + "-" + h.node}); pod != nil {
			c.store.Remove(pod)
		}
	}
	if node := c.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: h.node}); node != nil {
		c.store.MustModify(node, statusSubresource, func(content map[string]any) { delete(content, "status") })
	}
	return c.becomeReady(h)
}

// copyUpdates reads the approved changes of the updates in progress, which may differ from the specs of their owners by now.
func (s *Simulator) copyUpdates(ctx context.Context, source Source, copied *CopyResult) {
	for _, machine := range s.machineObjects() {
		if care := hostcare.RecordOf(machine); care.Holds() && !care.Maintenance {
			copied.addNote("The reboot of Host %s does not end in this plan, so other work may seem to wait; plan again after it.", care.Host)
		}
		record := inplace.RecordOf(machine)
		if !record.Active() || record.Step == inplace.CleaningUp {
			continue
		}
		key, secret := client.ObjectKeyFromObject(machine), &unstructured.Unstructured{}
		secret.SetGroupVersionKind(secretKind)
		if err := source.Reader.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: route.SecretName(machine, record)}, secret); err != nil {
			copied.addNote("The approved change of Machine %s was not read (%s), so its update stops in this plan only; plan again after it.", key, err)
			continue
		}
		s.Store.Load(secret)
		copied.addNote("The update of Machine %s is at the step %s, which is assumed to succeed.", key, record.Step)
	}
}

// needImage adds an updated machine to the hosts, because it needs the image or the bundle of a new one.
func (s *Simulator) needImage(machine *clusterv1.Machine, record inplace.Record) {
	object := s.providerObject(machine.Spec.InfrastructureRef, machine.Namespace)
	secret := &corev1.Secret{}
	err := s.Store.Get(context.Background(), client.ObjectKey{Namespace: machine.Namespace, Name: route.SecretName(machine, record)}, secret)
	target, invalid := route.TargetIn(secret, machine)
	if object == nil || err != nil || invalid != nil {
		return
	}
	updated := Host{Machine: client.ObjectKeyFromObject(machine), Version: record.Version, Object: object.DeepCopy()}
	updated.Object.Object["spec"] = target.Infrastructure.Spec
	if refersTo(machine.Spec.InfrastructureRef, hosts.MachineKind) {
		if claimed := s.hostOf(object); claimed != nil {
			updated.Architecture = claimed.Status.System.Architecture
		}
	}
	s.hosts = append(s.hosts, updated)
}
