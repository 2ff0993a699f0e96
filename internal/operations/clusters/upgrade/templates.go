// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// chooseTemplate sets the machine template of an edit: the one that the user named, the old one if it has no image, or
// a copy with the image of the new version.
func (r Request) chooseTemplate(e *Edit, cluster *clusterv1.Cluster, named, flag string, read clustertree.TemplateReader) (note string, err error) {
	if e.Ref == nil {
		if named != "" {
			return "", operations.UsageErrorf("%s: %s refers to no machine template", flag, e.ObjectName())
		}
		return fmt.Sprintf("%s has no machine template: only its version changes.", e.ObjectName()), nil
	}
	kind := clustertree.ReferenceKind(e.Ref)
	if named != "" {
		template, err := read(kind, named)
		if err != nil {
			return "", err
		}
		if template == nil {
			return "", fmt.Errorf("%s: %s %s/%s does not exist; create it first, or omit the flag", flag, kind.Kind, e.Namespace, named)
		}
		e.NewTemplate, e.Image = named, NodeImageOf(template, r.Version)
		return "", nil
	}
	old, err := read(kind, e.OldTemplate)
	if err != nil {
		return "", err
	}
	if old == nil {
		return "", fmt.Errorf("%s refers to %s %s, which does not exist; correct the reference, or choose a template with %s", e.ObjectName(), kind.Kind,
			e.OldTemplate, flag)
	}
	path, image := nodeimages.Path(old), ""
	if path != nil {
		image, _, _ = unstructured.NestedString(old.Object, path...)
	}
	switch {
	case path == nil && r.Image == "" && (kind == clustertree.DevMachineTemplateKind.GroupKind() || kind == clustertree.HostMachineTemplateKind.GroupKind()):
		return "", nil // machines in memory and on Hosts have no image
	case kind == clustertree.HostMachineTemplateKind.GroupKind():
		return "", operations.UsageErrorf("--image: Hosts have no image; omit the flag")
	case path == nil && r.Image != "":
		return "", operations.UsageErrorf("--image: slipway cannot set the image of a %s; create a template yourself, and choose it with %s", kind.Kind, flag)
	case path == nil:
		if warning := imageWarning(old, e.From, r.Version, "create a template with the new image, and choose it with "+flag); warning != "" {
			return warning, nil
		}
		return fmt.Sprintf("%s keeps %s %s, because slipway cannot set the image of this kind; only the version changes. If the template has an image for a "+
			"version, create another template and choose it with %s.",
			e.ObjectName(), kind.Kind, e.OldTemplate, flag), nil
	case image == "" && r.Image == "":
		e.Image = NodeImageOf(old, r.Version)
		return fmt.Sprintf("%s keeps %s %s, which has no image: its machines use the image of their version.", e.ObjectName(), kind.Kind, e.OldTemplate), nil
	}
	return "", r.copyTemplate(e, cluster, old, image, flag, read)
}

// NodeImageOf returns the image of a template's machines; empty if unknown.
func NodeImageOf(template *unstructured.Unstructured, version string) string {
	path := nodeimages.Path(template)
	if path == nil {
		return ""
	}
	if image, _, _ := unstructured.NestedString(template.Object, path...); image != "" {
		return image
	}
	return containers.NodeImage(version)
}

// copyTemplate creates the template for the new version from the old one.
func (r Request) copyTemplate(e *Edit, cluster *clusterv1.Cluster, old *unstructured.Unstructured, image, flag string, read clustertree.TemplateReader) error {
	newImage := r.Image
	if newImage == "" && e.From == r.Version {
		newImage = image // the user chose it in an earlier run
	}
	if newImage == "" {
		var err error
		if newImage, err = nodeimages.Retag(image, e.From, r.Version); err != nil {
			return fmt.Errorf("%s %s: customImage %q: %w; choose the image for %s with --image, or a template with %s", old.GetKind(), old.GetName(), image,
				err, r.Version, flag)
		}
	}
	e.Image = newImage
	if newImage == image {
		return nil
	}
	template, exists, err := nodeimages.TemplateWith(old, cluster, newImage, r.Version, read)
	if errors.Is(err, nodeimages.ErrNamesTaken) {
		return fmt.Errorf("%w, or choose a template with %s", err, flag)
	} else if err != nil {
		return err
	}
	e.Template, e.NewTemplate = template, template.GetName()
	if exists {
		e.Template = addOwner(template, cluster)
	}
	return nil
}

// addOwner returns the existing template with this Cluster as another owner, so that it is not deleted with its first
// owner; nil if no change is needed.
func addOwner(existing *unstructured.Unstructured, cluster *clusterv1.Cluster) *unstructured.Unstructured {
	owners := existing.GetOwnerReferences()
	if len(owners) == 0 || slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return owner.UID == cluster.UID }) {
		return nil
	}
	shared := nodeimages.CopyTemplateAs(existing, cluster, existing.GetName())
	shared.SetOwnerReferences(append(slices.Clone(owners), shared.GetOwnerReferences()...))
	return shared
}
