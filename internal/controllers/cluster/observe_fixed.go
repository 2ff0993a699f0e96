// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// Uploaded is a part of the configuration that kubeadm keeps in the workload cluster.
type Uploaded struct {
	// Networking is nil in simulated clusters.
	Networking *struct{ PodSubnet, ServiceSubnet, DNSDomain string }
	// ControlPlaneEndpoint may have a port.
	ControlPlaneEndpoint string
}

// observeUploaded returns nil if the Cluster needs no new record, or if the read fails. The next reconcile repeats it.
func observeUploaded(ctx context.Context, workloads engine.Workloads, s Snapshot) *Uploaded {
	if _, recorded := fixed.Of(s.Cluster); recorded || !s.Connection.Connected || s.Cluster.Spec.ControlPlaneRef.Kind != "KubeadmControlPlane" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	config, uploaded := &corev1.ConfigMap{}, &Uploaded{}
	workload, err := workloads.Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		return nil
	}
	if err := workload.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "kubeadm-config"}, config); err != nil {
		return nil
	}
	if err := yaml.Unmarshal([]byte(config.Data["ClusterConfiguration"]), uploaded); err != nil {
		return nil
	}
	return uploaded
}
