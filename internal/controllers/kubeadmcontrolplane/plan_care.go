// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

const etcdFull = "etcd is full and refuses writes (alarm NOSPACE); "

// withEtcdCare chooses between the decision about the Machines and the care of etcd. Care waits until the cluster has settled, except
// under NOSPACE: no Node can join or be drained then, so a rollout would wait for the care, and the care for the rollout.
func withEtcdCare(s *state, forMachines plan.Decision) plan.Decision {
	if !s.stackedEtcd || !s.Etcd.OK() || skipsEtcdCare(s) || running(s).Holds(precedence.Reclaim) {
		return forMachines
	}
	if member, busy := careState(s).Busy(); busy && precedence.Decide(nextOperation(s), precedence.Defragmentation) == precedence.Waits {
		if problem := etcdcare.Unreadable(s.ControlPlane); problem != "" {
			return plan.Block("WaitingForDefragmentation", problem).RecheckAt(s.Now.Add(recheckHealthy))
		}
		return plan.Wait("WaitingForDefragmentation", fmt.Sprintf("etcd member %s has not answered since its defragmentation began", member))
	}
	step, full := nextCare(s), etcdcare.Raised(s.Etcd.Value, etcdcare.NoSpace)
	if step.Reason == "" || !full && (forMachines.Outcome.Kind != plan.Converged || !settledForCare(s)) {
		return forMachines
	}
	care := plan.Wait(controlplanev1.EtcdFullReason, etcdFull+step.Reason).RecheckAt(plan.Earliest(step.NotBefore, s.Now.Add(recheckHealthy)))
	switch {
	case step.Operation != nil:
		care = plan.Act("MaintainingEtcd", "", careActions(s, step)...)
	case !full:
		return forMachines.RecheckAt(plan.Earliest(forMachines.Recheck, step.NotBefore))
	case step.Blocked:
		care.Outcome.Kind = plan.Blocked
	}
	return *choose(s, []plan.Decision{care, forMachines})
}

// settledForCare reports whether all components run and no Machine of the cluster is being replaced, workers included.
func settledForCare(s *state) bool {
	reported := func(condition string) bool {
		return conditions.HasStatus(s.Cluster.Status.Conditions, condition, metav1.ConditionTrue)
	}
	others := running(s).With(precedence.Rollout, rolloutPending(s) || reported(clusterv1.RollingOutCondition)).
		With(precedence.Rotation, reported(clusterv1.RotatingAuthoritiesCondition))
	return allComponentsHealthy(s) && !others.Holds(precedence.Defragmentation)
}

func skipsEtcdCare(s *state) bool {
	return keys.Switch(s.ControlPlane, controlplanev1.SkipEtcdCareAnnotation, true)
}

func careState(s *state) etcdcare.State {
	record := etcdcare.ParseRecord(s.ControlPlane.Annotations[controlplanev1.EtcdCareAnnotation])
	return etcdcare.State{Now: s.Now, View: s.Etcd.Value, Record: record, ConfiguredQuota: configuredQuota(s.ControlPlane)}
}

func nextCare(s *state) etcdcare.Step {
	care := careState(s)
	if !care.Needed() {
		return etcdcare.Step{}
	}
	return care.Next(etcdcare.Scope{Ref: plan.RefTo(kind, s.ControlPlane), Cluster: clusterKey(s.Snapshot), Nodes: reachableEtcdNodes(s.Etcd.Value)})
}

// configuredQuota is 0 when the flag is missing or no number.
func configuredQuota(controlPlane *controlplanev1.KubeadmControlPlane) int64 {
	return quotaIn(controlPlane.Spec.KubeadmConfigSpec)
}

func quotaIn(spec bootstrapv1.KubeadmConfigSpec) (quota int64) {
	for _, arg := range spec.ClusterConfiguration.Etcd.Local.ExtraArgs {
		if arg.Name == "quota-backend-bytes" && arg.Value != nil {
			quota, _ = strconv.ParseInt(*arg.Value, 0, 64)
		}
	}
	return quota
}

// careActions returns the operation between the writes of its records.
func careActions(s *state, step etcdcare.Step) []plan.Action {
	const finished = "the operation has finished"
	operate := plan.Operate{System: etcd.System, Operation: step.Operation, Reason: step.Reason}
	record := func(record *etcdcare.Record, reason string) plan.Action {
		intent := plan.IntentFor(kind, s.ControlPlane)
		intent.SetAnnotations(map[string]string{controlplanev1.EtcdCareAnnotation: record.String()})
		return plan.Apply{Object: intent, Aspect: "etcd-care", Reason: reason}
	}
	if step.Before == nil {
		return []plan.Action{operate, record(step.After, finished)}
	}
	// Another process may have taken over during the operation, and its record has to stay.
	path := "/metadata/annotations/" + strings.ReplaceAll(controlplanev1.EtcdCareAnnotation, "/", "~1")
	return []plan.Action{record(step.Before, "a defragmentation continues after a crash"), operate, plan.Patch{
		Ref: plan.RefTo(kind, s.ControlPlane), Reason: finished,
		Operations: []plan.PatchOperation{{Op: "test", Path: path, Value: step.Before.String()}, {Op: "replace", Path: path, Value: step.After.String()}},
	}}
}

// defragmentationProblem explains why no plan may defragment a member; empty when one may.
func defragmentationProblem(s *state) string {
	switch {
	case etcdcare.Raised(s.Etcd.Value, etcdcare.Corrupt):
		return "the alarm CORRUPT is raised"
	case !etcdcare.Raised(s.Etcd.Value, etcdcare.NoSpace) && (rolloutPending(s) || len(memberProblems(s)) > 0):
		return "Machines are changing, or a member is unhealthy"
	}
	return ""
}
