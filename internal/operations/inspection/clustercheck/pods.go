// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/utils/ptr"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/operations"
)

const (
	// fallbackImage is for nodes without Slipway's image. They get Kubernetes itself from the same registry.
	fallbackImage = "registry.k8s.io/e2e-test-images/busybox:1.37.0-1"
	port          = 8080
	nobody        = 65534
	// maxBackends keeps the Service's rules small on each node.
	maxBackends = 3
)

// serveScript serves two files of the working directory at the port $1. The large one fills several packets of any size.
const serveScript = `trap exit TERM; echo small >small && head -c 200000 /dev/zero >large || exit; echo serving; httpd -f -p "$1" & wait $!`

var errImage = errors.New(addons.ImageMissing)

// newPod returns a Pod that the Pod Security level restricted admits.
func (r *run) newPod(podName string, volume corev1.VolumeSource, script, argument string) *corev1.Pod {
	container := corev1.Container{
		Name: "check", Image: r.Image, ImagePullPolicy: corev1.PullIfNotPresent, Command: []string{"sh", "-c", script, "sh", argument},
		WorkingDir: "/data", VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/data"}},
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: ptr.To(false), ReadOnlyRootFilesystem: ptr.To(true), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
	}
	if r.Image == "" {
		container.Image, container.ImagePullPolicy = manifests.BusyboxImage, corev1.PullNever // no registry has this name
	}
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: podName, Labels: map[string]string{"pod": podName}}, Spec: corev1.PodSpec{
		Containers: []corev1.Container{container}, Volumes: []corev1.Volume{{Name: "data", VolumeSource: volume}},
		RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: ptr.To(false), NodeSelector: map[string]string{corev1.LabelOSStable: "linux"},
		// The Pods of a killed run end by themselves.
		TerminationGracePeriodSeconds: ptr.To[int64](1), ActiveDeadlineSeconds: ptr.To(int64(r.Timeout.Seconds()) + 60),
		SecurityContext: &corev1.PodSecurityContext{
			RunAsNonRoot: ptr.To(true), RunAsUser: ptr.To[int64](nobody), RunAsGroup: ptr.To[int64](nobody), FSGroup: ptr.To[int64](nobody),
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
	}}
}

// newServer selects its node by an affinity, so that the scheduler is checked too.
func (r *run) newServer(podName, node string) *corev1.Pod {
	pod := r.newPod(podName, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}, serveScript, strconv.Itoa(port))
	pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	named := []corev1.NodeSelectorRequirement{{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{node}}}
	pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchFields: named}}},
	}}
	return pod
}

// startPods leaves a third of the time to the Pods that have started. A single node gets two Pods.
func (r *run) startPods(ctx context.Context) Result {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout*2/3)
	defer cancel()
	count := max(2, len(r.nodes))
	pods, errs, found := make([]*corev1.Pod, count), make([]error, count), problems{}
	var starting sync.WaitGroup
	for i := range count {
		pod := r.newServer(fmt.Sprint("node-", i), r.nodes[i%len(r.nodes)])
		pod.Labels["backend"] = strconv.FormatBool(i < maxBackends)
		starting.Go(func() { pods[i], errs[i] = r.runPod(ctx, pod, corev1.PodRunning) })
	}
	starting.Wait()
	for i, err := range errs {
		if err == nil {
			r.pods = append(r.pods, pods[i])
			continue
		}
		if len(found) == 0 { // the report has only the first error
			err = r.withWarning(ctx, err, "Pod", pods[i].Name)
		}
		found[r.nodes[i%len(r.nodes)]] = err
	}
	return found.result(r.checkPodRange(), "The node is full, or its runtime or Pod network fails. "+r.seeWhy())
}

// runPod creates a Pod and waits for a phase. It returns the Pod's last state also with an error.
func (r *run) runPod(ctx context.Context, wanted *corev1.Pod, phase corev1.PodPhase) (*corev1.Pod, error) {
	pod := wanted
	if err := r.limited(func() error { return create(ctx, r.api.CoreV1().Pods(r.namespace).Create, wanted) }); err != nil {
		return pod, err
	}
	for ; ctx.Err() == nil && pod.Status.Phase != corev1.PodFailed; operations.Sleep(ctx, 100*time.Millisecond) {
		object, _, _ := r.watched.GetByKey(r.namespace + "/" + wanted.Name)
		if current, ok := object.(*corev1.Pod); ok {
			pod = current
		}
		if pod.Status.Phase == phase && (phase != corev1.PodRunning || pod.Status.PodIP != "") {
			return pod, nil
		}
		if container := &wanted.Spec.Containers[0]; container.ImagePullPolicy == corev1.PullNever && errors.Is(podProblem(pod), errImage) {
			// The policy of a Pod cannot be changed. If the deletion fails, the cleanup repeats it.
			_ = r.limited(func() error {
				return r.api.CoreV1().Pods(r.namespace).Delete(ctx, pod.Name, *metav1.NewDeleteOptions(0))
			})
			wanted.Name, container.Image, container.ImagePullPolicy = wanted.Name+"-pulled", fallbackImage, corev1.PullIfNotPresent
			return r.runPod(ctx, wanted, phase)
		}
	}
	return pod, podProblem(pod)
}

func podProblem(pod *corev1.Pod) error {
	image := pod.Spec.Containers[0].Image
	if image == fallbackImage {
		image += " in place of the missing " + manifests.BusyboxImage
	}
	for _, container := range pod.Status.ContainerStatuses {
		switch waiting, ended := container.State.Waiting, container.State.Terminated; {
		case waiting != nil && strings.Contains(waiting.Reason, "Image"):
			return fmt.Errorf("%w %s", errImage, image)
		case ended != nil:
			return fmt.Errorf("the container of %s exits with code %d: %s", image, ended.ExitCode, cmp.Or(ended.Message, ended.Reason))
		}
	}
	switch {
	case pod.Status.Message != "":
		return errors.New(pod.Status.Message)
	case pod.Spec.NodeName == "":
		return errors.New("kube-scheduler has not placed the Pod")
	}
	return fmt.Errorf("%w: the Pod with the image %s is %s", errNoResult, image, pod.Status.Phase)
}

// withWarning adds the last warning about an object, also after the deadline. Only events report sandboxes, volumes and exhausted pools.
func (r *run) withWarning(ctx context.Context, problem error, kind, object string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	selector := fields.Set{"type": corev1.EventTypeWarning, "involvedObject.kind": kind, "involvedObject.name": object}
	events, err := r.api.CoreV1().Events(r.namespace).List(ctx, metav1.ListOptions{FieldSelector: selector.String()})
	if err != nil || len(events.Items) == 0 {
		return problem
	}
	return fmt.Errorf("%w: %s", problem, events.Items[len(events.Items)-1].Message)
}
