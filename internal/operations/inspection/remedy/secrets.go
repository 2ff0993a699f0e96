// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (a Advisor) forSecret(cause diagnosis.Problem) []Suggestion {
	selector := shell.Words("")
	if a.Tree.Cluster != nil {
		selector = shell.Words(shell.Command(" -l %s", clusterv1.ClusterNameLabel+"="+a.Tree.Cluster.Name))
	}
	return []Suggestion{
		advice("restore or correct the Secret that the root cause names; the cluster has these:"),
		run("kubectl get secrets%s%s", operations.NamespaceFlag(cause.GetNamespace()), selector),
	}
}

// forLostKeys offers the copies of a key that is missing or wrong: on the machines, and in a backup.
func (a Advisor) forLostKeys(cause diagnosis.Problem) (steps []Suggestion) {
	cluster, name, namespace := a.Tree.Cluster, cause.Outcome.Awaited.Name, operations.NamespaceFlag(cause.GetNamespace())
	if cluster == nil || !lifecycle.HasRun(cluster) {
		return a.forSecret(cause)
	}
	var overwrite shell.Words
	if cause.Outcome.Reason == "InvalidCertificate" || name == "" {
		overwrite = " --overwrite"
	}
	if cause.Outcome.Reason == "InvalidCertificate" && name != "" && name != hardening.SecretName(cluster.Name) {
		steps = append(steps, advice("if the certificate has expired, put a renewed one into the Secret; the copies below have expired too"))
	}
	if name == "" { // only the entry with the key for Secrets is lost
		name = hardening.SecretName(cluster.Name)
	}
	if slices.ContainsFunc(a.Tree.Machines, a.offersKeys) {
		steps = append(steps, advice("fetch the keys from a control-plane machine:"), run("slipway repair keys %s%s%s", cluster.Name, namespace, overwrite))
	} else {
		steps = append(steps, advice("copy the files from a control-plane machine, as docs/guides/troubleshooting.md shows"))
	}
	return append(steps, advice("or take the Secret from a management backup:"),
		run("slipway restore FILE --key KEY-FILE --object %s%s%s", "secret/"+name, namespace, overwrite))
}

// offersKeys reports whether Slipway can read the files of a control-plane machine.
func (a Advisor) offersKeys(machine clusterv1.Machine) bool {
	infra := a.Tree.InfraMachines[machine.Name]
	return machines.IsControlPlane(&machine) && infra != nil && (a.Tree.HostOf(machine.Name) != "" || machineimage.UsesContainers(clustertree.Of(infra)))
}
