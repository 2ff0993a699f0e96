// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

func TestOnlyLackingPartsAreSent(t *testing.T) {
	h, on := newHost(t), claimed("a")
	h.do(Claim{On: on})
	whole := h.file("node", "1aaa2bbb3ccc4")
	bundle := bundles.Bundle{Node: bundles.File{Path: whole.Path, SHA256: whole.SHA256, Size: whole.Size}}
	for i, program := range []string{"A", "B", "C"} {
		file := bundles.File{Size: 1, SHA256: h.file("part", program).SHA256}
		bundle.Parts = append(bundle.Parts, bundles.Part{File: file, Begin: int64(4*i + 1), End: int64(4*i + 4)})
	}
	for path, content := range map[string]string{"bin/a": "A", "bin/b": "X", "snapshots/8/fs/usr/local/bin/c": "C"} {
		h.write(h.root+"/opt/slipway-host/"+path, content)
	}
	const want = "12bbb34"
	for cut := range int64(len(want)) {
		rest, kept, err := lacking(t.Context(), h, "a", bundle)
		if err != nil || rest.SHA256 != h.file("rest", want).SHA256 || kept[0].Path != "/opt/slipway-host/bin/a" {
			t.Fatalf("got %v, %v, %v", rest, kept, err)
		}
		for _, h.inputLimit = range []int64{cut, -1} {
			h.check(upload(t.Context(), h, Upload{On: on, File: rest, Offset: h.progress().Received[rest.SHA256]}, time.Minute, kept...))
		}
		if got := contentOf(h.state("incoming/" + rest.SHA256)); got != want {
			t.Errorf("cut at %d: got %q", cut, got)
		}
		h.check(os.Remove(h.state("incoming/" + rest.SHA256)))
	}
	if got, kept, err := lacking(t.Context(), h, "a", bundles.Bundle{Node: bundle.Node}); got.SHA256 != whole.SHA256 || kept != nil || err != nil {
		t.Errorf("a bundle of an earlier version: got %v, %v, %v", got, kept, err)
	}
	h.file("node", "1aaa2bXb3ccc4")
	if _, _, err := lacking(t.Context(), h, "a", bundle); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("a damaged archive: got %v", err)
	}
}
