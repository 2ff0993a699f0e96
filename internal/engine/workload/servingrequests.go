// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"cmp"
	"slices"
	"sync"

	certificatesv1 "k8s.io/api/certificates/v1"
	"k8s.io/apimachinery/pkg/fields"
	certificatesclient "k8s.io/client-go/kubernetes/typed/certificates/v1"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials/kubeletserving"
)

var _ engine.ServingRequests = (*Connections)(nil)

// servingRequests is a link's cache of the requests for serving certificates of kubelets.
type servingRequests struct {
	start sync.Once
	store toolscache.Store
	err   error
}

// PendingServingRequests implements engine.ServingRequests.
func (c *Connections) PendingServingRequests(cluster engine.Key) (pending []*certificatesv1.CertificateSigningRequest, _ error) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil, err
	}
	requests := &link.requests
	requests.start.Do(func() {
		requests.store, requests.err = link.watchServingRequests(func(any) { c.events.publish(engine.WorkloadEvent{Cluster: cluster, Addons: true}) })
	})
	if requests.err != nil {
		return nil, requests.err
	}
	for _, object := range requests.store.List() {
		if request, ok := object.(*certificatesv1.CertificateSigningRequest); ok && kubeletserving.Pending(request) {
			pending = append(pending, request)
		}
	}
	slices.SortFunc(pending, func(a, b *certificatesv1.CertificateSigningRequest) int { return cmp.Compare(a.Name, b.Name) })
	return pending, nil
}

func (l *link) watchServingRequests(changed func(any)) (toolscache.Store, error) {
	api, err := certificatesclient.NewForConfigAndClient(l.config, l.httpClient)
	if err != nil {
		return nil, err
	}
	store, informer := toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: toolscache.NewListWatchFromClient(api.RESTClient(), "certificatesigningrequests", "", fields.ParseSelectorOrDie(kubeletserving.Selector)),
		ObjectType:    &certificatesv1.CertificateSigningRequest{},
		Handler:       toolscache.ResourceEventHandlerFuncs{AddFunc: changed, UpdateFunc: func(_, object any) { changed(object) }, DeleteFunc: changed},
		Transform: func(object any) (any, error) {
			if request, ok := object.(*certificatesv1.CertificateSigningRequest); ok {
				request.ManagedFields, request.Annotations, request.Status.Certificate = nil, nil, nil
			}
			return object, nil
		},
	})
	go informer.RunWithContext(l.running)
	return store, nil
}
