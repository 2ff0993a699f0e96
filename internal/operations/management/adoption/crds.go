// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
)

const clusterCRD = "clusters.cluster.x-k8s.io"

func crdReference(name string) reference {
	return reference{APIVersion: apiextensionsv1.SchemeGroupVersion.String(), Kind: "CustomResourceDefinition", Name: name}
}

// ownCRDs returns Slipway's CRDs for the kinds of the replaced providers.
func (o Options) ownCRDs() []*apiextensionsv1.CustomResourceDefinition {
	var crds []*apiextensionsv1.CustomResourceDefinition
	for _, object := range o.Objects {
		if crd, ok := object.(*apiextensionsv1.CustomResourceDefinition); ok && isReplaced(crd) {
			crds = append(crds, crd)
		}
	}
	return crds
}

// replaceCRDs updates the CRDs whose conversion is not yet Slipway's, and returns the objects that remain to be installed. A server-side
// apply would keep the other conversion's Service and certificate beside the new ones.
func (o Options) replaceCRDs(ctx context.Context, options ...client.UpdateOption) (remaining []client.Object, err error) {
	for _, object := range o.Objects {
		crd, isCRD := object.(*apiextensionsv1.CustomResourceDefinition)
		var live *unstructured.Unstructured
		if isCRD {
			if live, err = crdReference(crd.Name).get(ctx, o.Client); err != nil {
				return nil, err
			}
		}
		switch {
		case live == nil:
			remaining = append(remaining, object)
		case isReplaced(crd): // the CRD of the inventory stays clusterctl's
			content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(crd)
			if err != nil {
				return nil, fmt.Errorf("encode CRD %s: %w", crd.Name, err)
			}
			wanted := &unstructured.Unstructured{Object: content}
			if slices.Equal(conversionTarget(wanted), conversionTarget(live)) {
				remaining = append(remaining, object)
				continue
			}
			annotations := labels.Merge(live.GetAnnotations(), crd.Annotations)
			// cert-manager would overwrite the certificate of Slipway's conversion.
			maps.DeleteFunc(annotations, func(key, _ string) bool { return strings.HasPrefix(key, "cert-manager.io/") })
			wanted.SetAnnotations(annotations)
			wanted.SetLabels(labels.Merge(live.GetLabels(), crd.Labels))
			if err := o.overwriteCRD(ctx, wanted, options...); err != nil {
				return nil, err
			}
		}
	}
	return remaining, nil
}

func conversionTarget(crd *unstructured.Unstructured) []string {
	at := func(path ...string) string {
		return text(crd, append([]string{"spec", "conversion", "webhook", "clientConfig"}, path...)...)
	}
	return []string{at("url"), at("service", "namespace"), at("service", "name")}
}

// overwriteCRD sets the spec, labels and annotations of a CRD. Its objects stay.
func (o Options) overwriteCRD(ctx context.Context, wanted *unstructured.Unstructured, options ...client.UpdateOption) error {
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		live := crdReference(wanted.GetName()).object()
		if err := o.Client.Get(ctx, client.ObjectKeyFromObject(live), live); err != nil {
			return err
		}
		live.Object["spec"] = runtime.DeepCopyJSONValue(wanted.Object["spec"])
		live.SetLabels(wanted.GetLabels())
		live.SetAnnotations(wanted.GetAnnotations())
		return o.Client.Update(ctx, live, append(options, operations.FieldOwner)...)
	})
	if err != nil {
		return fmt.Errorf("replace CRD %s: %w", wanted.GetName(), err)
	}
	return nil
}
