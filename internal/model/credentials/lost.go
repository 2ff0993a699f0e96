// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"cmp"
	"fmt"
	"path"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// FilesOnMachines returns the files of a pair, below the folder of certificates of each control-plane machine.
func FilesOnMachines(purpose Purpose) (cert, key string) {
	switch purpose {
	case EtcdCA:
		return "etcd/ca.crt", "etcd/ca.key"
	case FrontProxyCA:
		return "front-proxy-ca.crt", "front-proxy-ca.key"
	case ServiceAccount:
		return "sa.pub", "sa.key"
	}
	return "ca.crt", "ca.key"
}

// HowToRestore names the copies of a pair that a running cluster has lost. A new pair would lock out the cluster's machines and Pods.
func HowToRestore(purpose Purpose, config bootstrapv1.ClusterConfiguration) string {
	folder := cmp.Or(config.CertificatesDir, "/etc/kubernetes/pki")
	cert, key := FilesOnMachines(purpose)
	files := fmt.Sprintf("%s as %s and %s as %s", path.Join(folder, cert), CertKey, path.Join(folder, key), KeyKey)
	if purpose == ServiceAccount {
		files += fmt.Sprintf(" (and %s as encryption.yaml, if it exists)", path.Join(folder, "slipway-encryption.yaml"))
	}
	return "create it from a control-plane machine with " + files + "; if none has them, " + lifecycle.RestoreAll
}
