// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/test/buildtest"
)

// kubeadm137 is the list of images that kubeadm v1.37.1 prints.
var kubeadm137 = []string{
	"registry.k8s.io/kube-apiserver:v1.37.1", "registry.k8s.io/kube-controller-manager:v1.37.1",
	"registry.k8s.io/kube-scheduler:v1.37.1", "registry.k8s.io/kube-proxy:v1.37.1",
	"registry.k8s.io/coredns/coredns:v1.14.6", "registry.k8s.io/pause:3.10.2", "registry.k8s.io/etcd:3.7.0-0",
}

func testNodeBuild(t *testing.T) *nodeBuild {
	t.Helper()
	dir := buildtest.WriteTree(t, map[string]string{
		"n/slipway-network": "n", "a/slipway-addons": "a", "k/kubernetes": "k", "k/etcd": "e", "k/coredns": "c",
		"r/pause": "p", "r/runc": "r", "r/containerd": "c", "r/containerd-shim-runc-v2": "s", "r/ctr": "c",
		"r/crictl": "c", "k/etcdctl": "c", "k/etcdutl": "u", "base/netfilter/" + debianbase.AuthoritiesFile: "a", "r/imagestore": "i",
		"base/netfilter/usr/sbin/nft": "nft", "source/podnetwork/version.txt": "v0.2.0\n",
	})
	for _, name := range parts.NetworkPlugins {
		buildtest.Succeed(t, filetree.WriteFile(dir, "r/"+name, nil, 0o755))
	}
	for _, name := range parts.ComponentNames {
		if err := os.Symlink("kubernetes", filepath.Join(dir, "k", name)); err != nil {
			t.Fatal(err)
		}
	}
	return &nodeBuild{nodeContent: nodeContent{
		source: filepath.Join(dir, "source"), kubernetes: filepath.Join(dir, "k"), runtime: filepath.Join(dir, "r"), network: filepath.Join(dir, "n"),
		netfilter: filepath.Join(dir, "base/netfilter"), kubeadm: filepath.Join(dir, "k/kubeadm"), addons: filepath.Join(dir, "a"), busybox: "busybox",
		release: catalog.Release{Version: "v1.37.1", Pinned: "v1.37.1", Dir: "/x/nodeimage/v1.37", Etcd: "v3.7.0", CoreDNS: "v1.14.6"},
	}}
}

