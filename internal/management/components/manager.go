// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/components/program"
)

// findManager returns the Deployment with the provider's controllers. Others may precede it and also call their container
// manager, as Azure Service Operator does. Each sign, from the strongest, keeps the candidates that have it.
func (c *Components) findManager(candidates []*appsv1.Deployment) *appsv1.Deployment {
	for _, sign := range []func(*appsv1.Deployment) bool{
		func(d *appsv1.Deployment) bool { return d.Spec.Template.Labels[clusterv1.ProviderNameLabel] != "" },
		func(d *appsv1.Deployment) bool { return d.Labels[clusterv1.ProviderNameLabel] != "" },
		func(d *appsv1.Deployment) bool {
			return c.grants(d, func(rule rbacv1.PolicyRule) bool {
				return slices.Contains(rule.APIGroups, clusterv1.GroupVersion.Group)
			})
		},
		func(d *appsv1.Deployment) bool { _, tag := imageOf(d); return tag == c.Version },
		func(d *appsv1.Deployment) bool {
			return program.Manager(&d.Spec.Template.Spec).Name == program.ManagerName
		},
	} {
		if slices.ContainsFunc(candidates, sign) {
			candidates = slices.DeleteFunc(slices.Clone(candidates), func(d *appsv1.Deployment) bool { return !sign(d) })
		}
	}
	return candidates[0]
}

// imageOf returns the image of a Deployment's manager without its digest, and the tag in it.
func imageOf(d *appsv1.Deployment) (image, tag string) {
	image, _, _ = strings.Cut(program.Manager(&d.Spec.Template.Spec).Image, "@")
	return image, image[strings.LastIndex(image, ":")+1:]
}

// grants reports whether the components give the service account of a Deployment such a rule in all namespaces.
func (c *Components) grants(d *appsv1.Deployment, wanted func(rbacv1.PolicyRule) bool) bool {
	account := rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: d.Namespace, Name: cmp.Or(d.Spec.Template.Spec.ServiceAccountName, "default")}
	bound := map[string]bool{}
	for _, binding := range typedObjects[rbacv1.ClusterRoleBinding](c, "ClusterRoleBinding") {
		bound[binding.RoleRef.Name] = bound[binding.RoleRef.Name] || slices.Contains(binding.Subjects, account)
	}
	return slices.ContainsFunc(typedObjects[rbacv1.ClusterRole](c, "ClusterRole"), func(role rbacv1.ClusterRole) bool {
		return bound[role.Name] && slices.ContainsFunc(role.Rules, wanted)
	})
}

// typedObjects leaves out invalid objects, which the API server reports.
func typedObjects[T any](c *Components, kind string) []T {
	var all []T
	for _, object := range c.ofKind(kind) {
		var typed T
		if runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &typed) == nil {
			all = append(all, typed)
		}
	}
	return all
}

// editDeployments changes each Deployment.
func (c *Components) editDeployments(edit func(*appsv1.Deployment) error) error {
	deployments, err := c.deployments()
	if err != nil {
		return err
	}
	for i, object := range c.ofKind(deploymentKind) {
		if err := edit(deployments[i]); err != nil {
			return err
		}
		if object.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(deployments[i]); err != nil {
			return err
		}
	}
	return nil
}

// editManager changes the Deployment with the provider's controllers.
func (c *Components) editManager(edit func(*appsv1.Deployment, *corev1.Container) error) error {
	return c.editDeployments(func(d *appsv1.Deployment) error {
		if d.Namespace != c.Namespace || d.Name != c.manager {
			return nil
		}
		return edit(d, program.Manager(&d.Spec.Template.Spec))
	})
}
