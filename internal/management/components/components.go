// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

const (
	crdKind        = "CustomResourceDefinition"
	deploymentKind = "Deployment"
	namespaceKind  = "Namespace"
)

// Components are the objects of one release of a provider.
type Components struct {
	// Name is the value of the label cluster.x-k8s.io/provider, such as infrastructure-aws.
	Name, Version, Namespace string
	Objects                  []*unstructured.Unstructured
	// source is the place from which the components were read.
	source Source
	// manager is the name of the Deployment with the provider's controllers.
	manager string
	// certificatesExpire and bundles are set if Slipway has issued certificates. bundles has the authority of each
	// Certificate by namespace/name, in base64.
	certificatesExpire metav1.Time
	bundles            map[string]string
	// loopback is the URL of the webhooks of the manager's program; empty for a Pod.
	loopback string
}

// Parse reads published components, fills in their variables, and labels the objects as clusterctl does.
func Parse(raw []byte, source Source, lookup func(string) (string, bool)) (*Components, error) {
	text, err := manifest.Text(raw)
	if err != nil {
		return nil, err
	}
	if text, err = substitute(text, lookup); err != nil {
		return nil, err
	}
	content, err := manifest.Read([]byte(text))
	if err != nil {
		return nil, err
	}
	c := &Components{Name: source.Name, Version: source.Version, source: source}
	for _, object := range content.Objects {
		c.Objects = append(c.Objects, object.Unstructured)
		c.Name = cmp.Or(c.Name, object.GetLabels()[clusterv1.ProviderNameLabel])
	}
	if err := c.identify(); err != nil {
		return nil, err
	}
	if _, err := contractOf(metadataOf(c.ofKind(crdKind))); err != nil {
		return nil, fmt.Errorf("%s %s %w; install a newer release of it", c.Name, c.Version, err)
	}
	for _, object := range c.Objects {
		object.SetLabels(labels.Merge(object.GetLabels(), c.labels()))
		if object.GetKind() == crdKind {
			object.SetAnnotations(labels.Merge(object.GetAnnotations(), labels.Set{clusterv1.ProviderStateAnnotation: clusterv1.ProviderInstalled}))
		}
	}
	if len(c.ofKind(namespaceKind)) == 0 {
		c.Objects = append(c.Objects, c.newObject("v1", namespaceKind, "", c.Namespace))
	}
	return c, nil
}

// identify completes the name, the namespace and the version from the objects.
func (c *Components) identify() error {
	deployments, err := c.deployments()
	switch prefix, _ := splitName(c.Name); {
	case err != nil:
		return err
	case slices.Contains(CoreProviders, c.Name):
		return builtInError(c.Name)
	case len(deployments) == 0:
		return errors.New("it has no Deployment, so these are not the components of a provider; their file has a name such as infrastructure-components.yaml")
	case prefix == "" || len(validation.IsDNS1123Label(c.Name)) > 0:
		return fmt.Errorf("its label %s is %q, not a name such as infrastructure-aws; give the name with --name", clusterv1.ProviderNameLabel, c.Name)
	}
	manager := c.findManager(deployments)
	c.Namespace, c.manager = manager.Namespace, manager.Name
	if c.Namespace == "" {
		return fmt.Errorf("its Deployment %s has no namespace; use the components that the provider publishes", manager.Name)
	}
	image, tag := imageOf(manager)
	if c.Version == "" && isVersion(tag) {
		c.Version = tag
	}
	if !isVersion(c.Version) {
		return fmt.Errorf("neither its address nor its image %s shows its version; give it as in --version v1.2.3", image)
	}
	return nil
}

func (c *Components) labels() labels.Set { return providerLabels(c.Name) }

func providerLabels(name string) labels.Set {
	return labels.Set{clusterv1.ProviderNameLabel: name, clusterv1.ClusterctlLabel: ""}
}

func (c *Components) newObject(apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind}}
	object.SetNamespace(namespace)
	object.SetName(name)
	object.SetLabels(c.labels())
	return object
}

func (c *Components) ofKind(kind string) []*unstructured.Unstructured {
	return slices.DeleteFunc(slices.Clone(c.Objects), func(object *unstructured.Unstructured) bool { return object.GetKind() != kind })
}

// deployments returns copies, each with at least one container.
func (c *Components) deployments() ([]*appsv1.Deployment, error) {
	var all []*appsv1.Deployment
	for _, object := range c.ofKind(deploymentKind) {
		deployment := &appsv1.Deployment{}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, deployment); err != nil {
			return nil, fmt.Errorf("its Deployment %s is invalid: %w; check the values of the variables", object.GetName(), err)
		}
		if len(deployment.Spec.Template.Spec.Containers) == 0 {
			return nil, fmt.Errorf("its Deployment %s has no container", object.GetName())
		}
		all = append(all, deployment)
	}
	return all, nil
}

func metadataOf(objects []*unstructured.Unstructured) []metav1.Object {
	var all []metav1.Object
	for _, object := range objects {
		all = append(all, object)
	}
	return all
}

// contractOf returns the newest contract of CRDs; empty if they name none, as the ones of add-on providers.
func contractOf(crds []metav1.Object) (string, error) {
	newest, other := "", ""
	for _, crd := range crds {
		supported, _, _ := contract.ServedVersion(crd.GetLabels())
		newest = max(newest, supported)
		for label := range crd.GetLabels() {
			if version, found := strings.CutPrefix(label, clusterv1.GroupVersion.Group+"/v1"); found {
				other = max(other, "v1"+version)
			}
		}
	}
	if newest == "" && other != "" {
		return other, fmt.Errorf("follows the contract %s, and Slipway supports %s and %s", other, contract.V1Beta1, contract.V1Beta2)
	}
	return newest, nil
}
