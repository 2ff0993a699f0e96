// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"context"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/cluster-api/test/framework"
)

func TestNodeDrainTimeout(t *testing.T) {
	// The spec's Pods name a version of the pause image that the nodes may not have.
	tagPause := []any{`names=$(ctr -n k8s.io images list -q | grep '/pause:[^@]*$') wanted=registry.k8s.io/pause:3.10.1`,
		`[ "$names" = $wanted ] || ctr -n k8s.io images tag "$names" $wanted`}
	edit := func(file string, object *unstructured.Unstructured) {
		switch file + "/" + object.GetKind() {
		case "clusterclass-quick-start/KubeadmControlPlaneTemplate":
			must(t, unstructured.SetNestedSlice(object.Object, tagPause, "spec", "template", "spec", "kubeadmConfigSpec", "preKubeadmCommands"))
		case "clusterclass-quick-start/KubeadmConfigTemplate":
			must(t, unstructured.SetNestedSlice(object.Object, tagPause, "spec", "template", "spec", "preKubeadmCommands"))
		}
	}
	run(t, needs{containers: true, edit: edit}, func(s *suite) {
		e2e.NodeDrainTimeoutSpec(s.ctx, func() e2e.NodeDrainTimeoutSpecInput {
			return e2e.NodeDrainTimeoutSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				VerifyNodeVolumeDetach: true, CreateAdditionalResources: attachVolumes,
			}
		})
	})
}

// attachVolumes gives each Node a volume that no driver detaches.
func attachVolumes(ctx context.Context, proxy framework.ClusterProxy, cluster *clusterv1.Cluster) {
	workload, nodes := proxy.GetWorkloadCluster(ctx, cluster.Namespace, cluster.Name).GetClient(), &corev1.NodeList{}
	gomega.Expect(workload.List(ctx, nodes)).To(gomega.Succeed())
	for _, node := range nodes.Items {
		attachment := &storagev1.VolumeAttachment{}
		attachment.Name, attachment.Finalizers = node.Name, []string{"example.com/driver"}
		attachment.Spec.Attacher, attachment.Spec.NodeName, attachment.Spec.Source.PersistentVolumeName = "example.com", node.Name, new("data")
		gomega.Expect(workload.Create(ctx, attachment)).To(gomega.Succeed())
		attachment.Status.Attached = true
		gomega.Expect(workload.Status().Update(ctx, attachment)).To(gomega.Succeed())
	}
}
