// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/recovery/clusterkeys"
)

// clusterOfKey returns the Cluster, of either side, whose key an object is; nil for other objects.
func (r *Restoration) clusterOfKey(o *object) *key {
	cluster := key{clusterKind.GroupKind(), o.GetNamespace(), clusterkeys.ClusterOf(o.GetName())}
	if !is(o, secretKind) || r.m.source.byKey[cluster] == nil && r.m.target.byKey[cluster] == nil {
		return nil
	}
	return &cluster
}

// decideKey lets a key return only if it fits the running nodes.
func (r *Restoration) decideKey(ctx context.Context, change *Change, cluster key, why demand) error {
	current := change.current
	var present *corev1.Secret
	if current != nil {
		if current.GetDeletionTimestamp() != nil {
			return fmt.Errorf("%s is being deleted; repeat the command when it is gone", change.Object)
		} else if equality.Semantic.DeepEqual(current.Object["data"], change.saved.Object["data"]) {
			return nil
		}
		present = typed[corev1.Secret](current)
	}
	comparison, err := r.compare(ctx, cluster)
	if err != nil {
		return err
	}
	fitted, err := comparison.Fit(ctx, typed[corev1.Secret](change.saved), present)
	whole := r.whole[r.m.source.unitOf[r.m.source.byKey[cluster]]]
	switch {
	case err != nil && present != nil && why != byName && !whole:
		change.Action, change.Note = Keep, "the key in the backup does not fit the running nodes"
	case err != nil:
		return fmt.Errorf("%s does not fit: %w", change.Object, err)
	case present != nil && equality.Semantic.DeepEqual(present.Data, fitted.Data):
	case present != nil && current.Object["immutable"] == true:
		change.Action, change.Note = Keep, "it differs, and is immutable; save a copy, because backups may be encrypted with it, delete it, and repeat the command"
		if whole || r.options.Overwrite && why != asNeeded {
			return fmt.Errorf("%s exists: %s", change.Object, change.Note)
		}
	case present != nil && whole && !r.options.Overwrite:
		return fmt.Errorf("%s exists with another key than the cluster in the backup has; --overwrite replaces it", change.Object)
	case present != nil && (!r.options.Overwrite || why == asNeeded):
		change.Action, change.Note = Keep, differs
	default:
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(fitted)
		change.Action, change.wanted.Object["data"] = Create, fields["data"]
		if present != nil {
			change.Action, change.wanted.Object["type"] = Overwrite, current.Object["type"] // no update can change it
		}
		return err
	}
	return nil
}

func (r *Restoration) compare(ctx context.Context, cluster key) (_ *clusterkeys.Comparison, err error) {
	if r.comparisons[cluster] != nil {
		return r.comparisons[cluster], nil
	}
	var current, saved *clusterv1.Cluster
	root := r.m.source.byKey[cluster]
	if root != nil {
		saved = typed[clusterv1.Cluster](root)
	}
	if found := r.m.target.byKey[cluster]; found != nil && !r.whole[r.m.source.unitOf[root]] {
		if err := checkSettled(found); err != nil {
			return nil, err
		}
		current = typed[clusterv1.Cluster](found)
	}
	r.comparisons[cluster], err = r.options.Keys.Compare(ctx, current, saved, func(name string) *corev1.Secret {
		if o := r.m.source.byKey[key{secretKind.GroupKind(), cluster.namespace, name}]; o != nil {
			return typed[corev1.Secret](o)
		}
		return nil
	})
	return r.comparisons[cluster], err
}
