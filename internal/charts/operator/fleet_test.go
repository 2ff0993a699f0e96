// SPDX-License-Identifier: Apache-2.0

package operator

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const chart, release = helmv1.HelmChartProxyKind, helmv1.HelmReleaseProxyKind

var onA = "app-a-" + charts.Hash("app", "a")[:5]

func TestWaves(t *testing.T) {
	withFleet(t, "a b", func(f *fleet) {
		f.addChart("app", `version: 1.0.0, valuesTemplate: "name: {{ .Cluster.metadata.name | upper }}"`)
		f.expect("a/app 1.0.0", "b/app 1.0.0")
		if got := f.requests["b/app"]; got.Values != "name: B" || !got.Options.Wait || got.Namespace != "default" {
			f.Errorf("got %+v", got)
		}
		f.patch(chart, "app", "spec: {version: 2.0.0-broken}")
		f.expect("a/app 2.0.0-broken")
		f.shows(chart, helmv1.WaveStoppedReason)
		f.patch(release, onA, "metadata: {annotations: {slipway.dev/retry: now}}")
		f.expect("a/app 2.0.0-broken")
		time.Sleep(time.Minute)
		f.expect("a/app 2.0.0-broken")
		// The wave stays stopped after a pause, a deleted object and a new process.
		f.patch("Cluster", "a", "spec: {paused: true}")
		f.expect()
		f.patch("Cluster", "a", "spec: {paused: false}")
		f.delete(release, onA)
		f.restart()
		f.expect("a/app 2.0.0-broken")
		f.patch(chart, "app", "spec: {version: 1.0.0}")
		f.expect("a/app 1.0.0")
		f.patch(chart, "app", "spec: {version: 3.0.0-broken}")
		f.expect("a/app 3.0.0-broken")
		f.patch(release, onA, "metadata: {annotations: {slipway.dev/in-wave: null}}")
		f.expect("b/app 3.0.0-broken")
		f.patch(chart, "app", "spec: {version: 3.0.1}")
		f.expect("b/app 3.0.1", "a/app 3.0.1")
		f.patch(chart, "app", `spec: {valuesTemplate: "{{ range until 99999 }}{{ range until 99999 }}{{ end }}{{ end }}"}`)
		f.expect()
		f.shows(chart, helmv1.ValueParsingFailedReason)
	})
}

func TestNewestVersionAndSettledReleases(t *testing.T) {
	withFleet(t, "a b", func(f *fleet) {
		f.newest = "1.0.0"
		f.addChart("app", "options: {uninstall: {}}, dependsOn: []")
		f.expect("a/app 1.0.0", "b/app 1.0.0")
		f.shows(chart, `"Reconciled"`)
		before := f.writes
		f.restart()
		f.expect()
		time.Sleep(time.Hour)
		if f.expect(); f.writes != before {
			f.Errorf("%d writes for settled releases", f.writes-before)
		}
		f.digest = "sha256:other"
		time.Sleep(time.Hour)
		if f.expect("a/app 1.0.0", "b/app 1.0.0"); f.requests["b/app"].Source.Digest != f.digest {
			f.Error("the content of the version is not pinned")
		}
		f.newest = "2.0.0-broken"
		time.Sleep(time.Hour)
		f.expect("a/app 2.0.0-broken")
	})
}

func TestSecretsAndArchivesGoInWaves(t *testing.T) {
	withFleet(t, "a b", func(f *fleet) {
		f.create("ConfigMap", "app", "binaryData: {app.tgz: b25l}")
		f.addChart("app", "valuesFrom: [{kind: Secret, name: values}]")
		f.patch(chart, "app", "spec: {repoURL: null, archive: {kind: ConfigMap, name: app}}")
		f.expect()
		f.shows(chart, "Secret default/values does not exist")
		f.create("Secret", "values", "data: {v: aHVudGVyMg==}") // hunter2
		f.expect("a/app", "b/app")
		f.patch("ConfigMap", "app", "binaryData: {app.tgz: dHdv}")
		f.expect("a/app", "b/app")
		objects, _ := json.Marshal(f.store.All(charts.ReleaseKind.GroupKind()))
		if got := f.requests["b/app"]; got.SecretValues[0] != "hunter2" || string(got.Source.Archive) != "two" {
			f.Errorf("got %+v", got)
		}
		if strings.Contains(f.texts.String()+string(objects), "hunter2") {
			f.Error("a plan or an object has the secret")
		}
		f.patch("Secret", "values", "data: {v: YnJva2Vu}") // broken
		f.expect("a/app")
	})
}

