// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"
)

func decode[T any](t *testing.T, text string) (object T) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &object); err != nil {
		t.Fatal(err)
	}
	return object
}

func TestManifests(t *testing.T) {
	for _, name := range []string{"storage", "load-balancer", "metrics"} {
		namespaces := []string{"", "kube-system"}
		for text := range strings.SplitSeq(Manifest(name), "\n---\n") {
			object := decode[metav1.PartialObjectMetadata](t, text)
			if object.Labels[Label] != name || !slices.Contains(namespaces, object.Namespace) {
				t.Errorf("%s %s lacks the label of %s, or precedes its namespace", object.Kind, object.Name, name)
			}
			switch object.Kind {
			case "CustomResourceDefinition", "APIService":
				continue
			case "Namespace":
				namespaces = append(namespaces, object.Name)
			case "Deployment", "DaemonSet":
				checkPod(t, decode[appsv1.Deployment](t, text).Spec.Template.Spec)
			}
			if !strings.HasPrefix(object.Name, "slipway-") {
				t.Errorf("%s %s can collide with a user's object", object.Kind, object.Name)
			}
		}
	}
	for _, text := range []string{"name: " + StorageClass, "provisioner: " + Provisioner, "name=" + Provisioner, VolumesDir + `"`, "image: " + BusyboxImage} {
		if !strings.Contains(storage, text) {
			t.Errorf("storage.yaml lacks %s", text)
		}
	}
}

func checkPod(t *testing.T, pod corev1.PodSpec) {
	t.Helper()
	c := pod.Containers[0]
	images := []string{StorageImage, LoadBalancerImage, MetricsImage, BusyboxImage, "slipway.dev/network:v0.2"}
	if !slices.Contains(images, c.Image) || c.ImagePullPolicy != corev1.PullNever {
		t.Errorf("%s needs a registry for %s", c.Name, c.Image)
	}
	if *pod.TerminationGracePeriodSeconds > 2 || slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.EmptyDir != nil }) {
		t.Errorf("%s holds up a drain", c.Name)
	}
	if !slices.ContainsFunc(pod.Tolerations, func(one corev1.Toleration) bool {
		return one.Key == "" || one.Key == "node-role.kubernetes.io/control-plane"
	}) {
		t.Errorf("%s needs a worker", c.Name)
	}
}

func TestPool(t *testing.T) {
	type object struct {
		Spec struct {
			Addresses     []string
			NodeSelectors []metav1.LabelSelector
		}
	}
	addresses := []string{"10.0.0.8/30", "]\n---\n%s: #"}
	first, second, _ := strings.Cut(Pool(addresses, []string{"no", "1"}), "\n---\n")
	if got := decode[object](t, first).Spec.Addresses; !slices.Equal(got, addresses) {
		t.Errorf("the addresses are %q", got)
	}
	selector, err := metav1.LabelSelectorAsSelector(&decode[object](t, second).Spec.NodeSelectors[0])
	if err != nil || !selector.Matches(labels.Set{corev1.LabelHostname: "no"}) || selector.Matches(labels.Set{corev1.LabelHostname: "far"}) {
		t.Errorf("the selector is %v, %v", selector, err)
	}
	if _, second, _ = strings.Cut(Pool(addresses, nil), "\n---\n"); len(decode[object](t, second).Spec.NodeSelectors) != 0 {
		t.Errorf("not all nodes take part: %s", second)
	}
}
