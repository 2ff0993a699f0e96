// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestFileFlags(t *testing.T) {
	folder, object := t.TempDir(), "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}"
	if err := os.CopyFS(folder, fstest.MapFS{
		"all/a.yaml": {Data: fmt.Appendf(nil, object, "a")}, "all/sub/b.yaml": {Data: fmt.Appendf(nil, object, "b")},
		"all/.git/c.yaml":    {Data: fmt.Appendf(nil, object, "c, annotations: {size: 1}")},
		"kustomization.yaml": {Data: []byte("namePrefix: k-\nresources: [all/sub/b.yaml]")},
	}); err != nil {
		t.Fatal(err)
	}
	for want, flags := range map[string]fileFlags{
		"[a]": {files: []string{folder + "/all"}}, "[a b]": {files: []string{folder + "/all"}, recursive: true}, "[k-b]": {kustomization: folder},
		"omit them": {kustomization: folder, recursive: true}, `"size" is no text; put it in quotes`: {files: []string{folder + "/all/.git"}},
	} {
		var names []string
		objects, _, err := flags.read(nil)
		for _, write := range objects {
			names = append(names, write.Object.GetName())
		}
		if got := fmt.Sprint(names, err); !strings.Contains(got, want) {
			t.Errorf("%+v: got %s, want %s", flags, got, want)
		}
	}
}
