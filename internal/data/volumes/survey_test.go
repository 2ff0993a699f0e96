// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"fmt"
	"os"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestMissingFolders(t *testing.T) {
	w := newWorld(t)
	const file, link = protocol.VolumeFolder + "/pvc-file", protocol.VolumeFolder + "/pvc-link"
	w.write("a"+file, "")
	w.must(os.Symlink("pvc-old", w.root+"a"+link))
	j := &job{Operator: w.operator}
	j.Owner.Namespace, j.Spec.ClusterName = demo.Namespace, demo.Name
	for machine, want := range map[string]string{"a": "[false true true false]", "b": "[true true true true]"} {
		if got, err := j.missing(t.Context(), machine, []string{oldFolder, newFolder, file, link}); err != nil || fmt.Sprint(got) != want {
			t.Errorf("Machine %s: got %v (%v), want %s", machine, got, err, want)
		}
	}
}
