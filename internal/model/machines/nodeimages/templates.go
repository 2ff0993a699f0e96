// SPDX-License-Identifier: Apache-2.0

package nodeimages

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// maxTemplateNames limits the names that TemplateWith tries.
const maxTemplateNames = 20

// ErrNamesTaken ends the error for a template that finds no free name.
var ErrNamesTaken = errors.New("delete unused ones")

// TemplateWith returns a template like the old one, with the image of another version. The name depends only on the version, so a repeated
// upgrade finds the existing template. If a template of that name has other content, the copy gets the next free name.
// read returns nil for a template that does not exist.
func TemplateWith(old *unstructured.Unstructured, cluster *clusterv1.Cluster, image, version string,
	read func(schema.GroupKind, string) (*unstructured.Unstructured, error),
) (template *unstructured.Unstructured, exists bool, err error) {
	first := replaceNameVersion(old.GetName(), version)
	made := CopyTemplateAs(old, cluster, first)
	if err := unstructured.SetNestedField(made.Object, image, Path(old)...); err != nil {
		return nil, false, fmt.Errorf("%s %s: %w", old.GetKind(), old.GetName(), err)
	}
	for number := range maxTemplateNames {
		switch existing, err := read(made.GroupVersionKind().GroupKind(), made.GetName()); {
		case err != nil || existing == nil:
			return made, false, err
		case existing.GetDeletionTimestamp() == nil && equality.Semantic.DeepEqual(existing.Object["spec"], made.Object["spec"]):
			return existing, true, nil
		}
		made.SetName(fmt.Sprintf("%s-%d", first, number+2))
	}
	return nil, false, fmt.Errorf("%s %s/%s and %d others exist, and none has image %s; %w",
		old.GetKind(), old.GetNamespace(), first, maxTemplateNames-1, image, ErrNamesTaken)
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
	made.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind), cluster, false)})
	if spec, found, err := unstructured.NestedMap(old.Object, "spec"); err == nil && found {
		made.Object["spec"] = spec
	}
	return made
}

var (
	// VersionInTag finds the Kubernetes version in the tag of an image.
	VersionInTag = regexp.MustCompile(`v?[0-9]+\.[0-9]+\.[0-9]+(-(alpha|beta|rc)\.[0-9]+)?(_[0-9A-Za-z.]+)?`)
	// numericSuffix is the suffix that TemplateWith appends if a name is taken.
	numericSuffix = regexp.MustCompile(`^-[0-9]{1,2}$`)
	dashedVersion = regexp.MustCompile(`v?[0-9]+-[0-9]+-[0-9]+(-(alpha|beta|rc)-[0-9]+)?`)
)

// UnavailableReason is that of a patch version which a MaintenancePolicy holds back for lack of its image.
const UnavailableReason = "ImageNotAvailable"

// Retag replaces the Kubernetes version in an image tag.
func Retag(image, from, to string) (string, error) {
	if strings.Contains(image, "@") {
		return "", errors.New("the image has a digest, so the image of the new version is unknown")
	}
	start := strings.LastIndex(image, "/") + 1
	colon := strings.Index(image[start:], ":")
	if colon < 0 {
		return "", errors.New("the image has no tag with a version")
	}
	start += colon + 1
	found := VersionInTag.FindStringIndex(image[start:])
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
	matches := dashedVersion.FindAllStringIndex(name, -1)
	if len(matches) == 0 {
		return name + "-" + VersionInName(to)
	}
	last := matches[len(matches)-1]
	rest := name[last[1]:]
	if numericSuffix.MatchString(rest) {
		rest = ""
	}
	return name[:last[0]] + VersionInName(to) + rest
}

// VersionInName formats a version for an object name: v1-37-1.
func VersionInName(version string) string {
	return strings.NewReplacer(".", "-", "+", "-", "_", "-").Replace(strings.ToLower(version))
}
