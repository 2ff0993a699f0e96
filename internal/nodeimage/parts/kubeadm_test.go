// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestUnknownReleasesGetTheProgramsOfTheirKubeadm(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.NoGo(t)
	for version, etcd := range map[string]string{"v1.37.90": "v3.7.90", "v1.90.0": "v3.90.1"} {
		kubernetes := kubernetesArchive("")
		kubernetes["kubernetes/server/bin/kubeadm"] = "#!/bin/sh\necho registry.k8s.io/coredns/coredns:v1.90.2 registry.k8s.io/etcd:" + etcd[1:] + "-1"
		files := map[releases.File]map[string]string{releases.Release(releases.KubernetesServer, version, runtime.GOARCH): kubernetes}
		files[releases.Release(releases.EtcdServer, etcd, runtime.GOARCH)] = archivedIn("etcd-"+etcd+"-linux-"+runtime.GOARCH+"/", "etcd", "etcdctl", "etcdutl")
		files[releases.Release(releases.CoreDNSServer, "v1.90.2", runtime.GOARCH)] = archivedIn("", "coredns")
		mirror := buildtest.StartMirror(t, files)
		var notice string
		o := buildenv.Options{Version: version, CacheDir: t.TempDir(), SourceDir: filepath.Join(buildtest.Checkout(t, "v1.37.1"), "internal/nodeimage"),
			Notice: func(text string) { notice = text }}
		for range 2 { // the second time without a network
			dir, err := Binaries(t.Context(), o)
			buildtest.Succeed(t, err)
			records, err := readRecords(dir, nil)
			if err != nil || records["etcd"].Version != etcd || records["coredns"].Version != "v1.90.2" || !strings.Contains(notice, version+" is untested") {
				t.Errorf("%s: %+v, %v, notice %q", version, records, err, notice)
			}
			mirror.Close()
		}
		o.Version = "v1.91.0"
		_, err := Binaries(t.Context(), o)
		buildtest.ExpectError(t, err, "Kubernetes v1.91.0", "check that this release exists")
		o.Version = "v1.33.0"
		_, err = ManagementBinaries(t.Context(), o)
		buildtest.ExpectError(t, err, "needs Kubernetes v1.34.0")
	}
}

func TestEtcdIsNeverOlderThanKubeadmNames(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.StartMirror(t, map[releases.File]map[string]string{releases.Release(releases.EtcdServer, "v3.90.3", runtime.GOARCH): nil})
	a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir()})
	cached := Record{Version: "v3.90.3", Origin: fromRelease, Files: EtcdTools}
	for named, want := range map[string]string{
		"v3.90.0": "v3.90.3 release source", "v3.90.4": "v3.90.4 release source", "v3.90.5": "v3.90.5 release", "v3.89.1": "v3.89.1 release",
	} {
		p := etcdPart(catalog.Release{Etcd: "v3.90.4", NamedEtcd: named})
		official, _ := a.official(p)
		fits, err := a.fits(p, cached)
		if got := official.version + " " + strings.Join(a.origins(p), " "); got != want || err != nil || fits != (named == "v3.90.0") {
			t.Errorf("for %s: %s, the cache fits: %t, %v", named, got, fits, err)
		}
	}
}
