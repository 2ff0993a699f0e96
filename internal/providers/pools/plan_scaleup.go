// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

// unreadableRecheck is how often to retry after a read was denied. No event reports that it is allowed again.
const unreadableRecheck = 10 * time.Second

// scaleUp creates the next batch of missing hosts, each in the failure domain with the fewest current hosts.
func scaleUp(s state, missing int) plan.Decision {
	if s.Pool.Spec.Backend == (infrav1.DevMachinePoolBackendSpec{}) {
		return plan.Block("NoBackend", fmt.Sprintf("set spec.backend of %s %s to {docker: {}} or {inMemory: {}}, as in the DevCluster", s.kind.Kind, s.Pool.Name))
	}
	if problem := preflight(s); problem != nil {
		return *problem
	}
	if !bootstrapDataReady(s) {
		return plan.Wait(clusterv1.WaitingForBootstrapDataReason, "waiting for the bootstrap data of MachinePool "+s.MachinePool.Name)
	}
	pending := where(s.current, func(h *host) bool { return h.machine == nil })
	if len(pending) >= batchSize {
		return plan.Wait("WaitingForMachines", fmt.Sprintf("waiting for MachinePool %s to create the Machine objects of %s", s.MachinePool.Name, describe(pending)))
	}
	names, err := nameGenerator(s).Next(min(missing, batchSize-len(pending)))
	if err != nil {
		return plan.Block("InvalidMachineNaming", err.Error())
	}
	sizes, domain := countByFailureDomain(s.current), ""
	var creates []plan.Action
	for _, name := range names {
		if domains := s.failureDomains(); len(domains) > 0 {
			domain = slices.MinFunc(domains, func(a, b string) int { return cmp.Compare(sizes[a], sizes[b]) })
			sizes[domain]++
		}
		creates = append(creates, plan.Create{Object: newHost(s, name, domain), Reason: "the pool has fewer up-to-date machines than replicas"})
	}
	return plan.Act(clusterv1.ScalingUpReason, "", creates...)
}

// bootstrapDataReady requires the current generation: after a change of version or configRef, the Secret has the old data at first.
func bootstrapDataReady(s state) bool {
	ready := conditions.Find(s.MachinePool.Status.Conditions, clusterv1.BootstrapConfigReadyCondition)
	return s.bootstrapSecret() != "" && (!s.MachinePool.Spec.Template.Spec.Bootstrap.ConfigRef.IsDefined() ||
		ready != nil && ready.Status == metav1.ConditionTrue && ready.ObservedGeneration == s.MachinePool.Generation)
}

// preflight explains why a new host could not join the control plane; nil if it can.
func preflight(s state) *plan.Decision {
	template := &s.MachinePool.Spec.Template.Spec
	checks := machines.Preflight{
		Workers: s.MachinePool, TemplateOwner: "MachinePool " + s.MachinePool.Name, Version: newHostVersion(s), MachineVersions: controlPlaneVersions(s),
		Kubeadm: template.Bootstrap.ConfigRef.Kind == "KubeadmConfig", WindowClosed: s.Gate.Closed,
	}
	if !s.ControlPlane.OK() && !checks.Skips(clusterv1.MachineSetPreflightCheckAll) {
		return new(plan.Wait("ControlPlaneNotKnown", "the control plane cannot be read: "+s.ControlPlane.Err).RecheckAt(s.Now.Add(unreadableRecheck)))
	}
	if s.ControlPlane.Value != nil {
		checks.ControlPlane = s.ControlPlane.Value
	}
	return checks.Run(s.Cluster)
}

func newHost(s state, name, failureDomain string) *unstructured.Unstructured {
	annotations := map[string]string{
		clusterv1.PoolMachineVersionAnnotation: newHostVersion(s),
		hosts.BootstrapSecretAnnotation:        s.bootstrapSecret(),
		hosts.FailureDomainAnnotation:          failureDomain,
	}
	maps.DeleteFunc(annotations, func(_, value string) bool { return value == "" })
	host := &infrav1.DevMachine{Spec: infrav1.DevMachineSpec{Backend: s.backend()}, ObjectMeta: metav1.ObjectMeta{
		Namespace: s.Pool.Namespace, Name: name, Annotations: annotations,
		Labels:          machines.PoolLabels(s.MachinePool),
		OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(s.kind, s.Pool, false)},
	}}
	if model := runningHost(s); model != nil {
		host.Spec.Backend = model.Spec.Backend // with the image of that version
	}
	// plan.Intent removes empty maps, but they are significant here: they select the backend, and hosts are compared with the pool.
	var object plan.Object = host
	if s.Kinds == conversion.Docker {
		object = new(conversion.ToDockerMachine(host))
	}
	intent := plan.Intent(s.hostKind, object)
	intent.Object["spec"] = plan.LiveObject(s.hostKind, object, "spec").Object["spec"]
	return intent
}

// nameGenerator avoids the names of all Machines, because each host gets a Machine of the same name.
func nameGenerator(s state) machines.NameGenerator {
	return machines.NameGenerator{
		Template: "{{ .pool }}-{{ .random }}", Values: map[string]any{"pool": s.MachinePool.Name},
		Owner: s.Pool, Existing: slices.AppendSeq(namesOf(s.all), maps.Keys(s.Machines)),
	}
}

// recordOrdinal prevents the reuse of the names of hosts that are deleted.
func recordOrdinal(s state, leaving []*host) []plan.Action {
	if len(leaving) == 0 {
		return nil
	}
	ordinal, needed := nameGenerator(s).OrdinalToRecord(namesOf(leaving))
	if !needed {
		return nil
	}
	intent := plan.IntentFor(s.kind, s.Pool)
	intent.SetAnnotations(map[string]string{machines.NextOrdinalAnnotation: ordinal})
	return []plan.Action{plan.Apply{Object: intent, Aspect: "ordinal", Reason: "so that no name is used twice"}}
}
