// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"sync"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// admissionTimeout is longer than the longest timeout of a webhook.
const admissionTimeout = 40 * time.Second

var _ engine.AdmissionProber = (*Connections)(nil)

type admissionState struct {
	mu                        sync.Mutex
	suspected, running, known bool
	failing                   podadmission.Webhook
}

// FailingWebhook implements engine.AdmissionProber.
func (c *Connections) FailingWebhook(cluster engine.Key, suspected bool) (podadmission.Webhook, bool) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return podadmission.Webhook{}, false
	}
	state := &link.admission
	state.mu.Lock()
	defer state.mu.Unlock()
	state.suspected = suspected
	if suspected && !state.running {
		state.running = true
		go link.followAdmission(c.timing.probeInterval, func() { c.events.publish(engine.WorkloadEvent{Cluster: cluster, Addons: true}) })
	}
	return state.failing, state.known
}

// followAdmission begins with a pause, in which most suspicions end.
func (l *link) followAdmission(interval time.Duration, changed func()) {
	for sleep(l.running, interval/2); l.running.Err() == nil && l.admission.continues(); sleep(l.running, interval) {
		if failing, err := l.tryPod(l.running); err == nil && l.admission.record(failing) {
			changed()
		}
	}
}

func (s *admissionState) continues() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running = s.suspected || s.failing.Name != ""
	return s.running
}

func (s *admissionState) record(failing podadmission.Webhook) (changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	changed = !s.known || s.failing != failing
	s.failing, s.known = failing, true
	return changed
}

// tryPod ignores other refusals, because a policy may object to this Pod only.
func (l *link) tryPod(ctx context.Context) (podadmission.Webhook, error) {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	reader, err := newAddonReader(l)
	if err != nil {
		return podadmission.Webhook{}, err
	}
	const name = "slipway-dry-run"
	_, err = reader.core.Pods(metav1.NamespaceSystem).Create(ctx, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Labels: map[string]string{"tier": "control-plane"}, Annotations: map[string]string{corev1.MirrorPodAnnotationKey: name},
		},
		Spec: corev1.PodSpec{NodeName: name, Containers: []corev1.Container{{Name: name, Image: "registry.k8s.io/pause"}}},
	}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	var refusal *apierrors.StatusError
	if !errors.As(err, &refusal) {
		return podadmission.Webhook{}, err
	}
	if uncalled := foreign.UncalledWebhook(refusal); uncalled != "" {
		return findWebhook(ctx, l.client, uncalled), nil
	}
	return podadmission.Webhook{}, nil
}

// findWebhook searches in the order of the calls. Several configurations can use one name.
func findWebhook(ctx context.Context, from client.Reader, name string) podadmission.Webhook {
	for _, kind := range []string{podadmission.Mutating, podadmission.Validating} {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(admissionv1.SchemeGroupVersion.WithKind(kind + "List"))
		_ = from.List(ctx, list) // the name alone helps too
		for _, configuration := range list.Items {
			webhooks, _ := configuration.Object["webhooks"].([]any)
			for _, webhook := range webhooks {
				if fields, _ := webhook.(map[string]any); fields["name"] == name && fields["failurePolicy"] != string(admissionv1.Ignore) {
					return podadmission.Webhook{Name: name, Kind: kind, Configuration: configuration.GetName()}
				}
			}
		}
	}
	return podadmission.Webhook{Name: name}
}
