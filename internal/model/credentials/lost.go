// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"cmp"
	"path"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// FilesOnMachines returns the paths of a pair on each control-plane machine. The CA of an external etcd has no key there.
func FilesOnMachines(purpose Purpose, config bootstrapv1.ClusterConfiguration) (cert, key string) {
	cert, key = "ca.crt", "ca.key"
	switch external := config.Etcd.External; {
	case purpose == APIServerEtcdClient:
		return external.CertFile, external.KeyFile
	case purpose == EtcdCA && HasExternalEtcd(config):
		return external.CAFile, ""
	case purpose == EtcdCA:
		cert, key = "etcd/ca.crt", "etcd/ca.key"
	case purpose == FrontProxyCA:
		cert, key = "front-proxy-ca.crt", "front-proxy-ca.key"
	case purpose == ServiceAccount:
		cert, key = "sa.pub", "sa.key"
	}
	folder := cmp.Or(config.CertificatesDir, "/etc/kubernetes/pki")
	return path.Join(folder, cert), path.Join(folder, key)
}

// RepairCommand returns the command that fetches the keys of a cluster from its machines.
func RepairCommand(cluster metav1.Object) string {
	return shell.Command("slipway repair keys %s -n %s", cluster.GetName(), cluster.GetNamespace())
}

// HowToRestore names the copies of a pair that a running cluster has lost. A new pair would lock out the cluster's machines and Pods.
func HowToRestore(cluster metav1.Object, purpose Purpose) string {
	return "fetch it from a control-plane machine with " + RepairCommand(cluster) + ", or " +
		lifecycle.FromBackup("Secret", cluster.GetNamespace(), SecretName(cluster.GetName(), purpose))
}
