// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/kube"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/cli-runtime/pkg/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

const releaseNameAnnotation, releaseNamespaceAnnotation = "meta.helm.sh/release-name", "meta.helm.sh/release-namespace"

// keptAnnotation marks a claim or its namespace that a release has left for its data. The next release with that object adopts it.
const keptAnnotation = "slipway.dev/kept-for-data"

// claimsOf returns the bound claims that the deletion of objects would take along, divided by the rule for losses.
func (o *operation) claimsOf(deleted kube.ResourceList) (kept, lost []corev1.PersistentVolumeClaim, _ error) {
	if len(deleted) == 0 {
		return nil, nil, nil
	}
	claims, err := o.clients.CoreV1().PersistentVolumeClaims("").List(context.Background(), metav1.ListOptions{})
	if err != nil {
		return nil, nil, client.IgnoreNotFound(err)
	}
	for _, claim := range claims.Items {
		if claim.Spec.VolumeName == "" || !slices.ContainsFunc(deleted, func(one *resource.Info) bool { return contains(one, claim) || owns(one, claim) }) {
			continue
		}
		switch volume, err := o.clients.CoreV1().PersistentVolumes().Get(context.Background(), claim.Spec.VolumeName, metav1.GetOptions{}); {
		case apierrors.IsNotFound(err):
		case err != nil:
			return nil, nil, fmt.Errorf("read the volume of claim %s: %w", claim.Name, err)
		case losses.Allowed(losses.OfClaim(volume)):
			lost = append(lost, claim)
		default:
			kept = append(kept, claim)
		}
	}
	return kept, lost, nil
}

func kindOf(one *resource.Info) string { return one.Mapping.GroupVersionKind.GroupKind().String() }

// contains reports whether an object is the claim or its namespace.
func contains(one *resource.Info, claim corev1.PersistentVolumeClaim) bool {
	return kindOf(one) == "Namespace" && one.Name == claim.Namespace ||
		kindOf(one) == "PersistentVolumeClaim" && one.Namespace == claim.Namespace && one.Name == claim.Name
}

// owns also counts the CRD of an owner. The claim of a Pod is an ephemeral volume.
func owns(one *resource.Info, claim corev1.PersistentVolumeClaim) bool {
	return slices.ContainsFunc(claim.OwnerReferences, func(owner metav1.OwnerReference) bool {
		kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
		if kindOf(one) == "CustomResourceDefinition.apiextensions.k8s.io" {
			return textAt(one, "spec", "group") == kind.Group && textAt(one, "spec", "names", "kind") == kind.Kind
		}
		return kind.Kind != "Pod" && kind.String() == kindOf(one) && owner.Name == one.Name && cmp.Or(one.Namespace, claim.Namespace) == claim.Namespace
	})
}

func textAt(one *resource.Info, path ...string) (text string) {
	if object, ok := one.Object.(*unstructured.Unstructured); ok {
		text, _, _ = unstructured.NestedString(object.Object, path...)
	}
	return text
}

func withoutKept(list kube.ResourceList) kube.ResourceList {
	return list.Filter(func(one *resource.Info) bool {
		return textAt(one, "metadata", "annotations", kube.ResourcePolicyAnno) != kube.KeepPolicy
	})
}

// spare returns the objects that must stay for guarded claims, and separates these claims from owners that are deleted.
func (o *operation) spare(deleted kube.ResourceList) (spared kube.ResourceList, _ error) {
	kept, _, err := o.claimsOf(deleted)
	for _, claim := range kept {
		for _, one := range deleted {
			// An uninstallation reads the policy keep from the manifest, and an upgrade from the cluster.
			if owns(one, claim) && (len(withoutKept(kube.ResourceList{one})) > 0 || liveAnnotations(one)[kube.ResourcePolicyAnno] != kube.KeepPolicy) {
				err = errors.Join(err, o.disown(claim, one))
			} else if contains(one, claim) {
				spared, err = append(spared, one), errors.Join(err, merge(one, `{"metadata":{"annotations":{"`+keptAnnotation+`":"true"}}}`))
			}
		}
	}
	return spared, err
}

func (o *operation) disown(claim corev1.PersistentVolumeClaim, owner *resource.Info) error {
	if kindOf(owner) == "StatefulSet.apps" { // its controller would add the reference again
		if err := merge(owner, `{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Retain"}}}`); err != nil {
			return err
		}
	}
	_, err := o.clients.CoreV1().PersistentVolumeClaims(claim.Namespace).Patch(context.Background(), claim.Name, types.MergePatchType,
		[]byte(`{"metadata":{"ownerReferences":null}}`), metav1.PatchOptions{})
	return err
}

// adopt gives this release the objects of its manifest that any release has left for their data.
func (o *operation) adopt(wanted kube.ResourceList) (err error) {
	for _, one := range wanted.Filter(wasSpared) {
		err = errors.Join(err, merge(one, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q,%q:%q,%q:null}}}`,
			releaseNameAnnotation, o.Name, releaseNamespaceAnnotation, o.Namespace, keptAnnotation)))
	}
	return err
}

func wasSpared(one *resource.Info) bool {
	return (kindOf(one) == "Namespace" || kindOf(one) == "PersistentVolumeClaim") && liveAnnotations(one)[keptAnnotation] != ""
}

// liveAnnotations leaves errors to Helm, which reads the object again.
func liveAnnotations(one *resource.Info) map[string]string {
	if object, err := helperFor(one).Get(one.Namespace, one.Name); err == nil {
		return object.(metav1.Object).GetAnnotations()
	}
	return nil
}

// Delete spares guarded claims also for hooks, which Helm deletes before it creates them again, and for cleanupOnFail.
func (c *objects) Delete(list kube.ResourceList, policy metav1.DeletionPropagation) (*kube.Result, []error) {
	spared, err := c.spare(list.Filter(func(one *resource.Info) bool {
		return !strings.Contains(textAt(one, "metadata", "annotations", releasev1.HookDeleteAnnotation), string(releasev1.HookSucceeded)) // scratch space
	}))
	if err != nil {
		return &kube.Result{}, []error{err}
	}
	c.spared, list = append(c.spared, spared...), list.Difference(spared)
	if len(list) == 0 {
		return &kube.Result{}, nil
	}
	return c.Client.Delete(list, policy)
}

func (c *objects) Create(list kube.ResourceList, options ...kube.ClientCreateOption) (*kube.Result, error) {
	if err := c.checkFields(list); err != nil || len(list.Difference(c.spared)) == 0 {
		return &kube.Result{}, err
	}
	return c.Client.Create(list.Difference(c.spared), options...)
}

func helperFor(one *resource.Info) *resource.Helper {
	return resource.NewHelper(one.Client, one.Mapping).WithFieldManager(kube.ManagedFieldsManager)
}

func merge(one *resource.Info, patch string) error {
	_, err := helperFor(one).Patch(one.Namespace, one.Name, types.MergePatchType, []byte(patch), nil)
	return client.IgnoreNotFound(err)
}

// predictClaims compares two manifests.
func (o *operation) predictClaims(from, to string, result *helm.Rendered) error {
	before, errBefore := o.objects.buildKnown(from)
	after, errAfter := o.objects.buildKnown(to)
	kept, lost, err := o.claimsOf(withoutKept(before.Difference(after)))
	for _, claim := range kept {
		result.KeptClaims = append(result.KeptClaims, claim.Namespace+"/"+claim.Name)
	}
	for _, claim := range lost {
		result.LostClaims = append(result.LostClaims, claim.Namespace+"/"+claim.Name)
	}
	return cmp.Or(errBefore, errAfter, err)
}
