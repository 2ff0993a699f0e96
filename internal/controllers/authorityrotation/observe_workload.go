// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"context"
	"fmt"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
)

// Workload is the state of the ConfigMaps in which a workload cluster publishes its authorities.
type Workload struct {
	// Problem explains why cluster-info cannot be updated; empty if it can.
	Problem string
	// ClusterInfo is the desired cluster-info; nil if it is up to date.
	ClusterInfo *corev1.ConfigMap
	// PodsLackAuthority is true while kube-root-ca.crt, which Pods read at their start, lacks the new authority.
	PodsLackAuthority bool
	// Authentication is the desired extension-apiserver-authentication in the last step; nil otherwise.
	Authentication *corev1.ConfigMap
}

func observeWorkload(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster, progress authorities.Progress, pairs map[credentials.Purpose]credentials.Pair) (Workload, error) {
	if reader.Workloads() == nil {
		return Workload{}, engine.ErrNotConnected
	}
	api, err := reader.Workloads().Reader(ctx, client.ObjectKeyFromObject(cluster))
	if err != nil {
		return Workload{}, err
	}
	// Missing ConfigMaps stay empty.
	var found [3]corev1.ConfigMap
	for i, key := range []client.ObjectKey{
		{Namespace: metav1.NamespacePublic, Name: "cluster-info"},
		{Namespace: metav1.NamespaceSystem, Name: "kube-root-ca.crt"},
		{Namespace: metav1.NamespaceSystem, Name: "extension-apiserver-authentication"},
	} {
		if err := api.Get(ctx, key, &found[i]); client.IgnoreNotFound(err) != nil {
			return Workload{}, fmt.Errorf("read ConfigMap %s: %w", key, err)
		}
	}
	info, root, authentication := found[0].DeepCopy(), &found[1], found[2].DeepCopy()
	ca := pairs[credentials.ClusterCA]
	observed := Workload{PodsLackAuthority: root.Data != nil && !strings.Contains(root.Data["ca.crt"], string(ca.NextCert))}
	trusted := ca.Cert
	if !progress.Current().JoinsTrustOld {
		trusted = ca.Advance().Cert
	}
	switch text, err := credentials.WithAuthorities(info.Data["kubeconfig"], trusted); {
	case err != nil:
		observed.Problem = fmt.Sprintf("ConfigMap kube-public/cluster-info of Cluster %s, key kubeconfig: %v; create it again, on a control-plane Machine, with kubeadm init phase bootstrap-token", cluster.Name, err)
	case text != info.Data["kubeconfig"]:
		// kubeadm join waits for a missing signature, but fails on one of the earlier text.
		maps.DeleteFunc(info.Data, func(key, _ string) bool { return strings.HasPrefix(key, "jws-kubeconfig-") })
		info.Data["kubeconfig"], observed.ClusterInfo = text, info
	}
	if progress.Step == len(authorities.Steps()) && authentication.Data != nil {
		authentication.Data["client-ca-file"] = string(ca.Cert)
		authentication.Data["requestheader-client-ca-file"] = string(pairs[credentials.FrontProxyCA].Cert)
		observed.Authentication = authentication
	}
	return observed, nil
}
