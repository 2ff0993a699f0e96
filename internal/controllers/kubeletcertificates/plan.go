// SPDX-License-Identifier: Apache-2.0

package kubeletcertificates

import (
	"fmt"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	"k8s.io/apimachinery/pkg/types"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/kubeletserving"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// maxApprovals keeps one plan short; the next one continues.
	maxApprovals = 20
	// quietPeriod is the time that a Machine gets to show its Node and its addresses.
	quietPeriod = time.Minute
)

var requestKind = certificatesv1.SchemeGroupVersion.WithKind("CertificateSigningRequest")

// Status is empty: this controller has no status on the Cluster.
type Status struct{}

// Snapshot is the input of a plan.
type Snapshot struct {
	Now time.Time
	// Cluster is nil unless it asks for approvals.
	Cluster *clusterv1.Cluster
	// ControlPlane is nil for other kinds.
	ControlPlane *controlplanev1.KubeadmControlPlane
	Machines     []clusterv1.Machine
	// Requests are pending.
	Requests plan.Known[[]*certificatesv1.CertificateSigningRequest]
}

// Plan approves the requests that match a Machine, and warns of the others.
func Plan(s Snapshot) plan.Plan[Status] {
	if paused, why := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		return plan.New(plan.Wait(clusterv1.PausedReason, why), Status{})
	}
	if !s.Requests.OK() {
		return plan.New(plan.Wait("WaitingForConnection", s.Requests.Err), Status{})
	}
	var approvals []plan.Action
	var refused []string
	var recheck time.Time
	rules := kubeletserving.NewRules(s.Cluster, s.ControlPlane, s.Machines)
	for _, request := range s.Requests.Value {
		machine, err := rules.Match(request.Spec)
		switch due := lifecycle.Created(request).Add(quietPeriod); {
		case err != nil && s.Now.Before(due):
			recheck = plan.Earliest(recheck, due)
		case err != nil:
			refused = append(refused, fmt.Sprintf("CertificateSigningRequest %s is not approved: %s", request.Name, err))
		case len(approvals) < maxApprovals:
			approvals = append(approvals, approve(s.Cluster, request, machine))
		}
	}
	decision := plan.Converge("NothingToApprove").RecheckAt(recheck)
	if len(approvals) > 0 {
		decision = plan.Act("ApprovingKubeletCertificates", "", approvals...)
	}
	result := plan.New(decision, Status{})
	if len(refused) > 0 {
		result.Warning = plan.Warning{Reason: "KubeletCertificateNotApproved", Message: plan.JoinFirst(refused, 3, "; ")}
	}
	return result
}

// approve has the resource version as a precondition, so that it cannot reach another request of the same name.
func approve(cluster *clusterv1.Cluster, request *certificatesv1.CertificateSigningRequest, machine string) plan.Action {
	intent, reason := plan.IntentFor(requestKind, request), "it matches Machine "+machine
	intent.SetResourceVersion(request.ResourceVersion)
	intent.Object["status"] = map[string]any{"conditions": []any{
		map[string]any{"type": string(certificatesv1.CertificateApproved), "status": "True", "reason": "SlipwayMachineMatches", "message": reason},
	}}
	return plan.Apply{Object: intent, Subresource: "approval", Cluster: types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Name}, Reason: reason}
}
