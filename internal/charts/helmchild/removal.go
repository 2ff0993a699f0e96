// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/kube"
	"helm.sh/helm/v4/pkg/release"
	releasecommon "helm.sh/helm/v4/pkg/release/common"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	"helm.sh/helm/v4/pkg/storage/driver"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// uninstall keeps the release until its objects are deleted. Helm skips an object that it cannot read, and reports success.
func (o *operation) uninstall() error {
	if len(o.history) == 0 {
		return nil
	}
	o.prepared()
	o.objects.skipUnknown = true
	all, err := o.objects.buildKnown(o.history[0].Manifest)
	if err != nil {
		return err
	}
	spared, err := o.spare(all)
	if err != nil {
		return fmt.Errorf("keep the claims of local volumes: %w", err)
	}
	all, o.objects.hides = all.Difference(spared), spared.Contains
	deleter := &deletions{objects: o.objects}
	var skipped error
	o.config.KubeClient = deleter
	o.config.Releases.Driver = checkedRemoval{o.config.Releases.Driver, sync.OnceValue(func() error {
		skipped = o.checkSkipped(all.Difference(deleter.done))
		return skipped
	})}
	a := action.NewUninstall(o.config)
	a.Timeout, a.WaitStrategy, a.DisableHooks = o.Timeout(), o.waitStrategy(o.Options.Wait), o.Options.DisableHooks
	if options := o.Options.Uninstall; options != nil {
		a.KeepHistory, a.Description = options.KeepHistory, options.Description
	}
	if _, err = a.Run(o.Name); err != nil && deleter.failure != nil {
		err = fmt.Errorf("%w: %w", err, deleter.failure)
	}
	return cmp.Or(skipped, err)
}

// checkSkipped accepts objects that the chart keeps, that are gone, or that have another owner.
func (o *operation) checkSkipped(skipped kube.ResourceList) error {
	for _, one := range skipped {
		wanted, _ := meta.NewAccessor().Annotations(one.Object) // built objects have metadata
		if _, kept := wanted[kube.ResourcePolicyAnno]; kept || one.Name == "" {
			continue
		}
		name := strings.ToLower(one.Mapping.GroupVersionKind.Kind) + "/" + one.Name
		if err := one.Get(); apierrors.IsNotFound(err) {
			continue
		} else if err != nil {
			return fmt.Errorf("%s was not deleted: %w", name, err)
		}
		live, ok := one.Object.(metav1.Object)
		ofRelease := ok && live.GetLabels()["app.kubernetes.io/managed-by"] == "Helm" &&
			live.GetAnnotations()[releaseNameAnnotation] == o.Name && live.GetAnnotations()[releaseNamespaceAnnotation] == o.Namespace
		if ofRelease {
			return fmt.Errorf("%s was not deleted, because Helm could not read it", name)
		}
	}
	return nil
}

// deletions records what Helm deletes, and the errors, which Helm only logs.
type deletions struct {
	*objects
	done    kube.ResourceList
	failure error
}

func (d *deletions) Delete(list kube.ResourceList, policy metav1.DeletionPropagation) (*kube.Result, []error) {
	result, failures := d.objects.Delete(list, policy)
	d.failure = errors.Join(failures...)
	if d.failure == nil {
		d.done = append(d.done, list...)
	}
	return result, failures
}

// checkedRemoval runs a check before the writes that end a release.
type checkedRemoval struct {
	driver.Driver
	check func() error
}

func (r checkedRemoval) Delete(key string) (release.Releaser, error) {
	if err := r.check(); err != nil {
		return nil, err
	}
	return r.Driver.Delete(key)
}

func (r checkedRemoval) Update(key string, one release.Releaser) error {
	if revision, ok := one.(*releasev1.Release); ok && revision.Info.Status == releasecommon.StatusUninstalled {
		if err := r.check(); err != nil {
			return err
		}
	}
	return r.Driver.Update(key, one)
}
