// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/kube"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/cli-runtime/pkg/resource"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// changedCRDs returns the CRDs of the folder crds that the cluster has with other versions or schemas, or lacks before an upgrade.
// Disabled subcharts do not count.
func (o *operation) changedCRDs() (changed kube.ResourceList, _ error) {
	if len(o.chart.CRDObjects()) == 0 || o.Options.SkipCRDs && !o.Options.Install.IncludeCRDs {
		return nil, nil
	}
	enabled, err := loader.LoadArchive(bytes.NewReader(o.Payload)) // the next call changes the chart
	if err == nil {
		err = chartutil.ProcessDependencies(enabled, copyMaps(o.values))
	}
	if err != nil {
		return nil, err
	}
	for _, file := range enabled.CRDObjects() {
		built, err := o.objects.buildKnown(string(file.File.Data))
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", file.Name, err)
		}
		for _, one := range built {
			live, err := helperFor(one).Get(one.Namespace, one.Name)
			if client.IgnoreNotFound(err) != nil {
				return nil, err
			}
			if err != nil && len(o.history) > 0 || err == nil && !equality.Semantic.DeepEqual(versionsOf(live), versionsOf(one.Object)) {
				changed = append(changed, one)
			}
		}
	}
	return changed, nil
}

func versionsOf(object runtime.Object) []apiextensionsv1.CustomResourceDefinitionVersion {
	var crd apiextensionsv1.CustomResourceDefinition
	text, _ := json.Marshal(object) // it was decoded from JSON
	_ = json.Unmarshal(text, &crd)  // the API server reports an invalid one
	return crd.Spec.Versions
}

// prepareCRDs upgrades changed CRDs on request. Otherwise it makes sure that the earlier ones drop no field of the new revision.
func (o *operation) prepareCRDs() error {
	changed, err := o.changedCRDs()
	if err != nil || len(changed) == 0 {
		return err
	}
	o.objects.outdated = changed
	if !o.Options.Upgrade.CRDs {
		return nil
	}
	for _, one := range changed {
		text, err := json.Marshal(one.Object)
		if err == nil {
			_, err = helperFor(one).Patch(one.Namespace, one.Name, types.ApplyPatchType, text, &metav1.PatchOptions{Force: new(true)})
		}
		if err != nil {
			return fmt.Errorf("upgrade CRD %s: %w", one.Name, err)
		}
	}
	waiter, err := o.objects.GetWaiter(kube.LegacyStrategy)
	if err == nil {
		err = waiter.Wait(changed, time.Minute)
	}
	o.objects.mapper.Reset()
	o.objects.patience = 10 * time.Second
	return err
}

// checkFields asks the API server, which otherwise drops unknown fields of custom resources silently.
func (c *objects) checkFields(targets kube.ResourceList) error {
	for _, one := range targets {
		crd := one.Mapping.Resource.GroupResource().String()
		at := slices.IndexFunc(c.outdated, func(other *resource.Info) bool { return other.Name == crd })
		if at < 0 {
			continue
		}
		for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
			_, err := helperFor(one).DryRun(true).WithFieldValidation(metav1.FieldValidationStrict).Create(one.Namespace, false, one.Object)
			if !apierrors.IsBadRequest(err) || !definesUnknownField(c.outdated[at], err) {
				break
			}
			if time.Since(began) >= c.patience {
				return fmt.Errorf("the cluster's CRD %s would drop fields; to upgrade it from the chart, set options.upgrade.crds to true: %w", crd, err)
			}
		}
	}
	return nil
}

// definesUnknownField is false for a stray field, which the chart's CRD would drop too.
func definesUnknownField(crd *resource.Info, refusal error) bool {
	schemas, _ := json.Marshal(crd.Object) // it was decoded from JSON
	return slices.ContainsFunc(foreign.UnknownFields(refusal), func(name string) bool { return bytes.Contains(schemas, []byte(`"`+name+`":{`)) })
}

// checkSuccessor validates the objects of an installation whose predecessor still exists. The new namespace may not, so they are tried in
// the earlier one. Only a verdict on the object itself counts: names, ports and quotas become free.
func (o *operation) checkSuccessor(manifest string) error {
	built, err := o.objects.buildKnown(manifest)
	if err == nil && len(o.chart.CRDObjects()) == 0 {
		_, err = o.objects.Client.Build(strings.NewReader(manifest), false) // it fails for a kind that the cluster lacks
	}
	if err != nil {
		return err
	}
	for _, one := range built {
		if object, ok := one.Object.(metav1.Object); ok && one.Namespace == o.Namespace {
			one.Namespace = o.Predecessor.Namespace
			object.SetNamespace(one.Namespace)
		}
		_, err := helperFor(one).DryRun(true).Create(one.Namespace, false, one.Object)
		if foreign.Undecodable(err) || apierrors.IsInvalid(err) && !foreign.AlreadyAllocated(err) {
			return err
		}
	}
	if problems := validation.IsDNS1123Label(o.Namespace); len(problems) > 0 {
		return fmt.Errorf("the namespace is invalid: %s", problems[0])
	}
	if !ptr.Deref(o.Options.Install.CreateNamespace, true) {
		_, err = o.clients.CoreV1().Namespaces().Get(context.Background(), o.Namespace, metav1.GetOptions{})
	}
	return err
}

// isNoConflict reports whether an existing object is adopted, or belongs to the release that is removed first.
func (o *operation) isNoConflict(one *resource.Info) bool {
	if o.Predecessor.Name == "" {
		return wasSpared(one)
	}
	marks := liveAnnotations(one)
	return marks[keptAnnotation] != "" || marks[releaseNameAnnotation] == o.Predecessor.Name && marks[releaseNamespaceAnnotation] == o.Predecessor.Namespace &&
		marks[kube.ResourcePolicyAnno] != kube.KeepPolicy
}