func TestOrder(t *testing.T) {
	withFleet(t, "a", func(f *fleet) {
		f.addChart("app", "version: 1.0.0, dependsOn: [base]")
		f.expect()
		f.addChart("base", "version: 1.0.0, dependsOn: [app]")
		f.expect()
		f.shows(chart, helmv1.DependencyCycleReason)
		f.patch(chart, "base", "metadata: {annotations: null}, spec: {dependsOn: null}")
		if f.expect("a/base 1.0.0", "a/app 1.0.0"); !f.requests["a/base"].Options.Wait {
			f.Error("Helm has not waited for the dependency")
		}
		f.patch(chart, "app", "spec: {version: 2.0.0}")
		f.patch(chart, "base", "spec: {version: 2.0.0}")
		f.expect("a/base 2.0.0", "a/app 2.0.0")
		f.create("Secret", "values", "data: {v: b25l}")
		for i, edit := range []struct{ kind, name, fields string }{
			{chart, "base", `spec: {valuesTemplate: "a: 1", valuesFrom: [{kind: Secret, name: values}]}`},
			{chart, "base", `spec: {valuesTemplate: "a: 2"}`},
			{chart, "base", `spec: {valuesTemplate: "a: {{ 3 }}"}`},
			{"Secret", "values", "data: {v: dHdv}"},
		} {
			// A paused release waits like one in a later wave.
			f.patch(chart, "base", "metadata: {annotations: {cluster.x-k8s.io/paused: now}}")
			f.patch(edit.kind, edit.name, edit.fields)
			f.patch(chart, "app", fmt.Sprintf(`spec: {valuesTemplate: "a: %d"}`, i))
			f.expect()
			f.patch(chart, "base", "metadata: {annotations: {cluster.x-k8s.io/paused: null}}")
			f.expect("a/base 2.0.0", "a/app 2.0.0")
		}
		f.patch(chart, "base", `spec: {valuesTemplate: "a: {{ add 1 2 }}"}`)
		f.patch(chart, "app", "spec: {version: 3.0.0}")
		f.expect("a/app 3.0.0")
		f.delete(chart, "base")
		f.expect()
		f.delete(chart, "app")
		f.expect("uninstall a/app", "uninstall a/base")
		f.shows(chart, "")
	})
}

func TestRemoval(t *testing.T) {
	withFleet(t, "a b c", func(f *fleet) {
		f.addChart("app", "version: 1.0.0")
		f.expect("a/app 1.0.0", "b/app 1.0.0", "c/app 1.0.0")
		f.silent = true
		f.patch("Cluster", "b", "metadata: {labels: null}")
		f.delete("Cluster", "c")
		f.expect()
		f.silent = false
		f.expect("uninstall b/app")
		f.patch(chart, "app", "spec: {releaseName: other}")
		f.expect("uninstall a/app", "a/other 1.0.0")
		f.addChart("other", "version: 1.0.0")
		f.expect()
		f.shows(release, helmv1.ReleaseConflictReason)
		f.delete(chart, "app")
		f.expect()
		f.silent = true
		f.delete(chart, "other")
		f.expect()
		f.shows(release, "slipway.dev/keep-release=true")
		f.patch(chart, "other", `metadata: {annotations: {slipway.dev/keep-release: "true"}}`)
		f.expect()
		f.shows(release, "")
		f.shows(chart, "")
	})
}

func TestKillRestoreAndInstallOnce(t *testing.T) {
	withFleet(t, "a", func(f *fleet) {
		f.addChart("app", "version: 1.0.0-slow")
		f.addChart("once", "version: 1.0.0, reconcileStrategy: InstallOnce")
		f.expect("a/app 1.0.0-slow", "a/once 1.0.0")
		f.restart()
		f.expect("a/app 1.0.0-slow")
		delete(f.releases, "a/once")
		f.patch(chart, "once", "spec: {version: 2.0.0}")
		f.patch(chart, "app", "spec: {version: 2.0.0-slow}")
		f.expect("a/app 2.0.0-slow")
		const record = `metadata: {annotations: {%s: '{"id":7,"step":"%s"}'}}`
		f.patch("Cluster", "a", fmt.Sprintf(record, clusterv1.EtcdRestoreAnnotation, restore.Fencing))
		f.expect()
		f.patch("Cluster", "a", fmt.Sprintf(record, clusterv1.EtcdRestoreAnnotation, restore.Registering))
		f.expect("a/app 2.0.0-slow", "a/once 1.0.0")
		f.patch("Cluster", "a", "metadata: {labels: null}")
		f.expect("uninstall a/app")
		f.shows(release, "")
	})
}

func TestAdoptionAndLostStatus(t *testing.T) {
	withFleet(t, "a", func(f *fleet) {
		f.releases["a/app-1700000000"] = helm.Release{Revision: 3, Status: helm.StatusDeployed}
		f.create(release, "app-a-random", "metadata: {labels: {"+helmv1.HelmChartProxyLabel+`: app}},
spec: {clusterRef: {name: a}, repoURL: "https://charts.example.com", chartName: app, version: 1.0.0, releaseName: app-1700000000}`)
		f.addChart("app", "version: 1.0.0")
		f.expect("a/app-1700000000 1.0.0")
		// As in a move, the object gets another UID and loses its status.
		moved := plan.Intent(charts.ReleaseKind, f.store.All(charts.ReleaseKind.GroupKind())[0].DeepCopy())
		moved.SetUID("")
		f.patch(release, moved.GetName(), "metadata: {finalizers: null}")
		f.delete(release, moved.GetName())
		f.must(f.store.Create(f.Context(), moved))
		f.expect()
		f.shows(release, helmv1.HelmReleaseDeployedReason)
		// The generated name outlives its object.
		for range 2 {
			f.delete(release, f.store.All(charts.ReleaseKind.GroupKind())[0].GetName())
			f.expect()
			f.shows(chart, `"Reconciled"`)
		}
		f.delete(chart, "app")
		f.expect("uninstall a/app-1700000000")
	})
}

func TestClusterOfAnotherNamespace(t *testing.T) {
	withFleet(t, "a", func(f *fleet) {
		f.create(release, "app", `spec: {clusterRef: {name: a, namespace: other}, repoURL: "https://charts.example.com", chartName: app}`)
		f.expect()
		f.shows(release, helmv1.GetClusterFailedReason)
	})
}
