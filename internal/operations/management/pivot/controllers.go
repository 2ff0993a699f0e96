// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy/controllers"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/providers/selfmanaged"
)

const (
	controlPlaneRole = "node-role.kubernetes.io/control-plane"
	// lostNodeSeconds replaces Kubernetes' five minutes, in which the second replica would be missing.
	lostNodeSeconds = 30
)

var controllersKey = client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "slipway-controllers"}

// Own describes a management cluster that manages itself; the zero value any other.
type Own struct {
	selfmanaged.Cluster
	// OnHosts means that its controllers have only the bundles that SendBundles has delivered.
	OnHosts bool
}

// FindOwn reads the Deployment of a management cluster's controllers.
func FindOwn(ctx context.Context, c client.Reader) (Own, error) {
	deployment, err := readControllers(ctx, c)
	if deployment == nil {
		return Own{}, err
	}
	return ownOf(deployment), nil
}

// readControllers returns nil if there is no Deployment.
func readControllers(ctx context.Context, c client.Reader) (*appsv1.Deployment, error) {
	deployment := &appsv1.Deployment{}
	if err := c.Get(ctx, controllersKey, deployment); apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read Deployment %s: %w", controllersKey, err)
	}
	return deployment, nil
}

func ownOf(deployment *appsv1.Deployment) Own {
	variables := map[string]string{}
	for _, container := range deployment.Spec.Template.Spec.Containers {
		for _, variable := range container.Env {
			variables[variable.Name] = variable.Value
		}
	}
	cluster := selfmanaged.Read(func(name string) string { return variables[name] })
	return Own{Cluster: cluster, OnHosts: cluster.Key.Name != "" && variables[cacheVariable] == cacheMount}
}

func (o Options) startControllers(ctx context.Context, p provider) error {
	objects, err := controllers.Objects()
	if err != nil {
		return err
	}
	for _, object := range objects {
		if deployment, ok := object.(*appsv1.Deployment); ok {
			o.adaptPod(&deployment.Spec.Template.Spec, p)
		}
	}
	if err := o.Install(ctx, disabledFor(p), append(protection.OwnClusterObjects(o.Key.Namespace, o.Key.Name), objects...)); err != nil {
		return err
	}
	return o.await(ctx, func(ctx context.Context) (string, error) { return o.pendingPod(ctx, p.image().name) })
}

func (o Options) adaptPod(pod *corev1.PodSpec, p provider) {
	container := &pod.Containers[0]
	container.Image, container.ImagePullPolicy = p.image().name, corev1.PullNever
	if p.image().delivered() == "" {
		// An image that only the present nodes have would be lost with them.
		container.ImagePullPolicy = corev1.PullAlways
	}
	container.Args = append(container.Args, "--disable="+strings.Join(disabledFor(p), ","))
	container.Env = append(container.Env,
		corev1.EnvVar{Name: selfmanaged.ClusterVariable, Value: o.Key.String()}, corev1.EnvVar{Name: selfmanaged.ImageVariable, Value: p.image().delivered()})
	pod.PriorityClassName = "system-cluster-critical"
	pod.Tolerations = []corev1.Toleration{{Key: controlPlaneRole, Effect: corev1.TaintEffectNoSchedule}}
	for _, key := range []string{corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable} {
		pod.Tolerations = append(pod.Tolerations,
			corev1.Toleration{Key: key, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute, TolerationSeconds: ptr.To[int64](lostNodeSeconds)})
	}
	if p.name() != "" {
		pod.NodeSelector = map[string]string{controlPlaneRole: ""}
	}
	p.adapt(pod)
}

// mount gives the controllers a file or directory of their node, and names it in a variable.
func mount(pod *corev1.PodSpec, from corev1.HostPathVolumeSource, to corev1.VolumeMount, variable corev1.EnvVar) {
	container := &pod.Containers[0]
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: to.Name, VolumeSource: corev1.VolumeSource{HostPath: &from}})
	container.VolumeMounts, container.Env = append(container.VolumeMounts, to), append(container.Env, variable)
}

// pendingPod describes why not all replicas run; empty if they do.
func (o Options) pendingPod(ctx context.Context, image string) (string, error) {
	deployment, err := readControllers(ctx, o.Target)
	if deployment == nil {
		return "Deployment " + controllersKey.String() + " is missing", err
	}
	status, wanted := deployment.Status, ptr.Deref(deployment.Spec.Replicas, 1)
	allReady := status.Replicas == wanted && status.UpdatedReplicas == wanted && status.ReadyReplicas == wanted
	if status.ObservedGeneration >= deployment.Generation && allReady {
		return "", nil
	}
	pods := &corev1.PodList{}
	if err := o.Target.List(ctx, pods, client.InNamespace(deployment.Namespace), client.MatchingLabels(deployment.Spec.Selector.MatchLabels)); err != nil {
		return "", fmt.Errorf("list the Pods of the controllers: %w", err)
	}
	pending := fmt.Sprintf("%d of %d Pods of the controllers are ready", min(status.ReadyReplicas, status.UpdatedReplicas), wanted)
	for _, pod := range pods.Items {
		for _, container := range pod.Status.ContainerStatuses {
			waiting := container.State.Waiting
			if waiting == nil || pod.Spec.Containers[0].Image != image {
				continue
			}
			if slices.Contains([]string{"ImagePullBackOff", "InvalidImageName"}, waiting.Reason) {
				return "", fmt.Errorf("node %s cannot pull the image: %s; name one that all nodes can pull", pod.Spec.NodeName, waiting.Message)
			}
			return fmt.Sprintf("%s; Pod %s: %s", pending, pod.Name, waiting.Reason), nil
		}
	}
	return pending, nil
}
