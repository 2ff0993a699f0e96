// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
)

// addonSurvey exists only for clusters that select add-ons.
type addonSurvey struct {
	start  sync.Once
	reader client.WithWatch
	err    error
}

// AddonReader returns an uncached reader outside the link's rate limit. The first call on a connection starts the watches of Slipway's
// add-ons and of the user's own installations, whose changes Subscribe reports.
func (c *Connections) AddonReader(cluster engine.Key) (client.Reader, error) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil, err
	}
	survey := &link.addons.survey
	survey.start.Do(func() {
		config := rest.CopyConfig(link.config)
		config.RateLimiter, config.QPS = nil, -1
		survey.reader, survey.err = client.NewWithWatch(config, client.Options{HTTPClient: link.httpClient, Mapper: link.client.RESTMapper()})
		if survey.err == nil {
			survey.follow(link.running, func() {
				link.addons.signal()
				c.events.publish(engine.WorkloadEvent{Cluster: cluster, Addons: true})
			})
		}
	})
	return survey.reader, survey.err
}

func (s *addonSurvey) follow(ctx context.Context, signal func()) {
	follow := func(kind schema.GroupVersionKind, matters func(metav1.Object) bool, options ...client.ListOption) {
		go watchAddons(ctx, func(ctx context.Context, _ metav1.ListOptions) (watch.Interface, error) {
			list := &metav1.PartialObjectMetadataList{}
			list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
			return s.reader.Watch(ctx, list, options...)
		}, matters, signal)
	}
	all, ours := func(metav1.Object) bool { return true }, client.HasLabels{addons.Label}
	follow(appsv1.SchemeGroupVersion.WithKind("Deployment"), all, ours)
	follow(appsv1.SchemeGroupVersion.WithKind("DaemonSet"), all, ours)
	follow(addons.ClassKind, all)
	follow(addons.CRDKind, all, client.MatchingFields{"metadata.name": "ipaddresspools.metallb.io"})
	follow(addons.APIServiceKind, all, client.MatchingFields{"metadata.name": addons.MetricsAPI})
	follow(addons.WebhookKind, all, client.MatchingFields{"metadata.name": addons.MetalLBWebhook})
	follow(corev1.SchemeGroupVersion.WithKind("Service"), func(service metav1.Object) bool {
		return service.GetName() == addons.UsersMetricsService || addons.OtherBalancer(service) != "" || addons.HasNodeStatus(service)
	})
}
