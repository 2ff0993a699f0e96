// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/creation"
	"github.com/slipway-project/slipway/internal/operations/machineimage"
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
		return "", fmt.Errorf("%s refers to %s %s, which does not exist; correct the reference, or choose a template with %s", e.ObjectName(), kind.Kind, e.OldTemplate, flag)
	}
	path, image := machineimage.Path(old), ""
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
		return fmt.Sprintf("%s keeps %s %s, because slipway cannot set the image of this kind; only the version changes. If the template has an image for a version, create another template and choose it with %s.",
			e.ObjectName(), kind.Kind, e.OldTemplate, flag), nil
	case image == "" && r.Image == "":
		e.Image = NodeImageOf(old, r.Version)
		return fmt.Sprintf("%s keeps %s %s, which has no image: its machines use the image of their version.", e.ObjectName(), kind.Kind, e.OldTemplate), nil
	}
	return "", r.copyTemplate(e, cluster, old, image, flag, read)
}

// NodeImageOf returns the image of a template's machines; empty if unknown.
func NodeImageOf(template *unstructured.Unstructured, version string) string {
	path := machineimage.Path(template)
	if path == nil {
		return ""
	}
	if image, _, _ := unstructured.NestedString(template.Object, path...); image != "" {
		return image
	}
	return containers.NodeImage(version)
}

// copyTemplate creates the template for the new version from the old one. The name depends only on the version, so a
// repeated upgrade finds the existing template. If a template of that name has other content, the copy gets the next
// free name.
func (r Request) copyTemplate(e *Edit, cluster *clusterv1.Cluster, old *unstructured.Unstructured, image, flag string, read clustertree.TemplateReader) error {
	newImage := r.Image
	if newImage == "" && e.From == r.Version {
		newImage = image // the user chose it in an earlier run
	}
	if newImage == "" {
		var err error
		if newImage, err = replaceImageVersion(image, e.From, r.Version); err != nil {
			return fmt.Errorf("%s %s: customImage %q: %w; choose the image for %s with --image, or a template with %s", old.GetKind(), old.GetName(), image, err, r.Version, flag)
		}
	}
	e.Image = newImage
	if newImage == image {
		return nil
	}
	first := replaceNameVersion(old.GetName(), r.Version)
	for number := 1; number <= maxTemplateNames; number++ {
		name := first
		if number > 1 {
			name = fmt.Sprintf("%s-%d", first, number)
		}
		made := CopyTemplateAs(old, cluster, name)
		if err := unstructured.SetNestedField(made.Object, newImage, machineimage.Path(old)...); err != nil {
			return fmt.Errorf("%s %s: %w", old.GetKind(), old.GetName(), err)
		}
		existing, err := read(made.GroupVersionKind().GroupKind(), name)
		if err != nil {
			return err
		}
		switch {
		case existing == nil:
			e.Template = made
		case existing.GetDeletionTimestamp() != nil || !cmp.Equal(existing.Object["spec"], made.Object["spec"]):
			continue
		default:
			e.Template = addOwner(existing, cluster)
		}
		e.NewTemplate = name
		return nil
	}
	return fmt.Errorf("%s %s/%s and %d others exist, and none has image %s; delete unused ones, or choose a template with %s",
		old.GetKind(), old.GetNamespace(), first, maxTemplateNames-1, newImage, flag)
}

// maxTemplateNames limits the names that copyTemplate tries.
const maxTemplateNames = 20

// addOwner returns the existing template with this Cluster as another owner, so that it is not deleted with its first
// owner; nil if no change is needed.
func addOwner(existing *unstructured.Unstructured, cluster *clusterv1.Cluster) *unstructured.Unstructured {
	owners := existing.GetOwnerReferences()
	if len(owners) == 0 || slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return owner.UID == cluster.UID }) {
		return nil
	}
	shared := CopyTemplateAs(existing, cluster, existing.GetName())
	shared.SetOwnerReferences(append(slices.Clone(owners), shared.GetOwnerReferences()...))
	return shared
}

// CopyTemplateAs copies a template under another name. The Cluster owns the copy, so the garbage collector deletes it
// with the Cluster.
func CopyTemplateAs(old *unstructured.Unstructured, cluster *clusterv1.Cluster, name string) *unstructured.Unstructured {
	made := &unstructured.Unstructured{Object: map[string]any{}}
	made.SetGroupVersionKind(old.GroupVersionKind())
	made.SetNamespace(old.GetNamespace())
	made.SetName(name)
	made.SetLabels(old.GetLabels())
	annotations := old.GetAnnotations()
	delete(annotations, "kubectl.kubernetes.io/last-applied-configuration")
	made.SetAnnotations(annotations)
	made.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clustertree.ClusterKind, cluster, false)})
	if spec, found, err := unstructured.NestedMap(old.Object, "spec"); err == nil && found {
		made.Object["spec"] = spec
	}
	return made
}

var (
	versionInTag = regexp.MustCompile(`v?[0-9]+\.[0-9]+\.[0-9]+(-(alpha|beta|rc)\.[0-9]+)?(_[0-9A-Za-z.]+)?`)
	// numericSuffix is the suffix that copyTemplate appends if a name is taken.
	numericSuffix = regexp.MustCompile(`^-[0-9]{1,2}$`)
	versionInName = regexp.MustCompile(`v?[0-9]+-[0-9]+-[0-9]+(-(alpha|beta|rc)-[0-9]+)?`)
)

// replaceImageVersion replaces the Kubernetes version in an image tag.
func replaceImageVersion(image, from, to string) (string, error) {
	if strings.Contains(image, "@") {
		return "", errors.New("the image has a digest, so the image of the new version is unknown")
	}
	start := strings.LastIndex(image, "/") + 1
	colon := strings.Index(image[start:], ":")
	if colon < 0 {
		return "", errors.New("the image has no tag with a version")
	}
	start += colon + 1
	found := versionInTag.FindStringIndex(image[start:])
	if found == nil {
		return "", errors.New("the tag has no version")
	}
	tagVersion := "v" + strings.TrimPrefix(strings.ReplaceAll(image[start+found[0]:start+found[1]], "_", "+"), "v")
	if tagVersion != from && tagVersion != to {
		return "", fmt.Errorf("the tag has version %s, which is not the Kubernetes version %s", tagVersion, from)
	}
	tag := strings.ReplaceAll(to, "+", "_")
	if image[start+found[0]] != 'v' {
		tag = strings.TrimPrefix(tag, "v")
	}
	return image[:start+found[0]] + tag + image[start+found[1]:], nil
}

// replaceNameVersion replaces the version in the name of a template, or appends it.
func replaceNameVersion(name, to string) string {
	matches := versionInName.FindAllStringIndex(name, -1)
	if len(matches) == 0 {
		return name + "-" + creation.VersionInObjectName(to)
	}
	last := matches[len(matches)-1]
	rest := name[last[1]:]
	if numericSuffix.MatchString(rest) {
		rest = ""
	}
	return name[:last[0]] + creation.VersionInObjectName(to) + rest
}
