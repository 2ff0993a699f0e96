// SPDX-License-Identifier: Apache-2.0

package operator

import (
	"regexp"
	"testing"
	"time"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

func TestMistypedKeepReleaseKeeps(t *testing.T) {
	for _, annotation := range []string{`keep-release: "True"`, `keep-release: "yes"`, `keep-release: ture`, `keep-releases: "true"`} {
		withFleet(t, "a", func(f *fleet) {
			f.addChart("app", "version: 1.0.0")
			f.expect("a/app 1.0.0")
			f.patch(chart, "app", "metadata: {annotations: {slipway.dev/"+annotation+"}}")
			f.delete(chart, "app")
			f.expect()
			f.shows(chart, "")
		})
	}
}

func TestReleaseOutlastsABrokenSuccessor(t *testing.T) {
	withFleet(t, "a", func(f *fleet) {
		f.addChart("app", "version: 1.0.0")
		f.expect("a/app 1.0.0")
		f.patch(chart, "app", "spec: {namespace: other, valuesTemplate: broken}")
		f.expect()
		f.shows(helmv1.HelmReleaseProxyKind, charts.SuccessorFails)
		f.patch(chart, "app", "spec: {valuesTemplate: null}")
		f.expect("uninstall a/app", "a/app 1.0.0")
	})
}

func TestRepositoryAloneCausesOnlyUpgrades(t *testing.T) {
	withFleet(t, "a", func(f *fleet) {
		f.newest, f.digest = "2.0.0", "sha256:1"
		f.addChart("app", "")
		f.expect("a/app 2.0.0")
		for _, answer := range [][2]string{{"1.0.0", "sha256:0"}, {"2.0.0", "sha256:2"}} {
			f.newest, f.digest = answer[0], answer[1]
			time.Sleep(time.Hour)
			f.expect()
		}
		f.patch(chart, "app", "spec: {version: 1.0.0}")
		f.expect("a/app 1.0.0")
		asked := f.questions.Load()
		time.Sleep(time.Hour)
		f.restart()
		if f.expect(); f.questions.Load() != asked {
			f.Error("the repository was asked again for an exact version")
		}
	})
}

func TestFailureOutlastsItsCluster(t *testing.T) {
	withFleet(t, "a b", func(f *fleet) {
		f.addChart("app", "version: 1.0.0")
		f.expect("a/app 1.0.0", "b/app 1.0.0")
		f.patch(chart, "app", "spec: {version: 2.0.0-broken}")
		f.expect("a/app 2.0.0-broken")
		f.delete("Cluster", "a")
		f.restart()
		f.expect()
		f.shows(chart, waves.StoppedReason)
		advised := regexp.MustCompile(waves.ContinueAnnotation + `=([\w@]+)`).FindStringSubmatch(f.texts.String())
		f.patch(chart, "app", "metadata: {annotations: {"+waves.ContinueAnnotation+": "+advised[1]+"}}")
		f.expect("b/app 2.0.0-broken")
	})
}
