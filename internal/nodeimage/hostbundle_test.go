// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/test/buildtest"
)

// otherArchitecture is the supported architecture that this machine does not have.
var otherArchitecture = map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]

// bundleFixture is a cache in which one small program, which answers like kubeadm, replaces all parts but imagestore.
type bundleFixture struct {
	options buildenv.Options
	release catalog.Release
	program []byte
}

func newBundleFixture(t *testing.T) bundleFixture {
	t.Helper()
	t.Setenv(buildenv.FromEnvironment, "")
	all, err := catalog.ReleasesIn(".")
	buildtest.Succeed(t, err)
	r := all[0]
	source := buildtest.WriteTree(t, map[string]string{"nodeagent/main.go": "1", "nodeagent/alone.mod": "",
		"nodeagent/alone.sum": "", "podnetwork/version.txt": "v0.1.0\n"})
	for _, dir := range []string{"runtime", "addons", filepath.Base(r.Dir)} {
		buildtest.Succeed(t, os.CopyFS(filepath.Join(source, dir), os.DirFS(dir)))
	}
	version := fmt.Sprintf(`{"clientVersion": {"gitVersion": %q}}`, r.Version)
	images := fmt.Sprintf("r.io/kube-apiserver:%s r.io/kube-proxy:%[1]s r.io/coredns/coredns:%s r.io/pause:3", r.Version, r.CoreDNS)
	kubeadm := buildtest.WriteTree(t, map[string]string{"go.mod": "module example.com/kubeadm\n\ngo 1.26.0\n", "main.go": fmt.Sprintf(
		"package main\nimport \"os\"\nfunc main() { os.Stdout.WriteString(map[string]string{`version`: %q, `config`: %q}[os.Args[1]]) }\n", version, images)})
	buildtest.Succeed(t, testToolchain(t).Build(t.Context(), kubeadm, filepath.Join(kubeadm, "kubeadm"), "", nil, []string{"."}))
	program, err := os.ReadFile(filepath.Join(kubeadm, "kubeadm"))
	buildtest.Succeed(t, err)
	return bundleFixture{options: buildenv.Options{SourceDir: source, CacheDir: t.TempDir(), Version: r.Version}, release: r, program: program}
}

// fill puts the missing parts of an architecture into the cache. Each program ends with the mark.
func (f bundleFixture) fill(t *testing.T, architecture, mark string) {
	t.Helper()
	b, err := newBundleBuild(t.Context(), f.options, architecture)
	buildtest.Succeed(t, err)
	for _, set := range b.targetSets() {
		missing, err := b.target.Missing(set)
		buildtest.Succeed(t, err)
		for _, p := range missing {
			stage, record := t.TempDir(), parts.Record{Version: p.Version, Origin: parts.FromSource, Files: p.Programs[0].Files()}
			record.Inputs, err = p.Inputs()
			content := append(slices.Clone(f.program), mark...)
			buildtest.SetArchitecture(content, architecture)
			if p.Name == "kubernetes" {
				content = append(content, make([]byte, 4<<20)...) // makes its snapshot a large one
			}
			for _, name := range record.Files {
				buildtest.Succeed(t, err, os.WriteFile(filepath.Join(stage, name), content, 0o755))
			}
			for _, name := range p.Links[p.Name] {
				record.Files = append(record.Files, name)
				buildtest.Succeed(t, os.Symlink(p.Name, filepath.Join(stage, name)))
			}
			buildtest.Succeed(t, parts.Install(stage, b.target.Dir(set), set, p.Name, record))
		}
	}
	// One file is both a program in /opt and part of a small snapshot in /var.
	buildtest.Succeed(t, os.Remove(filepath.Join(b.runtime, "pause")), os.Link(filepath.Join(b.runtime, "runc"), filepath.Join(b.runtime, "pause")))
	if !b.target.IsNative() {
		buildtest.Succeed(t, os.Chmod(filepath.Join(b.kubernetes, "kubernetes"), 0o644)) // it cannot run here
	}
	netfilter := debianbase.OwnNetfilter(f.options.CacheDir, architecture)
	for _, name := range []string{"usr/lib/ld-linux.so", "usr/lib/libc.so.6", debianbase.AuthoritiesFile} {
		buildtest.Succeed(t, filetree.WriteFile(netfilter.Netfilter(), name, nil, 0o755))
	}
	root := buildtest.WriteTree(t, map[string]string{debianbase.BusyboxProgram: architecture, debianbase.BusyboxCopyright: "GPL"})
	buildtest.Succeed(t, os.RemoveAll(netfilter.Busybox()),
		netfilter.ExtractBusybox(root, []debianbase.ArchivedPackage{{Package: debianbase.Package{Name: debianbase.BusyboxPackage}}}))
	buildtest.Succeed(t, filetree.WriteFile(netfilter.Netfilter(), "usr/sbin/nft", []byte("nft"), 0o755),
		os.WriteFile(netfilter.List(), []byte(`{"Node": [{"Name": "nftables", "Version": "1"}]}`), 0o644))
}

