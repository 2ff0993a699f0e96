// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"context"
	"fmt"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// syncTimeout is below the 30 seconds that the API server waits for a conversion.
const syncTimeout = 20 * time.Second

// InstalledCRDs watches the metadata of the CRDs of a management cluster.
type InstalledCRDs struct {
	informer toolscache.SharedIndexInformer
}

// WatchCRDs watches until the context ends.
func WatchCRDs(ctx context.Context, config *rest.Config) (*InstalledCRDs, error) {
	c, err := metadata.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("connect to watch CRDs: %w", err)
	}
	resource := apiextensionsv1.SchemeGroupVersion.WithResource("customresourcedefinitions")
	informer := metadatainformer.NewFilteredMetadataInformer(c, resource, "", 0, nil, nil).Informer()
	go informer.RunWithContext(ctx)
	return &InstalledCRDs{informer}, nil
}

// get waits for the first list, because the API server caches the result of a conversion until the object changes.
func (c *InstalledCRDs) get(name string) *metav1.PartialObjectMetadata {
	if !c.informer.HasSynced() {
		ctx, cancel := context.WithTimeout(context.Background(), syncTimeout)
		defer cancel()
		toolscache.WaitForCacheSync(ctx.Done(), c.informer.HasSynced)
	}
	item, _, _ := c.informer.GetStore().GetByKey(name) // a store in memory has no errors
	crd, _ := item.(*metav1.PartialObjectMetadata)
	return crd
}

// Version is a conversion.Versions. Clients of v1beta1 get the version that follows their contract, if there is one.
func (c *InstalledCRDs) Version(kind schema.GroupKind) string {
	crd := c.get(contract.CRDName(kind))
	if crd == nil {
		return ""
	}
	_, version, found := contract.ServedVersion(map[string]string{ContractLabel: crd.Labels[ContractLabel]})
	if !found {
		_, version, _ = contract.ServedVersion(crd.Labels)
	}
	return version
}
