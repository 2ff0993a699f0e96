// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// health sums up the status of an object of any kind.
type health struct {
	// pods is the number of ready ones, up to the wanted number. A DaemonSet counts one, because the Nodes may have changed.
	pods int64
	// short is true if it wanted more.
	short bool
	// ready is the condition Ready.
	ready bool
	// address is that of a load balancer.
	address string
}

func healthOf(o *unstructured.Unstructured) (h health) {
	h.ready = isTrue(o, "Ready")
	h.pods, _, _ = unstructured.NestedInt64(o.Object, "status", "readyReplicas")
	if wanted, found, _ := unstructured.NestedInt64(o.Object, "spec", "replicas"); found {
		h.pods, h.short = min(h.pods, wanted), h.pods < wanted && slices.Contains([]string{"Deployment", "StatefulSet"}, o.GetKind())
	}
	if daemons, _, _ := unstructured.NestedInt64(o.Object, "status", "numberReady"); daemons > 0 {
		h.pods = 1
	}
	if list, _, _ := unstructured.NestedSlice(o.Object, "status", "loadBalancer", "ingress"); len(list) > 0 {
		first, _ := list[0].(map[string]any)
		ingress := &unstructured.Unstructured{Object: first}
		h.address = cmp.Or(text(ingress, "ip"), text(ingress, "hostname"))
	}
	return h
}

// lack continues a sentence about an object; empty if it is as well as it was.
func (h health) lack(live *unstructured.Unstructured) string {
	if live == nil {
		return "was deleted meanwhile"
	}
	now := healthOf(live)
	if wanted, found, _ := unstructured.NestedInt64(live.Object, "spec", "replicas"); found { // an autoscaler may have lowered it
		h.pods = min(h.pods, wanted)
	}
	switch {
	case text(live, "status", "phase") == string(corev1.PodSucceeded):
	case now.pods < h.pods:
		return fmt.Sprintf("has %d of %s", now.pods, phrase.Plural(int(h.pods), "ready Pod"))
	case h.ready && !now.ready:
		return "is not Ready"
	case h.address != "" && now.address == "":
		return "has no address"
	}
	return ""
}

func (r *run) await(ctx context.Context, objects []*object, limit time.Duration) error {
	for _, o := range objects {
		if o.state == differs && !o.ours { // its present spec may have no address or condition
			o.health = health{pods: o.health.pods, short: o.health.short}
		}
	}
	pending := slices.DeleteFunc(objects, func(o *object) bool { return o.health == health{} })
	if len(pending) == 0 {
		return nil
	}
	wait := operations.Wait{Limit: limit, Interval: time.Second, Advice: "the objects are restored, and their Pods may still start"}
	return wait.Until(ctx, func(ctx context.Context) (string, error) {
		for ; len(pending) > 0; pending = pending[1:] {
			o := pending[0]
			live, err := getLive(ctx, r.Workload, o.kind, o.Namespace, o.Name)
			if err != nil {
				return "", err
			}
			if lack := o.health.lack(live); lack != "" {
				cause := o.String() + " " + lack + r.podProblem(ctx, o.Namespace)
				r.progress.Phase("Waiting until the application is ready", cause)
				return cause, nil
			}
			if o.health.short && healthOf(live).short {
				r.result("%s lacks ready Pods, as it did in the snapshot%s", o, r.podProblem(ctx, o.Namespace))
			}
			if address := healthOf(live).address; o.health.address != "" && address != o.health.address {
				r.result("%s has the address %s now; it had %s", o, address, o.health.address)
			}
		}
		return "", nil
	})
}

// podProblem returns the words of Kubernetes about the first Pod that cannot start, with their punctuation; empty if there is none.
func (r *run) podProblem(ctx context.Context, namespace string) string {
	pods := &corev1.PodList{}
	if namespace == "" || r.Workload.List(ctx, pods, client.InNamespace(namespace), client.Limit(500)) != nil {
		return ""
	}
	for _, pod := range pods.Items {
		var messages []string
		for _, condition := range pod.Status.Conditions {
			if condition.Type == corev1.PodScheduled && condition.Status == corev1.ConditionFalse {
				messages = append(messages, condition.Message)
			}
		}
		for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if waiting := container.State.Waiting; waiting != nil {
				messages = append(messages, waiting.Message)
			}
		}
		if message := cmp.Or(messages...); message != "" {
			return fmt.Sprintf(" (Pod %s: %.300s)", pod.Name, phrase.OneLine(message))
		}
	}
	return ""
}
