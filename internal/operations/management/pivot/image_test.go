// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"crypto/sha256"
	"fmt"
	"os"
	"runtime"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestImageOfAnotherArchitecture(t *testing.T) {
	cache, other := t.TempDir(), map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]
	t.Setenv("SLIPWAY_CACHE", cache)
	// The test's own program can be linked dynamically, so both programs are an ELF header without segments.
	own, foreign := make([]byte, 64), make([]byte, 64)
	for architecture, header := range map[string][]byte{runtime.GOARCH: own, other: foreign} {
		copy(header, "\x7fELF\x02\x01\x01")
		header[20] = 1 // the version of the format
		buildtest.SetArchitecture(header, architecture)
	}
	o := Options{Program: cache + "/slipway", Version: "v1.2.3", Detail: func(string) {}}
	buildtest.Succeed(t, os.WriteFile(o.Program, own, 0o755))
	nodes := make([]corev1.Node, 2)
	nodes[0].Status.NodeInfo.Architecture, nodes[1].Status.NodeInfo.Architecture = other, runtime.GOARCH
	_, err := o.chooseImage(nodes)
	buildtest.ExpectError(t, err, "one architecture", "--image")
	_, err = o.chooseImage(nodes[:1])
	buildtest.ExpectError(t, err, "slipway image add-package", "--image")

	manifest := fmt.Appendf(nil, `{"architecture": %q, "version": "v1.2.3", "program": "%x"}`, other, sha256.Sum256(foreign))
	dir := bundles.PackageDir(cache, other)
	buildtest.Succeed(t, filetree.WriteFile(dir, "bin/slipway", foreign, 0o755), filetree.WriteFile(dir, "lib/slipway/parts.json", manifest, 0o644))
	chosen, err := o.chooseImage(nodes[:1])
	if err != nil || chosen.architecture != other {
		t.Fatalf("%+v, %v", chosen, err)
	}
	_, err = o.pack(chosen) // refuses a program of another architecture than the image's
	buildtest.Succeed(t, err)
}
