// SPDX-License-Identifier: Apache-2.0

package nodefiles

import (
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

func TestOnlyNewFilesFromVariablesNeedThePermission(t *testing.T) {
	type files = []bootstrapv1.File
	marker, a, b := bootstrapv1.File{Path: Marker}, bootstrapv1.File{Path: "/a", Content: "x"}, bootstrapv1.File{Path: "/b"}
	edited, executable := a, a
	edited.Content, executable.Permissions = "y", "0755"
	for name, test := range map[string]struct {
		before, after files
		want          bool
	}{
		"first":            {nil, files{a, marker}, true},
		"another":          {files{a, marker}, files{a, b, marker}, true},
		"content":          {files{a, marker}, files{edited, marker}, true},
		"mode":             {files{a, marker}, files{executable, marker}, true},
		"own class":        {nil, files{a}, false},
		"one removed":      {files{a, b, marker}, files{a, marker}, false},
		"all removed":      {files{a, marker}, nil, false},
		"kubelet's config": {files{a, marker}, files{a, marker, {Path: KubeletPatch}}, false},
	} {
		if got := Brings(test.before, test.after); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
