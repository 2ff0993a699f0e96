// SPDX-License-Identifier: Apache-2.0

package delivery

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/distribution/reference"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// ImagesAnnotation on a Cluster lists the images that slipway image load has given to its machines.
const ImagesAnnotation = "slipway.dev/images"

// MaxImages keeps the annotation far below the limit of the API server.
const MaxImages = 200

// Architectures are the ones that machines can have.
var Architectures = []string{"amd64", "arm64"}

// Image is one name for one architecture.
type Image struct {
	// Name is complete, as containerd lists it.
	Name         string `json:"name"`
	Architecture string `json:"architecture"`
	// Digest is that of the manifest, and so identifies all content.
	Digest string `json:"digest"`
	// Size is that of the configuration and the layers, in bytes.
	Size int64 `json:"size"`
	// IfMissing keeps an image of this name that came with the node, which may be newer.
	IfMissing bool `json:"ifMissing,omitempty"`
}

// Images is the value of ImagesAnnotation.
type Images struct {
	// Serial grows with each command, so that a repeated one makes the controllers check all nodes again.
	Serial int64   `json:"serial"`
	Items  []Image `json:"items,omitempty"`
}

// IsDigest reports whether a text is a SHA-256, and so is safe as a file name.
var IsDigest = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`).MatchString

// Valid implements records.Record.
func (all Images) Valid() bool {
	return len(all.Items) <= MaxImages && !slices.ContainsFunc(all.Items, func(image Image) bool {
		full, err := FullName(image.Name)
		return err != nil || full != image.Name || !IsDigest(image.Digest) || image.Size < 0 || image.Size > 1<<50
	})
}

// ImagesOf reads the annotation, which may be missing.
func ImagesOf(cluster metav1.Object) (Images, error) {
	text := cluster.GetAnnotations()[ImagesAnnotation]
	if text == "" {
		return Images{}, nil
	}
	all, err := records.Decode[Images](text)
	if err != nil {
		err = fmt.Errorf("the annotation %s %w; to begin again without loaded images, run: %s",
			ImagesAnnotation, err, records.Repair("cluster", cluster, ImagesAnnotation+"-"))
	}
	return all, err
}

// With replaces all architectures of a name, so that it never means old content on some nodes and new content on others.
func (all Images) With(added []Image) Images {
	next := all.Without(Names(added))
	for _, image := range added {
		next.Items = slices.DeleteFunc(next.Items, func(other Image) bool { return other.Name == image.Name && other.Architecture == image.Architecture })
		next.Items = append(next.Items, image)
	}
	slices.SortStableFunc(next.Items, func(a, b Image) int { return strings.Compare(a.Name, b.Name) })
	return next
}

// Without removes images by their full names.
func (all Images) Without(names []string) Images {
	items := slices.DeleteFunc(slices.Clone(all.Items), func(image Image) bool { return slices.Contains(names, image.Name) })
	return Images{Serial: all.Serial + 1, Items: items}
}

// Names returns each name once, sorted.
func Names(images []Image) (names []string) {
	for _, image := range images {
		names = append(names, image.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// FullName returns the name under which the kubelet looks for an image: "app" becomes "docker.io/library/app:latest".
func FullName(name string) (string, error) {
	named, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		return "", fmt.Errorf("%.300q is not the name of an image", name)
	}
	if _, byDigest := named.(reference.Digested); byDigest {
		return "", fmt.Errorf("%.300q has a digest; give the image a tag with docker tag, and use that", name)
	}
	return reference.TagNameOnly(named).String(), nil
}
