// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forHostCare precedes the advice on a Machine that is not ready, which is often its deletion.
func (a Advisor) forHostCare(cause diagnosis.Problem) []Suggestion {
	record, namespace := hostcare.RecordOf(cause), operations.NamespaceFlag(cause.GetNamespace())
	switch {
	case cause.Condition.Reason == hostcare.StoppedReason && hostcare.RunOf(cause).Stopped != "": // the stop outlasts the Machine that has failed
		record.Step = hostcare.Failed
	case cause.Condition.Type != clusterv1.UpdatingCondition || record.Step == "" || a.Tree.Cluster == nil:
		return nil
	}
	switch {
	case record.Step == hostcare.Unknown:
		return []Suggestion{advice("check that its host works, and remove the record:"),
			{Text: records.Repair(kubectlResource(cause.Object), cause, hostcare.RecordAnnotation+"-"), Command: true}}
	case record.Step == hostcare.Draining:
		steps := a.forBlockedDrain(cause)
		if _, asks := drains.Offered(cause.Outcomes); asks {
			steps = append(steps, advice("or keep it running, and return the host to service:"),
				Suggestion{Text: record.EndCommand(client.ObjectKeyFromObject(a.Tree.Cluster)), Command: true})
		}
		return steps
	case record.Maintenance && record.In(hostcare.Verifying, hostcare.Failed):
		return []Suggestion{advice("switch the host on, and check it:"), run("slipway host check %s%s", record.Host, namespace)}
	case record.Maintenance:
		return []Suggestion{advice("after your work on the host, hand it back:"), run("slipway host maintain %s%s --done", record.Host, namespace)}
	case record.Step == hostcare.Failed:
		return []Suggestion{
			advice("correct the cause on the host, and continue:"), run("slipway rollout reboot %s%s --retry", a.Tree.Cluster.Name, namespace),
			advice("or end the reboots, which lifts the cordon:"), run("slipway rollout reboot %s%s --cancel", a.Tree.Cluster.Name, namespace),
		}
	}
	return []Suggestion{advice("follow the reboots:"), run("slipway rollout status cluster/%s%s", a.Tree.Cluster.Name, namespace)}
}

func (a Advisor) forBlockedDrain(cause diagnosis.Problem) []Suggestion {
	if pod, asks := drains.Offered(cause.Outcomes); asks {
		return append([]Suggestion{advice("stop " + pod.String() + " in spite of its budget; with a local volume, it cannot start on another node:")},
			a.runInWorkload(drains.StopArguments, pod.Name, pod.Namespace)...)
	}
	return append([]Suggestion{advice("the pods above must leave the node first; often a PodDisruptionBudget prevents that:")},
		a.runInWorkload("get poddisruptionbudgets --all-namespaces")...)
}
