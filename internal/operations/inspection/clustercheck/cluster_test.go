// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	streaming "k8s.io/cri-streaming/pkg/streaming/remotecommand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/test/servers"
)

// testCluster is a real API server, for which the test plays the controllers and the kubelets of the nodes a, b and c.
// The image of a Pod selects its faults, so that runs with different faults can share the cluster.
type testCluster struct {
	client.Client
	config *rest.Config
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Name: name} }

func startCluster(t *testing.T) *testCluster {
	ctx, config := t.Context(), servers.StartBare(t).Config()
	api, err := client.New(config, client.Options{})
	c := &testCluster{api, config}
	kubelet := httptest.NewTLSServer(c)
	t.Cleanup(kubelet.Close)
	class := &storagev1.StorageClass{ObjectMeta: named("local"), Provisioner: "test"}
	class.Annotations = map[string]string{"storageclass.kubernetes.io/is-default-class": "true"}
	must(t, err, c.Create(ctx, class))
	for _, node := range []string{"a", "b", "c"} {
		must(t, c.Create(ctx, &corev1.Node{ObjectMeta: named(node), Status: corev1.NodeStatus{
			Conditions:      []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
			Addresses:       []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: "127.0.0.1"}},
			DaemonEndpoints: corev1.NodeDaemonEndpoints{KubeletEndpoint: corev1.DaemonEndpoint{Port: int32(kubelet.Listener.Addr().(*net.TCPAddr).Port)}},
		}}))
	}
	go func() {
		for ; ctx.Err() == nil; operations.Sleep(ctx, 200*time.Millisecond) { // the next round repeats failed writes
			c.runPods(ctx)
			c.provision(ctx)
			c.emptyNamespaces(ctx)
		}
	}()
	return c
}

func (c *testCluster) runPods(ctx context.Context) {
	var pods corev1.PodList
	_ = c.List(ctx, &pods, client.MatchingFields{"status.phase": "Pending"})
	for _, pod := range pods.Items {
		node, phase := "a", corev1.PodSucceeded
		if affinity := pod.Spec.Affinity; affinity != nil {
			node, phase = affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms[0].MatchFields[0].Values[0], corev1.PodRunning
		}
		switch image := pod.Spec.Containers[0].Image; {
		case pod.Spec.NodeName == "":
			_ = c.SubResource("binding").Create(ctx, &pod, &corev1.Binding{ObjectMeta: named(pod.Name), Target: corev1.ObjectReference{Name: node}})
			continue
		case len(pod.Status.ContainerStatuses) > 0:
			continue
		case node == "c" && (image == "absent" || image == manifests.BusyboxImage):
			state := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImageNeverPull"}}
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "check", State: state}}
		case strings.HasPrefix(pod.Name, "guarded"):
			pod.Status.Phase, pod.Status.PodIP = phase, "fd00::9"
		default:
			pod.Status.Phase, pod.Status.PodIP = phase, "fd00::"+node
		}
		_ = c.Status().Update(ctx, &pod)
	}
}

// provision gives Services an address, and claims a volume with the policy Retain.
func (c *testCluster) provision(ctx context.Context) {
	services, claims, volumes := &corev1.ServiceList{}, &corev1.PersistentVolumeClaimList{}, &corev1.PersistentVolumeList{}
	_ = errors.Join(c.List(ctx, services, client.MatchingFields{"metadata.name": "outside"}), c.List(ctx, claims), c.List(ctx, volumes))
	for _, service := range services.Items {
		service.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "192.0.2.1"}}
		_ = c.Status().Update(ctx, &service)
	}
	unprotect := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
	for _, claim := range claims.Items {
		if len(claim.Finalizers) > 0 {
			_ = errors.Join(c.Create(ctx, newVolume("pvc-"+string(claim.UID), claim.Namespace, claim.UID)), c.Patch(ctx, &claim, unprotect))
		}
	}
	for _, volume := range volumes.Items {
		if volume.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimDelete {
			_ = errors.Join(c.Patch(ctx, &volume, unprotect), c.Delete(ctx, &volume))
		}
	}
}

func newVolume(volume, namespace string, claim types.UID) *corev1.PersistentVolume {
	return &corev1.PersistentVolume{ObjectMeta: named(volume), Spec: corev1.PersistentVolumeSpec{
		Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/volume"}},
		ClaimRef:               &corev1.ObjectReference{Namespace: namespace, Name: name, UID: claim}, StorageClassName: "local",
	}}
}

// emptyNamespaces finalizes none, like Kubernetes while metrics-server is down.
func (c *testCluster) emptyNamespaces(ctx context.Context) {
	var list corev1.NamespaceList
	_ = c.List(ctx, &list, client.MatchingFields{"status.phase": "Terminating"})
	for _, namespace := range list.Items {
		namespace.Status.Conditions = []corev1.NamespaceCondition{{Type: corev1.NamespaceDeletionDiscoveryFailure, Status: corev1.ConditionTrue}}
		_ = errors.Join(c.DeleteAllOf(ctx, &corev1.ServiceAccount{}, client.InNamespace(namespace.Name)), c.Status().Update(ctx, &namespace))
	}
}

func (c *testCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path, pod := strings.Split(r.URL.Path, "/"), &corev1.Pod{}
	switch err := c.Get(r.Context(), client.ObjectKey{Namespace: path[2], Name: path[3]}, pod); {
	case err != nil, pod.Spec.Containers[0].Image == "no-kubelet" && pod.Spec.NodeName == "b":
		http.Error(w, "out of order", http.StatusInternalServerError)
	case path[1] == "containerLogs":
		fmt.Fprintln(w, "serving")
	default:
		answer, options := c.answer(r.Context(), pod, r.URL.Query()["command"]), &streaming.Options{Stdout: true}
		streaming.ServeExec(w, r, printer(answer), "", "", "", nil, options, time.Minute, time.Minute, []string{"v4.channel.k8s.io"})
	}
}

func (c *testCluster) answer(ctx context.Context, pod *corev1.Pod, command []string) (text string) {
	image, key, service := pod.Spec.Containers[0].Image, client.ObjectKey{Namespace: pod.Namespace, Name: name}, &corev1.Service{}
	if command[2] == lookupScript && image != "broken" && c.Get(ctx, key, service) == nil {
		return "Address: " + service.Spec.ClusterIP
	}
	if command[2] != fetchScript {
		return command[4]
	}
	for _, target := range command[4:] {
		result, policy := "large", &networkingv1.NetworkPolicy{}
		switch {
		case image == "broken":
			if pod.Spec.NodeName == "b" || target == "[fd00::b]:8080" {
				result = "small"
			}
		case image == "no-node-port" && strings.HasPrefix(target, "192.0.2.1:"):
			result = "nothing"
		case target == "[fd00::9]:8080" && c.Get(ctx, key, policy) == nil:
			if image == "denies-all" || policy.Spec.Ingress[0].From[0].PodSelector.MatchLabels["pod"] != pod.Labels["pod"] {
				result = "nothing"
			}
		}
		text += target + "=" + result + "\n"
	}
	return text
}

type printer string

func (p printer) ExecInContainer(_ context.Context, _, _, _ string, _ []string, _ io.Reader, out, _ io.WriteCloser, _ bool,
	_ <-chan streaming.TerminalSize, _ time.Duration) error {
	_, err := fmt.Fprint(out, p)
	return err
}
