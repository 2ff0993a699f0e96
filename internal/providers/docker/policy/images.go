// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/distribution/reference"
)

// Regular expressions for image names, shared with the expressions of the ValidatingAdmissionPolicy.
const (
	// builtLocallyPattern matches images that "slipway image build" writes. They are never pulled.
	builtLocallyPattern = `^(((index[.])?docker[.]io/)?slipway|slipway[.]dev)/`
	// registryPattern matches names that begin with a registry.
	registryPattern = `^(localhost|[^/]*[.:A-Z][^/]*)/`
	// officialPattern matches Docker's official images without "library/".
	officialPattern = `^docker[.]io/[^/*]+$`
	// repositoryPattern matches a name without tag and digest.
	repositoryPattern = `^([^/@]*/)*[^:@/]+`
	// idPattern matches names that an engine may take for the start of an image ID.
	idPattern = `^(sha256:)?[0-9a-f]+$`
)

var (
	builtLocally = regexp.MustCompile(builtLocallyPattern)
	registry     = regexp.MustCompile(registryPattern)
	official     = regexp.MustCompile(officialPattern)
	repository   = regexp.MustCompile(repositoryPattern)
	imageID      = regexp.MustCompile(idPattern)
)

// BuiltLocally reports whether an image is built by Slipway on the engine's host, and never pulled.
func BuiltLocally(image string) bool { return builtLocally.MatchString(image) }

// normalizeImage adds the default registry, and removes the tag of names with a digest, because engines ignore it.
func normalizeImage(name string) string {
	if !registry.MatchString(name) {
		name = "docker.io/" + name
	}
	if strings.HasPrefix(name, "index.docker.io/") {
		name = strings.TrimPrefix(name, "index.")
	}
	if official.MatchString(name) {
		name = "docker.io/library/" + strings.TrimPrefix(name, "docker.io/")
	}
	if _, digest, found := strings.Cut(name, "@"); found {
		name = repository.FindString(name) + "@" + digest
	}
	return name
}

func checkImageEntry(entry string) error {
	name, all := strings.CutSuffix(entry, "/*")
	if all && registry.MatchString(name+"/") && !strings.Contains(name, "/") {
		return nil // a whole registry
	}
	if _, err := reference.ParseNormalizedNamed(name); err != nil || imageID.MatchString(name) || all && repository.FindString(name) != name {
		return &UnusableError{fmt.Sprintf("%q is not an image: write a repository, optionally with a tag or digest, or a folder such as registry.example.com/nodes/*", entry)}
	}
	return nil
}

// CheckImage returns *NotAllowedError if machines and load balancers may not use an image. Images that Slipway builds on the
// engine's host are always allowed.
func (p Policy) CheckImage(image string) error {
	if !p.restrictsImages || BuiltLocally(image) {
		return nil
	}
	if !imageID.MatchString(image) {
		name := normalizeImage(image)
		from := repository.FindString(name)
		if name == from {
			name += ":latest"
		}
		if slices.ContainsFunc(p.normalizedImages, func(entry string) bool {
			folder, all := strings.CutSuffix(entry, "*")
			return entry == name || entry == from || all && strings.HasPrefix(name, folder)
		}) {
			return nil
		}
	}
	return &NotAllowedError{fmt.Sprintf("image %q is not in the list of allowed images (%s); use a listed image or one of slipway image build", image, list(p.images))}
}
