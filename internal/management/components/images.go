// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// imageOverride is an entry under images in clusterctl.yaml. Empty fields change nothing.
type imageOverride struct{ Repository, Name, Tag string }

// parseImageOverrides returns the entries by their keys in lower case: all, PROVIDER or PROVIDER/IMAGE.
func parseImageOverrides(setting any) (map[string]imageOverride, error) {
	var entries map[string]struct {
		Repository, Name string
		Tag              any // YAML reads 1.15 as a number
	}
	text, err := json.Marshal(setting)
	if err != nil || json.Unmarshal(text, &entries) != nil {
		return nil, errors.New("images must have entries such as all: {repository: registry.example.com/providers}")
	}
	overrides := map[string]imageOverride{}
	for key, entry := range entries {
		// The message omits the value, which may have a password.
		if strings.Contains(entry.Repository, "@") || strings.Contains(entry.Repository, "://") {
			return nil, fmt.Errorf("images.%s.repository must have the form HOST/PATH, without a scheme or a login; log in with docker login", key)
		}
		overrides[strings.ToLower(key)] = imageOverride{entry.Repository, entry.Name, fmt.Sprint(cmp.Or[any](entry.Tag, ""))}
	}
	return overrides, nil
}

// OverrideImages changes the images of Deployments and DaemonSets as clusterctl does.
func (c *Components) OverrideImages(config Config) {
	for _, object := range append(c.ofKind(deploymentKind), c.ofKind("DaemonSet")...) {
		for _, field := range []string{"containers", "initContainers"} {
			list, _, _ := unstructured.NestedFieldNoCopy(object.Object, "spec", "template", "spec", field)
			containers, _ := list.([]any)
			for _, one := range containers {
				container, _ := one.(map[string]any)
				if image, ok := container["image"].(string); ok {
					container["image"] = config.overrideImage(c.Name, image)
				}
			}
		}
	}
}

// overrideImage keeps a digest, so an image of a mirror is still the published one.
func (c Config) overrideImage(provider, image string) string {
	tagged, digest, _ := strings.Cut(image, "@")
	slash := strings.LastIndex(tagged, "/")
	name, tag, _ := strings.Cut(tagged[slash+1:], ":")
	result := imageOverride{Repository: tagged[:max(slash, 0)], Name: name, Tag: tag}
	for _, key := range []string{"all", provider, provider + "/" + name} {
		entry := c.images[key]
		result = imageOverride{
			Repository: cmp.Or(strings.TrimSuffix(entry.Repository, "/"), result.Repository),
			Name:       cmp.Or(entry.Name, result.Name), Tag: cmp.Or(entry.Tag, result.Tag),
		}
	}
	image = strings.TrimSuffix(strings.TrimPrefix(result.Repository+"/"+result.Name, "/")+":"+result.Tag, ":")
	return strings.TrimSuffix(image+"@"+digest, "@")
}