// readBundleArchive returns the headers and the contents of an archive's files by name.
func readBundleArchive(t *testing.T, file bundles.File) (map[string]*tar.Header, map[string][]byte) {
	t.Helper()
	if sum, err := filetree.Sum(file.Path); err != nil || sum != file.SHA256 {
		t.Fatalf("%s has the hash %s, %v", file.Path, sum, err)
	}
	input, err := os.Open(file.Path)
	buildtest.Succeed(t, err)
	defer input.Close()
	decoder, err := zstd.NewReader(input)
	buildtest.Succeed(t, err)
	defer decoder.Close()
	headers, contents := map[string]*tar.Header{}, map[string][]byte{}
	for archive := tar.NewReader(decoder); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return headers, contents
		}
		buildtest.Succeed(t, err)
		headers[header.Name] = header
		contents[header.Name], err = io.ReadAll(archive)
		buildtest.Succeed(t, err)
	}
}

func TestHostBundle(t *testing.T) {
	f := newBundleFixture(t)
	for _, architecture := range []string{runtime.GOARCH, otherArchitecture} {
		f.fill(t, architecture, architecture)
		if _, err := HostBundle(architecture)(t.Context(), f.options); err != nil {
			t.Fatal(err)
		}
		bundle, err := bundles.Find(f.options.CacheDir, f.options.Version, architecture)
		buildtest.Succeed(t, err)
		store := checkNodeArchive(t, bundle)
		want := []string{"r.io/kube-proxy:" + f.release.Version, "r.io/coredns/coredns:" + f.release.CoreDNS}
		if diff := cmp.Diff(want, checkAddonArchive(t, bundle, store)); diff != "" {
			t.Error(diff)
		}
		checkAddonImages(t, f, bundle, store)
		bill, err := os.ReadFile(filepath.Join(filepath.Dir(bundle.Agent.Path), bundleSBOM))
		buildtest.Succeed(t, err)
		for name, listed := range map[string]bool{
			bundle.Agent.SHA256: true, "runc": true, "nftables": true, parts.AddonsProgram: true, debianbase.BusyboxPackage: true, parts.ImageStoreProgram: false,
		} {
			if strings.Contains(string(bill), `"`+name+`"`) != listed {
				t.Errorf("the bill of materials lists %s: %v", name, !listed)
			}
		}
	}
	checkReplacement(t, f)
}

// checkAddonImages expects that the archive for nodes without the images has the same ones as a bundle.
func checkAddonImages(t *testing.T, f bundleFixture, bundle bundles.Bundle, store map[string][]byte) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "images.tar")
	f.options.Version = ""
	buildtest.Succeed(t, WriteAddonImages(t.Context(), f.options, bundle.Architecture, path))
	var err error
	bundle.Addons, err = writeBundleFile(path+".zst", 0o644, compressed(t.Context(), contentOf(path)))
	buildtest.Succeed(t, err)
	want := []string{
		"slipway.dev/network:v0.1.0", "slipway.dev/network:v0.1", addons.StorageImage, addons.LoadBalancerImage, addons.MetricsImage, addons.BusyboxImage,
	}
	if diff := cmp.Diff(want, checkAddonArchive(t, bundle, store)); diff != "" {
		t.Error(diff)
	}
}

