// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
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

// forLostKeys creates the Secret from the copy on a machine.
func (a Advisor) forLostKeys(cause diagnosis.Problem) []Suggestion {
	cluster, name, namespace := a.Tree.Cluster, cause.Outcome.Awaited.Name, operations.NamespaceFlag(cause.GetNamespace())
	for _, purpose := range credentials.Purposes() {
		if cluster == nil || !lifecycle.HasRun(cluster) || name != credentials.SecretName(cluster.Name, purpose) || a.isOfExternalEtcd(purpose) {
			continue
		}
		cert, key := credentials.FilesOnMachines(purpose)
		create := run("kubectl create secret generic %s%s --type=cluster.x-k8s.io/secret --from-file=tls.crt=pki/%s --from-file=tls.key=pki/%s",
			name, namespace, cert, key)
		first := "copy the folder pki from a control-plane machine, and create the Secret"
		if purpose == credentials.ServiceAccount {
			first += "; add --from-file=encryption.yaml=pki/slipway-encryption.yaml if that file exists"
		}
		return []Suggestion{advice(first + ":"), create, run("kubectl label secret %s%s %s", name, namespace, clusterv1.ClusterNameLabel+"="+cluster.Name)}
	}
	return a.forSecret(cause)
}

// isOfExternalEtcd is true for a CA whose key no control-plane machine has.
func (a Advisor) isOfExternalEtcd(purpose credentials.Purpose) bool {
	if a.Tree.ControlPlane == nil || purpose != credentials.EtcdCA {
		return false
	}
	_, external, _ := unstructured.NestedFieldNoCopy(a.Tree.ControlPlane.Object, "spec", "kubeadmConfigSpec", "clusterConfiguration", "etcd", "external")
	return external
}
