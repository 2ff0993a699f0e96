// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// momentReader lists custom resources as they were at its first list. Otherwise a copy could have a new Machine without its
// infrastructure machine, and forecast its deletion. All custom resources are in one etcd, so they share their resource versions.
type momentReader struct {
	client.Reader
	version string
	// refused is true if the server cannot return that state, as after a compaction. The present one is the next best.
	refused bool
}

func (r *momentReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if r.version != "" && !r.refused {
		exact := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: r.version, ResourceVersionMatch: metav1.ResourceVersionMatchExact}}
		err := r.Reader.List(ctx, list, append(slices.Clip(options), exact)...)
		if err == nil || apierrors.IsForbidden(err) || meta.IsNoMatchError(err) {
			return err
		}
		r.refused = true
	}
	err := r.Reader.List(ctx, list, options...)
	r.version = cmp.Or(r.version, list.GetResourceVersion())
	return err
}