// checkNodeArchive returns the archive's files.
func checkNodeArchive(t *testing.T, bundle bundles.Bundle) map[string][]byte {
	t.Helper()
	headers, contents := readBundleArchive(t, bundle.Node)
	var programs []string
	large, linked := 0, 0
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		header := headers[name]
		if !strings.HasPrefix(name, "opt/slipway-host/") && !strings.HasPrefix(name, "var/lib/containerd/") || header.Uid != 0 {
			t.Errorf("the node archive has %s of user %d", name, header.Uid)
		}
		if header.Typeflag == tar.TypeLink && header.Linkname[:4] != name[:4] {
			t.Errorf("%s is a hard link to %s", name, header.Linkname)
		}
		if header.Typeflag == tar.TypeSymlink && headers[header.Linkname[1:]+"/"] != nil && strings.HasPrefix(header.Linkname, "/opt/slipway-host/snapshots/") {
			linked++
		}
		if header.Size > 4<<20 {
			large++
		}
		if program, found := strings.CutPrefix(name, "opt/slipway-host/"); found && header.Typeflag != tar.TypeDir && !strings.HasPrefix(program, "snapshots/") {
			programs = append(programs, program)
		}
	}
	want := "bin/containerd bin/containerd-shim-runc-v2 bin/crictl bin/ctr bin/etcdctl bin/etcdutl bin/kubeadm bin/kubectl bin/kubelet bin/kubernetes bin/runc " +
		"cni/bandwidth cni/bridge cni/dhcp cni/dummy cni/firewall cni/host-device cni/host-local cni/ipvlan cni/loopback cni/macvlan cni/portmap " +
		"cni/ptp cni/sbr cni/static cni/tap cni/tuning cni/vlan cni/vrf pause-image tools/containerd/nft tools/etcd/etcd tools/etcd/etcdctl " +
		"tools/etcd/etcdutl tools/kubelet/ip6tables tools/kubelet/ip6tables-restore tools/kubelet/iptables tools/kubelet/iptables-restore " +
		"tools/netfilter/usr/lib/ld-linux.so tools/netfilter/usr/lib/libc.so.6 tools/netfilter/usr/sbin/nft"
	if diff := cmp.Diff(strings.Fields(want), programs); diff != "" {
		t.Error(diff)
	}
	if pause := string(contents["opt/slipway-host/pause-image"]); large != 1 || linked != 1 || pause != "r.io/pause:3\n" {
		t.Errorf("%d copies of Kubernetes, %d links to snapshots, pause image %q", large, linked, pause)
	}
	if !strings.HasSuffix(string(contents["opt/slipway-host/bin/runc"]), bundle.Architecture) {
		t.Errorf("runc is not that for %s", bundle.Architecture)
	}
	return contents
}

// checkAddonArchive returns the names of the images, which must be complete and the same as in the node archive.
func checkAddonArchive(t *testing.T, bundle bundles.Bundle, store map[string][]byte) (names []string) {
	t.Helper()
	_, contents := readBundleArchive(t, bundle.Addons)
	type descriptor struct {
		Digest      string
		Annotations map[string]string
	}
	blob := func(d descriptor) []byte {
		data := contents["blobs/"+strings.Replace(d.Digest, ":", "/", 1)]
		if fmt.Sprintf("sha256:%x", sha256.Sum256(data)) != d.Digest {
			t.Fatalf("the add-on archive lacks %s", d.Digest)
		}
		return data
	}
	var index struct{ Manifests []descriptor }
	buildtest.Succeed(t, json.Unmarshal(contents["index.json"], &index))
	for _, image := range index.Manifests {
		var manifest struct {
			Config descriptor
			Layers []descriptor
		}
		var config struct{ Architecture string }
		buildtest.Succeed(t, json.Unmarshal(blob(image), &manifest))
		buildtest.Succeed(t, json.Unmarshal(blob(manifest.Config), &config))
		for _, layer := range manifest.Layers {
			blob(layer)
		}
		stored := store["var/lib/containerd/io.containerd.content.v1.content/blobs/"+strings.Replace(image.Digest, ":", "/", 1)]
		if config.Architecture != bundle.Architecture || len(manifest.Layers) < 2 || stored == nil {
			t.Errorf("%v is for %s, has %d layers, and is in the node archive: %v", image, config.Architecture, len(manifest.Layers), stored != nil)
		}
		names = append(names, image.Annotations["io.containerd.image.name"])
	}
	return names
}

