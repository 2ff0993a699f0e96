// SPDX-License-Identifier: Apache-2.0

package release

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	digest "github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// writeProgram writes a program that has only a header, and optionally a segment that names a dynamic linker.
func writeProgram(t *testing.T, machine elf.Machine, dynamic bool) string {
	t.Helper()
	header := elf.Header64{
		Ident: [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(elf.ET_EXEC), Machine: uint16(machine), Version: uint32(elf.EV_CURRENT), Ehsize: 64, Phentsize: 56, Shentsize: 64,
	}
	if dynamic {
		header.Phoff, header.Phnum = 64, 1
	}
	var content bytes.Buffer
	err := binary.Write(&content, binary.LittleEndian, header)
	if dynamic {
		err = errors.Join(err, binary.Write(&content, binary.LittleEndian, elf.Prog64{Type: uint32(elf.PT_INTERP)}))
	}
	path := filepath.Join(t.TempDir(), "slipway")
	if err := errors.Join(err, os.WriteFile(path, content.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

func testOptions(t *testing.T) Options {
	t.Helper()
	return Options{
		Version: "v0.4.0+1", Created: time.Unix(1_000_000_000, 0), Source: "..", Dir: t.TempDir(),
		Programs: map[string]string{"amd64": writeProgram(t, elf.EM_X86_64, false), "arm64": writeProgram(t, elf.EM_AARCH64, false)},
	}
}

// readArchive returns the files of a tar archive by name, and their headers.
func readArchive(t *testing.T, content io.Reader) (files map[string][]byte, headers map[string]*tar.Header) {
	t.Helper()
	files, headers = map[string][]byte{}, map[string]*tar.Header{}
	for archive := tar.NewReader(content); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files, headers
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, double := headers[header.Name]; double {
			t.Errorf("%s is in the archive twice", header.Name)
		}
		headers[header.Name] = header
		if files[header.Name], err = io.ReadAll(archive); err != nil {
			t.Fatal(err)
		}
	}
}

func unzip(t *testing.T, content []byte) []byte {
	t.Helper()
	reader, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := io.ReadAll(reader)
	if err != nil {
		t.Fatal(err)
	}
	return unpacked
}

func TestFilesAreReproducible(t *testing.T) {
	var first [][]byte
	for range 2 {
		paths, err := Write(testOptions(t))
		if err != nil {
			t.Fatal(err)
		}
		var contents [][]byte
		for _, path := range paths {
			content, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			contents = append(contents, content)
		}
		if first != nil && !slices.EqualFunc(first, contents, bytes.Equal) {
			t.Errorf("%v differ from the first ones", paths)
		}
		first = contents
		left, err := os.ReadDir(filepath.Dir(paths[0]))
		if err != nil || len(left) != len(paths) {
			t.Errorf("the output folder has %v, %v", left, err)
		}
	}
}

// savedImage reads blobs of an image archive and compares them with their descriptors.
type savedImage struct {
	t     *testing.T
	files map[string][]byte
	used  map[string]bool
}

func (l savedImage) blob(of ocispec.Descriptor) []byte {
	l.t.Helper()
	name := "blobs/sha256/" + of.Digest.Encoded()
	content := l.files[name]
	l.used[name] = true
	if int64(len(content)) != of.Size || digest.FromBytes(content) != of.Digest {
		l.t.Errorf("blob %s has %d bytes and digest %s; want %d", of.Digest, len(content), digest.FromBytes(content), of.Size)
	}
	return content
}

func (l savedImage) decode(content []byte, into any) {
	l.t.Helper()
	if err := json.Unmarshal(content, into); err != nil {
		l.t.Fatal(err)
	}
}

func TestImage(t *testing.T) {
	path, err := WriteImage(testOptions(t))
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	files, _ := readArchive(t, bytes.NewReader(content))
	l := savedImage{t: t, files: files, used: map[string]bool{}}
	var top, all ocispec.Index
	l.decode(files["index.json"], &top)
	if len(top.Manifests) != 1 || top.Manifests[0].Annotations[containerdNameAnnotation] != "localhost/slipway-controllers:v0.4.0_1" {
		t.Fatalf("index.json is %s", files["index.json"])
	}
	l.decode(l.blob(top.Manifests[0]), &all)
	var architectures []string
	for _, one := range all.Manifests {
		architectures = append(architectures, one.Platform.OS+"/"+one.Platform.Architecture)
		checkArchitecture(l, one)
	}
	if !slices.Equal(architectures, []string{"linux/amd64", "linux/arm64"}) {
		t.Errorf("architectures are %v", architectures)
	}
	for name := range files {
		if strings.HasPrefix(name, "blobs/sha256/") && !strings.HasSuffix(name, "/") && !l.used[name] {
			t.Errorf("nothing refers to %s", name)
		}
	}
	// The manifest for older engines names the same blobs.
	var docker []struct {
		Config   string
		RepoTags []string
		Layers   []string
	}
	l.decode(files["manifest.json"], &docker)
	if len(docker) != 2 || !slices.Equal(docker[0].RepoTags, []string{"localhost/slipway-controllers:v0.4.0_1", "localhost/slipway-controllers:v0.4.0_1-amd64"}) ||
		!l.used[docker[0].Config] || !l.used[docker[1].Layers[0]] {
		t.Errorf("manifest.json is %s", files["manifest.json"])
	}
}

func checkArchitecture(l savedImage, descriptor ocispec.Descriptor) {
	l.t.Helper()
	var manifest ocispec.Manifest
	var config ocispec.Image
	l.decode(l.blob(descriptor), &manifest)
	l.decode(l.blob(manifest.Config), &config)
	if config.Architecture != descriptor.Platform.Architecture || config.Config.User != "65532:65532" || !slices.Equal(config.Config.Entrypoint, []string{"/slipway"}) {
		l.t.Errorf("configuration is %+v", config)
	}
	kinds := []string{descriptor.ArtifactType, descriptor.MediaType, manifest.MediaType, manifest.Config.MediaType, manifest.Layers[0].MediaType}
	const image = ocispec.MediaTypeImageManifest
	if !slices.Equal(kinds, []string{"", image, image, ocispec.MediaTypeImageConfig, ocispec.MediaTypeImageLayerGzip}) {
		l.t.Errorf("the types are %q", kinds)
	}
	unpacked := unzip(l.t, l.blob(manifest.Layers[0]))
	if !slices.Equal(config.RootFS.DiffIDs, []digest.Digest{digest.FromBytes(unpacked)}) {
		l.t.Errorf("the layer has digest %s, and the configuration names %v", digest.FromBytes(unpacked), config.RootFS.DiffIDs)
	}
	files, headers := readArchive(l.t, bytes.NewReader(unpacked))
	if headers["slipway"] == nil || headers["slipway"].Mode != 0o755 || len(files["slipway"]) == 0 {
		l.t.Errorf("the program is %+v", headers["slipway"])
	}
	if certificates := bytes.Count(files["etc/ssl/certs/ca-certificates.crt"], []byte("BEGIN CERTIFICATE")); certificates < 100 {
		l.t.Errorf("%d certificate authorities", certificates)
	}
}

func TestWrongPrograms(t *testing.T) {
	text := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(text, []byte("#!/bin/sh"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		programs map[string]string
		version  string
		want     string
	}{
		"another architecture": {map[string]string{"arm64": writeProgram(t, elf.EM_X86_64, false)}, "v1", "GOARCH=arm64"},
		"unknown architecture": {map[string]string{"s390x": writeProgram(t, elf.EM_S390, false)}, "v1", "only amd64 and arm64"},
		"dynamic":              {map[string]string{"amd64": writeProgram(t, elf.EM_X86_64, true)}, "v1", "CGO_ENABLED=0"},
		"a script":             {map[string]string{"amd64": text}, "v1", "not a Linux program"},
		"missing":              {map[string]string{"amd64": text + "-missing"}, "v1", "no such file"},
		"none":                 {nil, "v1", "no program"},
		"invalid version":      {map[string]string{"amd64": text}, "../v1", "not a version"},
	} {
		o := Options{Version: test.version, Programs: test.programs, Source: "..", Dir: t.TempDir()}
		_, err := WriteImage(o)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v; want %q", name, err, test.want)
		}
		if left, _ := os.ReadDir(o.Dir); len(left) > 0 {
			t.Errorf("%s: the output folder has %v", name, left)
		}
	}
}

func TestVersionsInManifests(t *testing.T) {
	o := testOptions(t)
	read := func(write func(Options) (string, error), name string) string {
		path, err := write(o)
		if err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files, _ := readArchive(t, bytes.NewReader(unzip(t, content)))
		return string(files[name])
	}
	chart := read(WriteChart, "slipway/Chart.yaml")
	if !strings.Contains(chart, "\nversion: 0.4.0+1\n") || !strings.Contains(chart, "\nappVersion: \"v0.4.0_1\"\n") {
		t.Errorf("Chart.yaml is:\n%s", chart)
	}
	if text := read(WriteChart, "slipway/files/crds/cluster.x-k8s.io_clusters.yaml"); !strings.Contains(text, "kind: CustomResourceDefinition") {
		t.Errorf("the chart has no CRDs: %q", text)
	}
	if text := read(WriteManifests, "slipway-manifests-v0.4.0+1/kustomization.yaml"); !strings.Contains(text, "\n  newTag: \"v0.4.0_1\"\n") {
		t.Errorf("kustomization.yaml is:\n%s", text)
	}
}

func TestChartVersion(t *testing.T) {
	for version, want := range map[string]string{
		"v0.4.0": "0.4.0", "1.2.3": "1.2.3", "v0.4.0-5-gab12cd3-dirty": "0.4.0-5-gab12cd3-dirty",
		"8b2b829": "0.0.0-g8b2b829", "0123456": "0.0.0-g0123456", "dev": "0.0.0-gdev", "v1.2": "0.0.0-gv1-2",
	} {
		if got := ChartVersion(version); got != want {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
	}
}
