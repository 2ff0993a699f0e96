// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"testing"

	"sigs.k8s.io/yaml"
)

func TestPinnedImage(t *testing.T) {
	for spec, want := range map[string]string{
		`{ami: {id: ami-0123}}`:                                 "spec.ami.id",
		`{awsLaunchTemplate: {ami: {id: ami-0123}}}`:            "spec.awsLaunchTemplate.ami.id",
		`{image: {computeGallery: {version: 1.36.3}}}`:          "spec.image.computeGallery.version",
		`{template: ubuntu-2404-kube-v1.36.3}`:                  "spec.template",
		`{templateID: 100}`:                                     "spec.templateID",
		`{image: ubuntu-kube-1-37-1}`:                           "",
		`{ami: {id: ""}, image: null, instanceType: t3.large}`:  "",
		`{ami: {eksLookupType: AL2023}, imageLookupOrg: "123"}`: "",
	} {
		var value map[string]any
		if err := yaml.Unmarshal([]byte(spec), &value); err != nil {
			t.Fatal(err)
		}
		if got := pinnedImage("spec", value, "v1.36.3", "v1.37.1"); got != want {
			t.Errorf("%s: got %q, want %q", spec, got, want)
		}
		if got := pinnedImage("spec", value, "v1.36.3", "v1.36.3"); got != "" {
			t.Errorf("%s: got %q without a new version", spec, got)
		}
	}
}
