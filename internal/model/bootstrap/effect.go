// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"cmp"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/ignition"
)

// SameEffect reports whether two configurations make the same node. A default equals its stated value, and the order of
// different flags, names and phases has no effect.
func SameEffect(a, b bootstrapv1.KubeadmConfigSpec) bool {
	// Most calls compare equal specs, for which the first comparison is the fastest.
	return reflect.DeepEqual(&a, &b) || equality.Semantic.DeepEqual(normalized(a), normalized(b))
}

func normalized(stated bootstrapv1.KubeadmConfigSpec) *bootstrapv1.KubeadmConfigSpec {
	spec := stated.DeepCopy()
	spec.Format = cmp.Or(spec.Format, bootstrapv1.CloudConfig)
	spec.Ignition.Version = cmp.Or(spec.Ignition.Version, ignition.Version2)
	cluster := &spec.ClusterConfiguration
	flags := [][]bootstrapv1.Arg{cluster.APIServer.ExtraArgs, cluster.ControllerManager.ExtraArgs, cluster.Scheduler.ExtraArgs, cluster.Etcd.Local.ExtraArgs}
	sets := [][]string{
		cluster.APIServer.CertSANs, cluster.Etcd.Local.ServerCertSANs, cluster.Etcd.Local.PeerCertSANs, spec.InitConfiguration.SkipPhases, spec.JoinConfiguration.SkipPhases,
	}
	for _, node := range []*bootstrapv1.NodeRegistrationOptions{&spec.InitConfiguration.NodeRegistration, &spec.JoinConfiguration.NodeRegistration} {
		node.ImagePullPolicy = cmp.Or(node.ImagePullPolicy, corev1.PullIfNotPresent)
		flags, sets = append(flags, node.KubeletExtraArgs), append(sets, node.IgnorePreflightErrors)
	}
	for _, list := range flags {
		// Stable, because the last value of a repeated flag wins.
		slices.SortStableFunc(list, func(a, b bootstrapv1.Arg) int { return cmp.Compare(a.Name, b.Name) })
	}
	for _, list := range sets {
		slices.Sort(list)
	}
	return spec
}
