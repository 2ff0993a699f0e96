// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// hostCounts summarize the hosts of a pool, by their Machines or else by their Nodes.
type hostCounts struct {
	machines.Counters
	// outdated leaves out hosts whose version is not known yet.
	outdated int
	versions []clusterv1.StatusVersion
	// nextAvailable is when a Node has been Ready for minReadySeconds; zero if none waits for that.
	nextAvailable time.Time
}

func countHosts(s state) hostCounts {
	if !s.hasMachines {
		return countNodes(s)
	}
	counted := hostCounts{Counters: machines.Count(s.owned), versions: machines.Versions(s.owned)}
	// The conditions of the Machines may be about an earlier generation of the pool.
	for _, machine := range s.owned {
		if upToDateCondition(s, machine).Status != metav1.ConditionTrue {
			counted.outdated++
		}
	}
	counted.UpToDate = counted.Replicas - int32(counted.outdated)
	return counted
}

// countNodes keeps the last numbers while the Nodes cannot be read.
func countNodes(s state) hostCounts {
	var counted hostCounts
	counted.Replicas = int32(len(s.providerIDs))
	if s.infrastructure != nil {
		counted.Replicas = max(counted.Replicas, min(ptr.Deref(s.infrastructure.Replicas().Current, 0), clusterv1.MaxReplicas))
	}
	if !s.Nodes.OK() && counted.Replicas > 0 {
		last := s.Pool.Status
		counted.Ready, counted.Available = min(ptr.Deref(last.ReadyReplicas, 0), counted.Replicas), min(ptr.Deref(last.AvailableReplicas, 0), counted.Replicas)
		counted.versions = last.Versions
	}
	for _, node := range s.nodes {
		if running := s.normalizedVersion(node.Status.NodeInfo.KubeletVersion); running != "" {
			counted.versions = machines.AddVersions(counted.versions, clusterv1.StatusVersion{Version: running, Replicas: 1})
		}
		since, ready := readySince(node)
		if !ready {
			continue
		}
		counted.Ready++
		if minReady := time.Duration(ptr.Deref(s.template.MinReadySeconds, 0)) * time.Second; minReady > 0 && s.Now.Before(since.Add(minReady)) {
			counted.nextAvailable = plan.Earliest(counted.nextAvailable, since.Add(minReady))
		} else {
			counted.Available++
		}
	}
	for _, running := range counted.versions {
		if s.hasVersion(running.Version) {
			counted.UpToDate += running.Replicas
		} else {
			counted.outdated += int(running.Replicas)
		}
	}
	return counted
}

func status(s state, outcome plan.Outcome) clusterv1.MachinePoolStatus {
	shown := clusterv1.MachinePoolStatus{
		Replicas: &s.counted.Replicas, ReadyReplicas: &s.counted.Ready, AvailableReplicas: &s.counted.Available, UpToDateReplicas: &s.counted.UpToDate,
		Versions: s.counted.versions, Initialization: s.Pool.Status.Initialization, ObservedGeneration: s.Pool.Generation,
		Conditions: conditions.Update(s.Pool.Status.Conditions, s.Pool.Generation, s.Now, allConditions(s, outcome)...),
	}
	if hasBootstrapData(s) {
		shown.Initialization.BootstrapDataSecretCreated = new(true)
	}
	if s.provisioned() {
		shown.Initialization.InfrastructureProvisioned = new(true)
	}
	if !s.Nodes.OK() {
		shown.NodeRefs = s.Pool.Status.NodeRefs
	}
	for _, node := range s.nodes {
		shown.NodeRefs = append(shown.NodeRefs, corev1.ObjectReference{APIVersion: nodeKind.Version, Kind: nodeKind.Kind, Name: node.Name, UID: node.UID})
	}
	// Cluster API's test framework, which the tests of providers use, waits for this copy.
	old := clusterv1.MachinePoolV1Beta1DeprecatedStatus{ReadyReplicas: s.counted.Ready}
	if failure := contract.FirstFailure(s.infrastructure, s.config); failure != nil {
		old.FailureReason, old.FailureMessage = &failure.Reason, &failure.Message
	}
	if old.ReadyReplicas > 0 || old.FailureReason != nil {
		shown.Deprecated = &clusterv1.MachinePoolDeprecatedStatus{V1Beta1: &old}
	}
	shown.Phase = string(phase(s, shown.Initialization))
	return shown
}

// hasBootstrapData reports whether the spec names the current data. Managed node groups need none, and have an empty name.
func hasBootstrapData(s state) bool {
	secret := s.template.Bootstrap.DataSecretName
	return secret != nil && (!s.template.Bootstrap.ConfigRef.IsDefined() || *secret != "" && *secret == reportedDataSecret(s))
}

func phase(s state, initialization clusterv1.MachinePoolInitializationStatus) clusterv1.MachinePoolPhase {
	provisioned := ptr.Deref(initialization.InfrastructureProvisioned, false)
	switch have, ready := int(s.counted.Replicas), int(s.counted.Ready); {
	case s.Pool.DeletionTimestamp != nil:
		return clusterv1.MachinePoolPhaseDeleting
	case contract.FirstFailure(s.infrastructure, s.config) != nil:
		return clusterv1.MachinePoolPhaseFailed
	case !provisioned && !ptr.Deref(initialization.BootstrapDataSecretCreated, false):
		return clusterv1.MachinePoolPhasePending
	case !provisioned:
		return clusterv1.MachinePoolPhaseProvisioning
	case have == s.replicas && ready >= have:
		return clusterv1.MachinePoolPhaseRunning
	case have == s.replicas:
		return clusterv1.MachinePoolPhaseProvisioned
	case machines.ReplicasManagedExternally(s.Pool):
		// spec.replicas follows the provider, so the direction is unknown.
		return clusterv1.MachinePoolPhaseScaling
	case have < s.replicas:
		return clusterv1.MachinePoolPhaseScalingUp
	default:
		return clusterv1.MachinePoolPhaseScalingDown
	}
}
