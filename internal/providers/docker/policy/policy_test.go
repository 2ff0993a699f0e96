// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// policyCase is also used by test/api, which applies it to the ValidatingAdmissionPolicy.
type policyCase struct {
	Name                         string
	Data                         map[string]string
	Allowed, Refused             []string
	AllowedImages, RefusedImages []string
}

func TestCases(t *testing.T) {
	text, err := os.ReadFile("testdata/cases.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var cases []policyCase
	if err := yaml.UnmarshalStrict(text, &cases); err != nil {
		t.Fatal(err)
	}
	for _, test := range cases {
		policy, err := Parse(test.Data)
		if err != nil {
			t.Errorf("%s: %v", test.Name, err)
			continue
		}
		expect := func(what string, err error, allowed bool) {
			t.Helper()
			if refused := new(NotAllowedError); err != nil && !errors.As(err, &refused) || (err == nil) != allowed {
				t.Errorf("%s: %s: got %v", test.Name, what, err)
			}
		}
		for _, mount := range append(test.Allowed, test.Refused...) {
			path, readOnly := strings.CutPrefix(mount, "ro:")
			expect(mount, policy.CheckMount(path, readOnly), slices.Contains(test.Allowed, mount))
		}
		for _, image := range append(test.AllowedImages, test.RefusedImages...) {
			expect(image, policy.CheckImage(image), slices.Contains(test.AllowedImages, image))
		}
	}
}

// Mistakes of the administrator allow nothing, and the error names the correction.
func TestUnusablePolicies(t *testing.T) {
	for name, test := range map[string]struct {
		data map[string]string
		want string
	}{
		"misspelled key":           {map[string]string{"hostpaths": "/srv"}, `unknown key "hostpaths"`},
		"relative path":            {map[string]string{"hostPaths": "srv/cache"}, "such as /srv/cache"},
		"parent":                   {map[string]string{"readOnlyHostPaths": "/srv/../etc"}, "such as /etc"},
		"writable below writable":  {map[string]string{"hostPaths": "/srv/cache/a\n/srv/cache"}, "overlap"},
		"writable below read-only": {map[string]string{"hostPaths": "/srv/images/new", "readOnlyHostPaths": "/srv/images"}, "overlap"},
		"writable above read-only": {map[string]string{"hostPaths": "/", "readOnlyHostPaths": "/srv/images"}, "overlap"},
		"both":                     {map[string]string{"hostPaths": "/srv/images", "readOnlyHostPaths": "/srv/images"}, "overlap"},
		"pattern":                  {map[string]string{"images": "*"}, `"*" is not an image`},
		"pattern with tag":         {map[string]string{"images": "a/b:v1/*"}, "is not an image"},
		"image ID":                 {map[string]string{"images": "0123456789ab"}, "is not an image"},
		"capital letters":          {map[string]string{"images": "kindest/Node"}, "is not an image"},
	} {
		_, err := Parse(test.data)
		if unusable := new(UnusableError); !errors.As(err, &unusable) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
}

func TestFilesNeedAnEntryWhereImagesAreRestricted(t *testing.T) {
	for want, all := range map[bool][]map[string]string{
		true:  {nil, {"hostPaths": ""}, {"images": "", "allowFiles": "true\n"}},
		false: {{"images": ""}, {"images": "kindest/node", "allowFiles": "false"}, {"images": "", "allowFiles": ""}},
	} {
		for _, data := range all {
			policy, err := Parse(data)
			if refusal := policy.CheckFiles(); err != nil || (refusal == nil) != want {
				t.Errorf("%q: %v, %v", data, err, refusal)
			}
		}
	}
}
