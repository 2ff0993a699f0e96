// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/charts/runner"
	"github.com/slipway-project/slipway/test/testcharts"
)

func TestOptions(t *testing.T) {
	f := newFixture(t)
	f.must(f.client.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: f.request.Namespace}}))
	existing := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: f.request.Namespace, Name: "web"}, Data: map[string]string{"by": "hand"}}
	f.must(f.client.Create(t.Context(), existing))
	chart := withoutCRD(testcharts.Sample("1.0.0"))
	chart["charts/part/Chart.yaml"] = "{apiVersion: v2, name: part, version: 1.0.0}"
	chart["charts/part/templates/a.yaml"] = `{apiVersion: v1, kind: ConfigMap, metadata: {name: part}, data: {
  seen: '{{ (lookup "v1" "ConfigMap" .Release.Namespace "web").data.by }} {{ .Capabilities.APIVersions.Has "apps/v1/Deployment" }}'}}`
	f.request.Source.Archive, f.request.Values, f.request.Options.DisableHooks = chart.Archive(), "greeting: first", true
	f.apply("0 ReleaseFailed")
	f.request.Options.TakeOwnership = true
	f.apply("1 deployed mark")
	f.expectData("ConfigMap", "web", "map[by:hand greeting:first version:1.0.0]")
	f.expectData("ConfigMap", "part", "map[seen:hand true]")

	f.request.Values, f.request.Options.Upgrade = "other: 1", addonsv1.HelmUpgradeOptions{Force: true, ReuseValues: true, CleanupOnFail: true}
	f.apply("2 deployed mark")
	f.apply("2 deployed mark")
	f.expectData("ConfigMap", "web", "map[greeting:first version:1.0.0]")

	broken := withoutCRD(testcharts.Broken("2.0.0"))
	broken["templates/added.yaml"] = "{apiVersion: v1, kind: ConfigMap, metadata: {name: added}, data: {a: b}}"
	f.request.Source.Archive = broken.Archive()
	f.apply("3 failed mark ReleaseFailed")
	f.expectData("ConfigMap", "added", "<nil>")
	f.request.Options.Upgrade.CleanupOnFail = false
	f.apply("4 failed mark ReleaseFailed")
	f.expectData("ConfigMap", "added", "map[a:b]")
}

func TestPredictionHasDueHooks(t *testing.T) {
	t.Parallel()
	request := offline(testcharts.Chart{"templates/a.yaml": "{apiVersion: v1, kind: Pod, metadata: {name: probe, annotations: {helm.sh/hook: test}}}"})
	rendered, err := runner.New().Render(t.Context(), request)
	if err != nil || !strings.Contains(rendered.Desired, "name: web-hook") || strings.Contains(rendered.Desired, "probe") {
		t.Errorf("got %v:\n%s", err, rendered.Desired)
	}
}

func TestRemovalSkipsNothing(t *testing.T) {
	f := newFixture(t)
	chart := withoutCRD(testcharts.Sample("1.0.0"))
	chart["templates/kept.yaml"] = "{apiVersion: v1, kind: ConfigMap, metadata: {name: kept, annotations: {helm.sh/resource-policy: keep}}, data: {a: b}}"
	f.request.Source.Archive, f.request.Options.DisableHooks = chart.Archive(), true
	f.apply("1 deployed mark")

	s := server.Get(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: s.Address()})
	var err error
	proxy.Transport, err = rest.TransportFor(s.Config())
	f.must(err)
	var failOnce atomic.Value
	front := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/configmaps/web") && failOnce.CompareAndSwap(r.Method, "") {
			http.Error(w, "etcd is slow", http.StatusInternalServerError)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer front.Close()
	f.request.Kubeconfig = s.Kubeconfig(t, front.Listener.Addr().String())
	for _, test := range []struct {
		method, want string
		keepHistory  bool
	}{{http.MethodGet, "configmap/web", true}, {http.MethodGet, "configmap/web", false}, {http.MethodDelete, "etcd is slow", false}} {
		failOnce.Store(test.method)
		f.request.Options.Uninstall = &addonsv1.HelmUninstallOptions{KeepHistory: test.keepHistory}
		if err := f.runner.Uninstall(t.Context(), f.request); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Fatalf("%+v: %v", test, err)
		}
	}
	f.must(f.runner.Uninstall(t.Context(), f.request))
	f.expectData("ConfigMap", "web", "<nil>")
	f.expectData("ConfigMap", "kept", "map[a:b]")
}
