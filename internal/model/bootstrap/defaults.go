// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"slices"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
)

// DefaultsKey is the entry of Input.Secrets that gives a cluster the safe defaults.
func DefaultsKey(cluster string) SecretKey {
	return SecretKey{hardening.SecretName(cluster), hardening.Entry}
}

// MachineSecretKeys is SecretKeys with the DefaultsKey, for the machines that depend on it.
func MachineSecretKeys(spec bootstrapv1.KubeadmConfigSpec, cluster *clusterv1.Cluster, controlPlane bool) []SecretKey {
	if controlPlane || hardening.OnHosts(cluster) {
		return append(SecretKeys(spec), DefaultsKey(cluster.Name))
	}
	return SecretKeys(spec)
}

func (in Input) defaults() hardening.Machine {
	return hardening.Machine{
		Cluster: in.ClusterName, Entry: in.Secrets[DefaultsKey(in.ClusterName)], ControlPlane: in.Step != JoinWorker, OnHost: in.OnHost,
		Secret: func(name, key string) []byte { return in.Secrets[SecretKey{name, key}] },
	}
}

// oldFiles returns the files that a machine got from an earlier spec. Those from Secrets stay references, because their content is unknown.
func (in Input) oldFiles(old bootstrapv1.KubeadmConfigSpec) []bootstrapv1.File {
	files := slices.Clone(in.defaults().AdaptFiles(old).Files)
	for i, file := range old.Files {
		if file.ContentFrom.Secret.Name != "" {
			files[i] = file
		}
	}
	return files
}
