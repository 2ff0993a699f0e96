// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"cmp"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/kube"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/cli-runtime/pkg/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// objects is Helm's client for the objects of a chart.
type objects struct {
	*kube.Client
	// skipUnknown omits objects whose CRD is missing: a prediction installs none, and a removal may come after the CRD's.
	skipUnknown bool
	// attempts are the manifests of the failed revisions since the last successful one.
	attempts []string
	mapper   meta.ResettableRESTMapper
	spare    func(deleted kube.ResourceList) (kube.ResourceList, error)
	spared   kube.ResourceList
	adopt    func(wanted kube.ResourceList) error
	// rendered runs before Helm first needs the kinds of a manifest.
	rendered func() error
	// hides selects objects that Helm must not see; may be nil.
	hides func(*resource.Info) bool
	// outdated are the CRDs that differed from the chart's, and patience is the time that the API server gets to load upgraded ones.
	outdated kube.ResourceList
	patience time.Duration
}

func (c *objects) Build(reader io.Reader, validate bool) (kube.ResourceList, error) {
	if !c.skipUnknown {
		if err := c.rendered(); err != nil {
			return nil, err
		}
		built, err := c.Client.Build(reader, validate)
		return built, cmp.Or(err, c.adopt(built))
	}
	manifest, err := io.ReadAll(reader)
	if err != nil {
		return nil, err
	}
	built, err := c.buildKnown(string(manifest))
	return built.Filter(func(one *resource.Info) bool { return c.hides == nil || !c.hides(one) }), err
}

func (c *objects) buildKnown(manifest string) (kube.ResourceList, error) {
	var all kube.ResourceList
	for _, document := range documents(manifest) {
		built, err := c.Client.Build(strings.NewReader(document), false)
		if err != nil && !foreign.KindNotServed(err) {
			return nil, err
		}
		all = append(all, built...)
	}
	return all, nil
}

func documents(manifest string) []string {
	parts := releaseutil.SplitManifests(manifest)
	ordered := make([]string, len(parts))
	for i := range ordered {
		ordered[i] = parts[fmt.Sprint("manifest-", i)]
	}
	return ordered
}

// existsAsHook is false for an object of the same name that no hook has created.
func (c *objects) existsAsHook(manifest string) (bool, error) {
	built, err := c.buildKnown(manifest)
	if err != nil || len(built) != 1 || built[0].Name == "" {
		return false, err
	}
	if err := built[0].Get(); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	annotations, err := meta.NewAccessor().Annotations(built[0].Object)
	return annotations[releasev1.HookAnnotation] != "", err
}

// Update also undoes the fields of failed attempts. Helm compares only with the last successful revision, so the return
// to a good version would keep a field that the broken one has added, and all its changes of custom resources.
func (c *objects) Update(originals, targets kube.ResourceList, options ...kube.ClientUpdateOption) (*kube.Result, error) {
	if err := c.checkFields(targets); err != nil {
		return &kube.Result{}, err
	}
	spared, err := c.spare(originals.Difference(targets))
	if err != nil {
		return &kube.Result{}, err
	}
	originals = originals.Difference(spared)
	for _, manifest := range slices.Compact(slices.Clone(c.attempts)) {
		attempted, err := c.buildKnown(manifest)
		if err != nil {
			return &kube.Result{}, err
		}
		for i, original := range originals {
			if other := attempted.Get(original); other != nil {
				originals[i] = withFieldsOf(original, other)
			}
		}
	}
	if len(c.attempts) > 0 {
		options = append(options, kube.ClientUpdateOptionThreeWayMergeForUnstructured(true))
	}
	return c.Client.Update(originals, targets, options...)
}

// withFieldsOf ignores a malformed attempt, which the API server has not accepted either.
func withFieldsOf(original, attempt *resource.Info) *resource.Info {
	base, baseOK := original.Object.DeepCopyObject().(*unstructured.Unstructured)
	added, addedOK := attempt.Object.DeepCopyObject().(*unstructured.Unstructured)
	if !baseOK || !addedOK {
		return original
	}
	typed := kube.AsVersioned(original)
	if reflect.TypeOf(typed) != reflect.TypeOf(kube.AsVersioned(attempt)) {
		return original
	}
	var err error
	if _, custom := typed.(*unstructured.Unstructured); custom {
		base.Object = loader.MergeMaps(added.Object, base.Object)
	} else if base.Object, err = strategicpatch.StrategicMergeMapPatch(base.Object, added.Object, typed); err != nil {
		return original
	}
	merged := *original
	merged.Object = base
	return &merged
}
