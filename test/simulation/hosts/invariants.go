// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"sync"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// claimKey is a claim on one host.
type claimKey struct{ host, id string }

// living returns the machines with a provider ID for a host that are not being deleted, by site and name. Machines in a move count.
func (d *datacenter) living(host string) map[string]claimKey {
	found := map[string]claimKey{}
	for _, s := range d.sites {
		all := s.hostMachines()
		for _, object := range s.arriving {
			if machine := (&hostsv1.HostMachine{}); object.GroupVersionKind() == hosts.MachineKind &&
				runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, machine) == nil {
				all = append(all, machine)
			}
		}
		for _, machine := range all {
			if claim := machine.Spec.Claim; machine.DeletionTimestamp == nil && machine.Spec.ProviderID != "" && claim.Host == host {
				found[s.name+"/"+machine.Name] = claimKey{host, claim.ID}
			}
		}
	}
	return found
}

// checkOwner is called when a host accepts a machine's command.
func (d *datacenter) checkOwner(host *server, machine string) {
	if host.owner != machine {
		d.sim.ReportViolation(invariantOneMachinePerHost, "%s accepts a command of %s, but belongs to %s", host.name, machine, host.owner)
	}
}

func (d *datacenter) checkBootstrap(host *server) {
	key := claimKey{host.name, host.claim}
	if d.bootstrapped[key] {
		d.sim.ReportViolation(invariantOneBootstrap, "%s is bootstrapped again for %s", host.name, host.owner)
	}
	if d.bootstrapped[key] = true; host.has(oldCluster) || host.has(otherRuntime) {
		d.sim.ReportViolation(invariantOneBootstrap, "%s is bootstrapped, although it has another cluster or runtime", host.name)
	}
}

// checkRelease is called before a host is stopped or cleaned.
func (d *datacenter) checkRelease(host *server) {
	if key := (claimKey{host.name, host.claim}); d.living(host.name)[host.owner] == key && !d.forfeited[key] {
		d.sim.ReportViolation(invariantNodeKept, "%s is released, although its machine %s lives", host.name, host.owner)
	}
}

// checkNotPaused checks the cache of the actor, before an operation or a write.
func (s *site) checkNotPaused() {
	kind := hosts.HostKind.GroupKind()
	if s.Actor.Kind != kind.Kind {
		s.Invariants.CheckPaused(s.Find(core.ClusterKind, core.ClusterName))
	} else if host := s.ObservedByActor(kind, s.Actor.Key); host != nil && host.GetAnnotations()[clusterv1.PausedAnnotation] != "" {
		s.ReportViolation(core.InvariantPaused, "%s acts", s.Actor)
	}
}

var compiledRules = sync.OnceValues(func() (*rules.Rules, error) {
	crds, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	return rules.New(slices.DeleteFunc(slices.Clone(crds), func(crd *apiextensionsv1.CustomResourceDefinition) bool {
		return crd.Spec.Group != hosts.HostKind.Group
	}))
})

// validate applies the rules of the CRDs. They are slow, so it checks a sample of the writes.
func (s *site) validate(before, after *unstructured.Unstructured, subresource string) error {
	if s.Actor.Process == nil || after.GroupVersionKind().Group != hosts.HostKind.Group || s.Writes%16 != 0 {
		return nil
	}
	compiled, err := compiledRules()
	if err == nil {
		err = compiled.Validate(before, after, subresource)
	}
	if err != nil {
		s.ReportViolation(core.InvariantPlanRules, "%s: %v", s.Actor, err)
	}
	return err
}

// onChange is called after each change in the site's API.
func (s *site) onChange(before, after *unstructured.Unstructured) {
	s.scheduleMachines()
	if s.Actor.Process == nil {
		return
	}
	if !core.OnlyStatusChanged(before, after) {
		s.checkNotPaused()
	}
	s.Invariants.CheckFinalizers(before, after)
	if after == nil {
		return
	}
	for _, part := range []string{"spec", "status"} {
		core.EachString(after.Object[part], func(text string) { s.Invariants.CheckNoSecret(text, "an object") })
	}
	switch object := s.Store.Typed(after).(type) {
	case *hostsv1.Host:
		s.checkHost(s.Store.Typed(before).(*hostsv1.Host), object)
	case *hostsv1.HostMachine:
		if object.Spec.ProviderID != s.Store.Typed(before).(*hostsv1.HostMachine).Spec.ProviderID {
			s.center.checkAlone(object.Spec.Claim.Host)
		}
		if s.Log != nil {
			s.logState(before, after)
		}
	}
}

func (s *site) logState(before, after *unstructured.Unstructured) {
	old, oldMessage := core.Condition(before, clusterv1.ReadyCondition)
	if status, message := core.Condition(after, clusterv1.ReadyCondition); status != old || message != oldMessage {
		s.Logf("%s: %s: Ready is %s: %q", s.name, core.KindAndName(after), status, message)
	}
}

// checkAlone checks that at most one machine of all sites has a host permanently.
func (d *datacenter) checkAlone(host string) {
	var names []string
	for name, key := range d.living(host) {
		if !d.forfeited[key] {
			names = append(names, name)
		}
	}
	if slices.Sort(names); len(names) > 1 {
		d.sim.ReportViolation(invariantOneMachinePerHost, "%s belongs to %v", host, names)
	}
}

// checkHost checks a controller's change of a Host.
func (s *site) checkHost(before, after *hostsv1.Host) {
	host, old, claim := s.center.server(after.Name), before.Spec.Claim, after.Spec.Claim
	if before.Status.State != after.Status.State || before.Generation != after.Generation {
		s.Logf("%s: Host %s is %s, claim: %v", s.name, after.Name, after.Status.State, claim)
	}
	switch {
	case old != nil && claim != nil && old.ID != claim.ID:
		s.ReportViolation(invariantOneMachinePerHost, "%s replaces the claim of %s on Host %s", s.Actor, old.Machine, after.Name)
	case old != nil && old.Phase == hostsv1.ClaimQuarantined && (claim == nil || claim.Phase != old.Phase):
		s.ReportViolation(invariantQuarantineKept, "%s ends the quarantine of Host %s", s.Actor, after.Name)
	case old != nil && claim == nil && host.claim == old.ID && host.settings != nil:
		s.ReportViolation(invariantNotAvailable, "%s removes the claim of Host %s, which is not clean", s.Actor, after.Name)
	// Another site learns of a claim by its next inspection, and the write of an earlier one may arrive late.
	case after.Status.State == hostsv1.HostAvailable && !host.nodeSince.IsZero() && s.Now.Sub(host.nodeSince) > time.Minute+core.GracePeriod:
		s.ReportViolation(invariantNotAvailable, "Host %s is Available, but runs the node of %s", after.Name, host.owner)
	}
}

// hasReason reports whether a condition that is false has one of the reasons.
func hasReason(conditions []metav1.Condition, reasons ...string) bool {
	return slices.ContainsFunc(conditions, func(c metav1.Condition) bool {
		return c.Status == metav1.ConditionFalse && slices.Contains(reasons, c.Reason)
	})
}
