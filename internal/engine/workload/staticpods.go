// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// watchStaticPods reports each Pod of the control plane that stops being ready. Its Node stays Ready, and a settled control plane is read
// only every few minutes. It stores only the names of ready Pods.
func (l *link) watchStaticPods(failed func()) {
	api, err := coreclient.NewForConfigAndClient(l.config, l.httpClient)
	if err != nil {
		return // the link has made other clients from this configuration
	}
	ready := map[string]bool{}
	start := func(ctx context.Context, _ metav1.ListOptions) (watch.Interface, error) {
		events, err := api.Pods(metav1.NamespaceSystem).Watch(ctx, metav1.ListOptions{LabelSelector: "tier=control-plane"})
		if err != nil {
			return nil, err
		}
		return watch.Filter(events, func(event watch.Event) (watch.Event, bool) {
			switch pod, ok := event.Object.(*corev1.Pod); {
			case !ok:
			case event.Type != watch.Deleted && conditions.PodReady(pod):
				ready[pod.Name] = true
			case ready[pod.Name]:
				delete(ready, pod.Name)
				failed()
			}
			return event, false
		}), nil
	}
	watchAddons(l.running, start, nil, func() {})
}