func checkReplacement(t *testing.T, f bundleFixture) {
	t.Helper()
	build := func(reused bool) bundles.Bundle {
		t.Helper()
		if image, err := HostBundle(runtime.GOARCH)(t.Context(), f.options); err != nil || image.Reused != reused {
			t.Fatalf("%+v, %v; want Reused to be %v", image, err, reused)
		}
		bundle, err := bundles.Find(f.options.CacheDir, f.options.Version, runtime.GOARCH)
		buildtest.Succeed(t, err)
		return bundle
	}
	expectOutdated := func(want bool) {
		t.Helper()
		if got, err := HostAgentOutdated(f.options, runtime.GOARCH); err != nil || got != want {
			t.Errorf("HostAgentOutdated = %v, %v; want %v", got, err, want)
		}
	}
	first := build(true)
	expectOutdated(false)

	// Earlier versions did not record the agent's sources, and had no add-ons.
	folder := bundleFolder{cache: f.options.CacheDir, version: first.Version, architecture: first.Architecture}
	earlier := folder.read()
	earlier.AddonImages = ""
	buildtest.Succeed(t, folder.replace(earlier, []byte("{}")))
	expectOutdated(true)
	earlier.Inputs.AgentSources, earlier.AddonImages = "", first.AddonImages
	buildtest.Succeed(t, folder.replace(earlier, []byte("{}")))
	expectOutdated(true)
	if same := build(false); !cmp.Equal(same, first) {
		t.Errorf("with the same sources, %+v became %+v", first, same)
	}
	expectOutdated(false)

	before, err := os.Stat(first.Addons.Path)
	buildtest.Succeed(t, err, filetree.WriteFile(f.options.SourceDir, "nodeagent/main.go", []byte("2"), 0o644))
	expectOutdated(true)
	// These sources cannot be compiled.
	if _, err := HostBundle(runtime.GOARCH)(t.Context(), f.options); err == nil {
		t.Error("the build did not compile the changed agent")
	}
	if kept, err := bundles.Find(f.options.CacheDir, f.options.Version, runtime.GOARCH); err != nil || !cmp.Equal(kept, first) {
		t.Errorf("after a failed build, %+v became %+v, %v", first, kept, err)
	}
	f.fill(t, runtime.GOARCH, "second agent")
	killed := filepath.Join(f.options.CacheDir, bundles.Folder, filetree.UnfinishedPrefix+"killed")
	buildtest.Succeed(t, os.Mkdir(killed, 0o755))
	second := build(false)
	expectOutdated(false)
	if after, err := os.Stat(second.Addons.Path); err != nil || !os.SameFile(before, after) || second.Node != first.Node || second.Agent == first.Agent {
		t.Errorf("another agent must replace only its own file: %+v became %+v, %v", first, second, err)
	}
	for _, path := range []string{first.Agent.Path, killed} {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s remains: %v", path, err)
		}
	}
	buildtest.Succeed(t, os.Truncate(second.Addons.Path, 10))
	if third := build(false); third.Addons != second.Addons {
		t.Errorf("the damaged add-on archive %+v became %+v", second.Addons, third.Addons)
	}
}

func TestHostBundleRefusals(t *testing.T) {
	f := newBundleFixture(t)
	_, err := HostBundle("x86_64")(t.Context(), f.options)
	buildtest.ExpectError(t, err, `"x86_64"`, "amd64 or arm64")

	// A mirror has served a program of this machine's architecture, for a host, an image, or as the agent.
	f.fill(t, runtime.GOARCH, "")
	f.fill(t, otherArchitecture, "")
	for _, name := range []string{"runtime/containerd", f.release.Version + "/coredns", "host/" + parts.HostAgentProgram} {
		path := filepath.Join(f.options.CacheDir, "binaries", otherArchitecture, name)
		right, err := os.ReadFile(path)
		buildtest.Succeed(t, err, os.WriteFile(path, f.program, 0o755))
		_, err = HostBundle(otherArchitecture)(t.Context(), f.options)
		buildtest.ExpectError(t, err, filepath.Base(name), "is a program for "+runtime.GOARCH, "--no-cache")
		buildtest.Succeed(t, os.WriteFile(path, right, 0o755))
	}

	// A node image has used Debian's runc.
	set, err := parts.RuntimeSet(f.options.SourceDir)
	buildtest.Succeed(t, err, parts.Install("", filepath.Join(f.options.CacheDir, "binaries", set.Name), set, "runc", parts.Record{Origin: parts.FromBase}))
	buildtest.StartMirror(t, nil)
	buildtest.NoGo(t)
	_, err = HostBundle(runtime.GOARCH)(t.Context(), f.options)
	buildtest.ExpectError(t, err, "obtain runc", releases.MirrorEnvironment)
}
