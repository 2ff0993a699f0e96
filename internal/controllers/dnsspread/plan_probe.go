// SPDX-License-Identifier: Apache-2.0

package dnsspread

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// newFor distinguishes a new cluster from one whose Nodes are all down, where a change would start a rollout.
const newFor = 10 * time.Minute

var deploymentKind = appsv1.SchemeGroupVersion.WithKind("Deployment")

// hasSlowProbe reports whether CoreDNS is as kubeadm has just created it.
func hasSlowProbe(s Snapshot) bool {
	deployment := s.Deployment
	if deployment == nil || deployment.Generation != 1 || s.Now.Sub(lifecycle.Created(deployment).Time) > newFor {
		return false
	}
	containers := deployment.Spec.Template.Spec.Containers
	if len(containers) != 1 || containers[0].ReadinessProbe == nil {
		return false
	}
	return containers[0].ReadinessProbe.PeriodSeconds == 10 && containers[0].ReadinessProbe.FailureThreshold == 3
}

// quickenProbe lets each Pod of CoreDNS serve up to ten seconds sooner, also after an eviction or a drain.
func quickenProbe(s Snapshot) plan.Decision {
	const probe = "/spec/template/spec/containers/0/readinessProbe"
	return plan.Act("ProbingDNS", "", plan.Patch{
		Ref: s.ref(deploymentKind, s.Deployment), Reason: "its Pods would be probed only every ten seconds", Operations: []plan.PatchOperation{
			{Op: "test", Path: "/metadata/generation", Value: 1},
			{Op: "replace", Path: probe + "/periodSeconds", Value: addons.DNSProbePeriod},
			{Op: "replace", Path: probe + "/failureThreshold", Value: addons.DNSProbeFailures},
		},
	})
}
