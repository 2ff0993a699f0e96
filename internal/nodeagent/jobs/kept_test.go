// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
)

func TestStageTakesPartsFromTheHost(t *testing.T) {
	h := newTestHost(t)
	h.must(h.Install())
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	for _, name := range []string{"/bin/next", "/pause-image"} {
		h.must(archive.WriteHeader(&tar.Header{Name: programFolder[1:] + name, Size: 4, Mode: 0o755}))
		fmt.Fprint(archive, "same")
	}
	h.must(archive.Close())
	part := fmt.Sprintf(`"path": "/opt/old", "size": 4, "sha256": "%x"`, sha256.Sum256([]byte("same")))
	for _, present := range []string{"edit", "cut", "same"} {
		h.write(map[string]string{"/opt/old": present})
		sum := h.upload(bytes.ReplaceAll(content.Bytes(), []byte("same"), nil))
		const request = `{"agent": %q, "archive": %q, "kept": [{"offset": 512, %s}, {"offset": 1536, %[3]s}]}`
		err := h.Stage(strings.NewReader(fmt.Sprintf(request, h.upload([]byte("agent")), sum, part)))
		staged := h.tree.Text(stageFolder + "/image" + binFolder + "/next")
		if present == "same" && (err != nil || staged != present) || present != "same" && (!strings.Contains(fmt.Sprint(err), "has changed") || staged != "") {
			t.Errorf("with %q on the host: staged %q, %v", present, staged, err)
		}
		if h.tree.Exists(uploadFolder + "/" + sum) {
			t.Errorf("with %q on the host, the upload stays", present)
		}
	}
}