func TestPlanImages(t *testing.T) {
	b, work := testNodeBuild(t), t.TempDir()
	layers, err := b.writeImageLayers(work)
	if err != nil {
		t.Fatal(err)
	}
	images, err := b.planImages(kubeadm137, layers)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, image := range images {
		var layers []string
		for _, dir := range image.Layers {
			layers = append(layers, filepath.Base(dir))
		}
		got = append(got, image.Name+" = "+strings.Join(layers, "+")+" "+strings.Join(image.Entrypoint, " ")+" "+image.User)
	}
	want := []string{
		"registry.k8s.io/kube-apiserver:v1.37.1 = users+kubernetes kube-apiserver ",
		"registry.k8s.io/kube-controller-manager:v1.37.1 = users+kubernetes kube-controller-manager ",
		"registry.k8s.io/kube-scheduler:v1.37.1 = users+kubernetes kube-scheduler ",
		"registry.k8s.io/kube-proxy:v1.37.1 = users+kubernetes+netfilter kube-proxy ",
		"registry.k8s.io/coredns/coredns:v1.14.6 = users+coredns /coredns 65532:65532",
		"registry.k8s.io/pause:3.10.2 = pause /pause 65535:65535",
		"registry.k8s.io/etcd:3.7.0-0 = users+etcd etcd ",
		"slipway.dev/network:v0.2.0 = users+network /usr/local/bin/slipway-network ",
		"slipway.dev/network:v0.2 = users+network /usr/local/bin/slipway-network ",
		"slipway.dev/network:v0.1 = users+network /usr/local/bin/slipway-network ",
		"slipway.dev/local-path-provisioner:v1 = users+addons local-path-provisioner 65532:65532",
		"slipway.dev/metallb:v1 = users+addons metallb-controller 65532:65532",
		"slipway.dev/metrics-server:v1 = users+addons metrics-server 65532:65532",
		"slipway.dev/busybox:v1 = users+busybox  ",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	// Each entry point exists in the layers, under /usr/local/bin or at its absolute path.
	for _, path := range []string{
		"kubernetes/usr/local/bin/kube-proxy", "coredns/coredns", "pause/pause", "etcd/usr/local/bin/etcd", "network/usr/local/bin/slipway-network",
		"addons/usr/local/bin/local-path-provisioner", "addons/usr/local/bin/metallb-speaker", "addons/usr/local/bin/metrics-server",
		"users/etc/passwd", "etcd/usr/local/bin/etcdctl", "etcd/usr/local/bin/etcdutl", "users/etc/ssl/certs/ca-certificates.crt",
	} {
		if _, err := os.Stat(filepath.Join(work, path)); err != nil {
			t.Error(err)
		}
	}
	if info, err := os.Stat(filepath.Join(work, "users/tmp")); err != nil || info.Mode()&os.ModeSticky == 0 || info.Mode().Perm() != 0o777 {
		t.Errorf("/tmp is %v, %v", info.Mode(), err)
	}
	if imageNamed(images, "pause") != "registry.k8s.io/pause:3.10.2" || imageNamed(images, "proxy") != "" {
		t.Error("imageNamed")
	}
}

func TestPlanImagesRequiresPinnedVersions(t *testing.T) {
	for asked, want := range map[string][]string{
		"registry.k8s.io/coredns/coredns:v1.14.7": {"coredns:v1.14.7", "internal/nodeimage/v1.37/coredns/go.mod pins v1.14.6"},
		"registry.k8s.io/etcd:3.7.1-0":            {"etcd:3.7.1-0", "internal/nodeimage/v1.37/etcd/go.mod pins v3.7.0"},
		"registry.k8s.io/kube-proxy:v1.37.2":      {"kube-proxy:v1.37.2", "pins v1.37.1"},
		"registry.k8s.io/konnectivity:v1":         {"konnectivity:v1", "docs/development/checklists/add-a-kubernetes-version.md"},
	} {
		_, err := testNodeBuild(t).planImages([]string{asked}, nil)
		buildtest.ExpectError(t, err, want...)
	}
}

// The components of an official release are separate files, so each image contains only its own.
func TestPlanImagesOfReleasedPrograms(t *testing.T) {
	b, work := testNodeBuild(t), t.TempDir()
	for _, name := range parts.ComponentNames {
		path := filepath.Join(b.kubernetes, name)
		if err := errors.Join(os.Remove(path), os.WriteFile(path, []byte(name), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	layers, err := b.writeImageLayers(work)
	if err != nil {
		t.Fatal(err)
	}
	images, err := b.planImages(kubeadm137[:4], layers)
	if err != nil {
		t.Fatal(err)
	}
	for _, image := range images[:4] {
		name := image.Entrypoint[0]
		programs, err := filepath.Glob(filepath.Join(image.Layers[1], "usr/local/bin/*"))
		if err != nil || len(programs) != 1 || filepath.Base(programs[0]) != name {
			t.Errorf("%s contains %v, %v", image.Name, programs, err)
		}
	}
}

func TestKubeadmOfAnotherVersionIsRejected(t *testing.T) {
	b := testNodeBuild(t)
	for version, accepted := range map[string]bool{"v1.37.1": true, "v1.37.0": false} {
		path := filepath.Join(b.kubernetes, "kubeadm")
		script := `#!/bin/sh
echo '{"clientVersion": {"gitVersion": "` + version + `", "buildDate": "2026-09-23T17:06:22Z"}}'
`
		if err := errors.Join(os.Remove(path), os.WriteFile(path, []byte(script), 0o755)); err != nil {
			t.Fatal(err)
		}
		date, err := b.kubeadmDate(t.Context())
		if !accepted {
			buildtest.ExpectError(t, err, version, "v1.37.1", "slipway image binaries")
		} else if err != nil || date.Year() != 2026 {
			t.Errorf("%v, %v", date, err)
		}
	}
}

func TestPlanImagesUsesLaterPatchesOfEtcd(t *testing.T) {
	for pinned, fits := range map[string]bool{"v3.7.0": true, "v3.7.4": true, "v3.7.12": true, "v3.6.14": false, "v3.8.0": false} {
		b := testNodeBuild(t)
		b.release.Etcd = pinned
		if _, err := b.planImages([]string{"registry.k8s.io/etcd:3.7.0-0"}, nil); (err == nil) != fits {
			t.Errorf("etcd %s as image 3.7.0-0: %v", pinned, err)
		}
	}
}

func TestRuntimeTree(t *testing.T) {
	tree := t.TempDir()
	if err := testNodeBuild(t).writeRuntimeTree(tree); err != nil {
		t.Fatal(err)
	}
	for path, executable := range map[string]bool{
		"usr/local/bin/entrypoint": true, "usr/local/bin/containerd": false, "usr/local/sbin/runc": false, "opt/cni/bin/ptp": false,
		"usr/local/bin/crictl": false, "etc/crictl.yaml": false, "opt/cni/bin/macvlan": true, "opt/cni/bin/bandwidth": true,
		"etc/systemd/system/kubelet.service.d/10-kubeadm.conf": false, "etc/kubernetes/kubelet.conf.d/10-node-container.conf": false,
	} {
		info, err := os.Stat(filepath.Join(tree, path))
		if err != nil {
			t.Error(err)
		} else if executable && info.Mode().Perm() != 0o755 {
			t.Errorf("%s is %v", path, info.Mode())
		}
	}
	// All symbolic links lead to files of the layer or of the base.
	wants, err := filepath.Glob(filepath.Join(tree, "etc/systemd/system/multi-user.target.wants/*"))
	if err != nil || len(wants) != 2 {
		t.Errorf("enabled units %v, %v", wants, err)
	}
	for _, link := range wants {
		target, err := os.Readlink(link)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(tree, target)); err != nil {
			t.Error(err)
		}
	}
}

func TestNodeImageNetworkLabel(t *testing.T) {
	config, err := testNodeBuild(t).config("abc")
	if err != nil || config.Labels["slipway.dev/network"] != "v0.2.0" || config.Labels[AddonsLabel] != "v1" || config.Labels[oci.ContentLabel] != "abc" {
		t.Errorf("%v, %v", config.Labels, err)
	}
}

func TestTagOfEtcdMayBeginWithV(t *testing.T) {
	b := testNodeBuild(t)
	if _, err := b.planImage("registry.k8s.io/etcd:" + b.release.Etcd); err != nil {
		t.Error(err)
	}
}
