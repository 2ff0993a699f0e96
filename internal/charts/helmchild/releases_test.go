// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/testcharts"
)

func TestLifeOfRelease(t *testing.T) {
	f := newFixture(t)
	r := testcharts.Serve(t, testcharts.Options{})
	// This version changes both objects before it fails.
	broken := testcharts.Broken("2.0.0")
	broken["templates/broken.yaml"] = strings.Replace(broken["templates/broken.yaml"], "\ndata", "\n  annotations: {helm.sh/hook: post-upgrade}\ndata", 1)
	broken["templates/configmap.yaml"] += "  added: text\n"
	broken["templates/widget.yaml"] += "  added: text\n"
	r.Add(testcharts.Sample("1.0.0"), broken)
	f.request.Source = helm.Source{RepoURL: r.URL, Name: testcharts.Name, Version: "1.x"}
	f.request.Values, f.request.SecretValues, f.request.Options.Wait = "greeting: public", []string{"greeting: old-s3cret"}, true
	rendered, err := f.runner.Render(t.Context(), f.request)
	if err != nil || rendered.Deployed != "" || !strings.Contains(rendered.Desired, "kind: Widget") {
		t.Fatalf("before the CRD exists: %+v, %v", rendered, err)
	}
	f.apply("1 deployed mark")
	f.expectData("Widget", "web", "map[greeting:old-s3cret version:1.0.0]")
	f.expectData("ConfigMap", "web-hook", "map[version:1.0.0]")

	f.request.Source = helm.Source{RepoURL: r.OCI, PlainHTTP: true, Name: testcharts.Name}
	f.request.SecretValues = []string{"greeting: new-s3cret"}
	rendered, err = f.runner.Render(t.Context(), f.request)
	if err != nil || rendered.DeployedVersion != "1.0.0" || strings.Contains(fmt.Sprint(rendered), "s3cret") || !strings.Contains(rendered.Desired, "(hidden 2)") {
		t.Fatalf("before the upgrade: %+v, %v", rendered, err)
	}
	f.apply("2 failed mark ReleaseFailed")
	f.expectData("Widget", "web", "map[added:text greeting:new-s3cret version:2.0.0]")
	f.request.Source.Version, f.request.Values, f.request.SecretValues = "1.0.0", "", nil
	f.apply("3 deployed mark")
	f.expectData("Widget", "web", "map[greeting:hello version:1.0.0]")
	f.expectData("ConfigMap", "web", "map[greeting:hello version:1.0.0]")

	crd := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal([]byte(broken["crds/widgets.yaml"]), crd))
	f.must(f.client.Delete(t.Context(), crd))
	eventually.True(t, "the CRD is gone", func() bool {
		return apierrors.IsNotFound(f.client.Get(t.Context(), client.ObjectKeyFromObject(crd), crd))
	})
	f.must(f.runner.Uninstall(t.Context(), f.request))
	f.expectData("ConfigMap", "web", "<nil>")
	if state, err := f.runner.State(t.Context(), f.request.Target); err != nil || state.Revision != 0 {
		t.Errorf("after the removal: %+v, %v", state, err)
	}
}

func TestAtomicNeverUninstalls(t *testing.T) {
	f := newFixture(t)
	chart := withoutCRD(testcharts.Sample("1.0.0"))
	good := chart.Archive()
	chart["templates/pod.yaml"] = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: never}, spec: {selector: {matchLabels: {a: b}},
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: none.invalid/none}]}}}}`
	f.request.Source.Archive = chart.Archive()
	f.request.Options = addonsv1.HelmOptions{Atomic: true, DisableHooks: true, Timeout: &metav1.Duration{Duration: 100 * time.Millisecond}}
	f.apply("1 failed mark ReleaseFailed")
	first := f.get("ConfigMap", "web").GetUID()
	f.request.Source.Archive, f.request.Options.Timeout = good, nil
	f.apply("2 deployed mark")
	f.request.Source.Archive = withoutCRD(testcharts.Broken("2.0.0")).Archive()
	f.apply("4 deployed ReleaseFailed")
	f.request.Source.Archive = good
	f.apply("4 deployed mark")

	// The same version with other defaults.
	delete(chart, "templates/pod.yaml")
	chart["values.yaml"] = "greeting: other"
	f.request.Source.Archive = chart.Archive()
	f.apply("5 deployed mark")
	if f.get("ConfigMap", "web").GetUID() != first {
		t.Error("the object of the failed installation was replaced")
	}
}

// helmCommand is the Helm 3 that test/upstream/helm pins, or the program in SLIPWAY_TEST_HELM.
func (f *fixture) helmCommand(folder string) func(arguments string) string {
	program := os.Getenv("SLIPWAY_TEST_HELM")
	if program == "" {
		program = filepath.Join(folder, "helm")
		f.must(programs.Build(program, "../../../test/upstream/helm", "helm.sh/helm/v3/cmd/helm"))
	}
	f.must(os.WriteFile(filepath.Join(folder, "kubeconfig"), f.request.Kubeconfig, 0o600))
	return func(arguments string) string {
		f.Helper()
		command := exec.CommandContext(f.Context(), program, strings.Fields(arguments)...)
		command.Dir, command.Env = folder, []string{"HOME=" + folder, "KUBECONFIG=kubeconfig", "HELM_NAMESPACE=" + f.request.Namespace}
		output, err := command.CombinedOutput()
		if err != nil {
			f.Fatalf("helm %s: %v\n%s", arguments, err, output)
		}
		return string(output)
	}
}

func TestBesideHelmCommand(t *testing.T) {
	f := newFixture(t)
	run := f.helmCommand(t.TempDir())
	r := testcharts.Serve(t, testcharts.Options{})
	r.Add(withoutCRD(testcharts.Sample("1.0.0")), withoutCRD(testcharts.Sample("1.1.0")))
	run("install web " + r.OCI + "/sample --plain-http --version 1.0.0 --create-namespace --set greeting=hi,a.count=3")
	f.request.Source, f.request.Values = helm.Source{RepoURL: r.OCI, PlainHTTP: true, Name: testcharts.Name, Version: "1.0.0"}, "{a: {count: 3}, greeting: hi}"
	f.apply("1 deployed mark")
	f.request.Source.Version = "1.1.0"
	f.apply("2 deployed mark")
	if text := run("list") + run("history web"); !regexp.MustCompile(`(?s)web.*deployed\s+sample-1.1.0.*superseded.*Upgrade complete`).MatchString(text) {
		t.Errorf("helm prints:\n%s", text)
	}
	run("upgrade web sample --version 1.0.0 --repo " + r.URL)
	if state, err := f.runner.State(t.Context(), f.request.Target); err != nil || state.Revision != 3 || state.Mark != "" {
		t.Errorf("after a person's change: %+v, %v", state, err)
	}
}
