// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/testcharts"
	"github.com/slipway-project/slipway/test/testimages"
)

// testChart installs a chart from an HTTP repository, and removes it.
func (w *workloadCluster) testChart(t *testing.T) {
	m, repository := w.management, testcharts.Serve(t, testcharts.Options{})
	repository.Add(testcharts.Sample("1.0.0"))
	file := testimages.File(t, fmt.Sprintf(`{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy, metadata: {name: small}, spec: {
  clusterSelector: {matchExpressions: [{key: stage, operator: DoesNotExist}]},
  repoURL: %q, chartName: sample, valuesTemplate: "greeting: {{ .Cluster.metadata.name }}"}}`, repository.URL))
	expectParts(t, m.mustSlipway("apply", "-f", file, "--yes", "--wait=2m"), w.key.Name+": install default/small at 1.0.0", "Widget small: new")
	expectParts(t, w.kubectl("", "get", "widget/small", "configmap/small-hook", "-o", "yaml").stdout, "greeting: "+w.key.Name, "helm.sh/hook")
	expectParts(t, m.mustSlipway("describe", "cluster", w.key.Name), "HelmReleaseProxy/small-", "HelmReleaseDeployed")
	m.mustSlipway("rollout", "pause", "chart/small")
	m.mustKubectl("", "wait", "helmchartproxy/small", "--for=condition=Paused", "--timeout=2m")
	m.mustSlipway("rollout", "resume", "chart/small")
	m.mustSlipway("rollout", "status", "chart/small")
	expectParts(t, m.mustSlipway("describe", "chart", "small"), "small: Ready", w.key.Name, "1.0.0", "HelmReleaseDeployed")
	m.mustKubectl("", "delete", "helmchartproxy", "small", "--timeout=2m")
	expectParts(t, w.kubectl("", "get", "widget/small").stderr, "NotFound")
}

func expectParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	if !containsAll(text, parts) || strings.Contains(text, chartPassword) {
		t.Errorf("want %q and no password in:\n%s", parts, text)
	}
}

const chartPassword = "open-sesame-1"

const chartSecrets = `{apiVersion: v1, kind: Secret, metadata: {name: sample-values}, stringData: {values.yaml: "greeting: ` + chartPassword + `"}}
---
{apiVersion: v1, kind: Secret, metadata: {name: registry}, stringData: {config.json: %q, ca.crt: %q}}`

// chartsTest has examples/charts.yaml on two clusters, of which canary changes first.
type chartsTest struct {
	*managementCluster
	canary, beta     *workloadCluster
	helm, repository string
	keyFile          string
	// uids belong to objects of the releases, and would change if one was ever uninstalled.
	uids map[*workloadCluster]types.UID
}

// TestCharts takes a chart from a real registry through a failure, a kill, restores and moves. The command helm reads the results.
func TestCharts(t *testing.T) {
	long.Case(t)
	c := &chartsTest{managementCluster: startInForeground(t), uids: map[*workloadCluster]types.UID{}}
	for _, name := range []string{"canary", "beta"} {
		c.mustSlipway("create", "cluster", name, "--kubernetes-version", version, "--worker-machine-count", "0", "--addons", "none")
	}
	c.publish(t)
	c.canary, c.beta = c.waitForCluster(keyOf("canary"), 1, 0), c.waitForCluster(keyOf("beta"), 1, 0)
	c.mustKubectl("", "wait", "clusters", "--all", "--for=condition=Available", "--timeout=4m")
	c.mustKubectl("", "label", "clusters", "--all", "sample=enabled")
	c.mustKubectl("", "label", "cluster", "canary", "stage=canary")
	c.stage("HTTP repository", c.beta.testChart)
	c.stage("installation", c.testInstallation)
	c.stage("broken version", c.testBrokenVersion)
	c.stage("kill", c.testKill)
	c.stage("backup", c.testBackup)
	c.stage("snapshot", func(*testing.T) {
		name := strings.Fields(strings.Split(c.mustSlipway("snapshot", "list", "canary"), "\n")[1])[0]
		c.mustSlipway("snapshot", "restore", "canary", "--from", name, "--key", c.keyFile, "--yes", "--wait=7m")
		c.expectDeployed(c.managementCluster, "4.0.0") // the snapshot has 3.0.0
	})
	c.stage("move", c.testMove)
}

func (c *chartsTest) publish(t *testing.T) {
	dir, registry := t.TempDir(), testimages.StartRegistry(t, "127.0.0.1")
	c.helm, c.keyFile, c.repository = filepath.Join(dir, "helm"), filepath.Join(dir, "key"), "oci://"+registry.Host+"/charts"
	if err := programs.Build(c.helm, filepath.Join(repoRoot, "test", "upstream", "helm"), "helm.sh/helm/v3/cmd/helm"); err != nil {
		t.Fatal(err)
	}
	login := fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, registry.Host, base64.StdEncoding.EncodeToString([]byte(testimages.User+":"+testimages.Password)))
	c.mustKubectl(fmt.Sprintf(chartSecrets, login, registry.Authority), "apply", "-f", "-")
	held := testcharts.Sample("3.0.0")
	held["templates/hooks.yaml"] = strings.ReplaceAll(held["templates/hooks.yaml"], ".Values.hold", `lookup "v1" "ConfigMap" "default" "hold"`)
	flags := []string{"--ca-file", testimages.File(t, registry.Authority), "--registry-config", testimages.File(t, login)}
	for _, chart := range []testcharts.Chart{testcharts.Sample("1.0.0"), testcharts.Broken("2.0.0"), held, testcharts.Sample("4.0.0")} {
		arguments := append([]string{"push", testimages.File(t, string(chart.Archive())), c.repository}, flags...)
		c.await(func() string { return c.run(nil, "", c.helm, arguments...).String() }, "exit code 0")
	}
}

func (c *chartsTest) await(read func() string, parts ...string) (text string) {
	c.t.Helper()
	eventually(c.t, reportTimeout, fmt.Sprintf("output with %q", parts), func() string {
		if text = read(); !containsAll(text, parts) {
			return "got " + text
		}
		return ""
	})
	return text
}

// apply returns the plan.
func (c *chartsTest) apply(m *managementCluster, chartVersion string, flags ...string) string {
	c.t.Helper()
	example, err := os.ReadFile(filepath.Join(repoRoot, "examples", "charts.yaml"))
	if err != nil {
		c.t.Fatal(err)
	}
	text := strings.NewReplacer("oci://registry.example.com/charts", c.repository, "1.0.0", chartVersion).Replace(string(example))
	shown := m.mustSlipway(append([]string{"apply", "--yes", "-f", testimages.File(c.t, text)}, flags...)...)
	logf(c.t, "%s", shown)
	return shown
}

// list has the revision, time, status and chart of the release.
func (c *chartsTest) list(w *workloadCluster) string {
	return c.run(nil, "", c.helm, "list", "--all", "--namespace", "sample", "--kubeconfig", w.kubeconfig).String()
}

// expectDeployed returns the output of helm list for both clusters.
func (c *chartsTest) expectDeployed(m *managementCluster, chartVersion string) (lists string) {
	c.t.Helper()
	m.mustKubectl("", "wait", "helmchartproxy/sample", "--for=condition=Ready", "--timeout=2m")
	for _, w := range []*workloadCluster{c.canary, c.beta} {
		lists += c.await(func() string { return c.list(w) }, "deployed", "sample-"+chartVersion)
		data := &corev1.ConfigMap{}
		err := w.api.Get(c.t.Context(), client.ObjectKey{Namespace: "sample", Name: "sample"}, data)
		if c.uids[w] = cmp.Or(c.uids[w], data.UID); err != nil || data.UID != c.uids[w] || data.Data["greeting"] != chartPassword {
			c.t.Errorf("%s has %+v, %v; want the UID %s and the value from the Secret", w.key, data, err, c.uids[w])
		}
		versions := w.kubectl("", "get", "-n", "sample", "widget/sample", "configmap/sample-hook", "-o", "jsonpath={.items[*].data.version}")
		expectParts(c.t, versions.String(), chartVersion+" "+chartVersion)
	}
	return lists
}

// follow runs the commands of kubectl that a pattern finds in some advice.
func (c *chartsTest) follow(advice, pattern string, count int) {
	c.t.Helper()
	commands := regexp.MustCompile(pattern).FindAllString(advice, -1)
	if len(commands) != count {
		c.t.Fatalf("want %s %d times in:\n%s", pattern, count, advice)
	}
	for _, command := range commands {
		c.mustKubectl("", strings.Fields(strings.ReplaceAll(command, "'", ""))[1:]...)
	}
}

func (c *chartsTest) testInstallation(t *testing.T) {
	expectParts(t, c.apply(c.managementCluster, "9.9.9", "--dry-run"), "get chart sample")
	expectParts(t, c.apply(c.managementCluster, "1.0.0", "--wait=2m"), "canary, beta: install sample/sample at 1.0.0", "1. canary\n  2. beta")
	expectParts(t, c.list(c.beta), "deployed")
	t.Log(c.expectDeployed(c.managementCluster, "1.0.0"))
	values := testimages.File(t, `{apiVersion: v1, kind: Secret, metadata: {name: sample-values}, stringData: {values.yaml: "greeting: `+chartPassword+`2"}}`)
	expectParts(t, c.mustSlipway("plan", "-f", values, "--show-values", "--force-conflicts"), "update sample/sample at 1.0.0", "data.greeting: (hidden")
}

func (c *chartsTest) testBrokenVersion(t *testing.T) {
	before := c.list(c.beta)
	expectParts(t, c.apply(c.managementCluster, "2.0.0"), "upgrade sample/sample from 1.0.0 to 2.0.0", "data.version: 1.0.0 -> 2.0.0")
	t.Log(c.await(func() string { return c.mustSlipway("why", "helmchartproxy/sample") }, "WaveStopped", "$ slipway why cluster/canary"))
	t.Log(c.mustSlipway("describe", "cluster", "beta"))
	expectParts(t, c.mustSlipway("why", "cluster/beta"), "Warning: HelmChartProxy/sample: WaveStopped")
	advice := c.await(func() string { return c.mustSlipway("why", "cluster/canary") }, "not a key", "This needs action")
	t.Log(advice)
	c.follow(advice, `kubectl annotate .*retry=\d+`, 1)
	c.await(func() string {
		return c.run(nil, "", c.helm, "status", "sample", "-n", "sample", "--revision=3", "--kubeconfig", c.canary.kubeconfig).String()
	},
		"STATUS: failed")
	expectParts(t, c.list(c.beta), before)
}

// testKill ends the process while the corrected version waits for a hook.
func (c *chartsTest) testKill(t *testing.T) {
	c.canary.mustKubectl(t, "", "create", "configmap", "hold")
	c.apply(c.managementCluster, "3.0.0")
	c.await(func() string { return c.canary.kubectl("", "get", "jobs", "-n", "sample").stdout }, "sample-hold")
	c.kill()
	expectParts(t, c.list(c.canary), "pending-upgrade", "sample-3.0.0")
	expectParts(t, c.list(c.beta), "deployed", "sample-1.0.0")
	c.canary.mustKubectl(t, "", "delete", "configmap", "hold")
	c.startForeground()
	c.waitUntilReady()
	c.expectDeployed(c.managementCluster, "3.0.0")
}

// testBackup restores one backup at once, and another after an upgrade, which must not be undone.
func (c *chartsTest) testBackup(t *testing.T) {
	m, current, outdated := c.managementCluster, filepath.Join(t.TempDir(), "current.age"), filepath.Join(t.TempDir(), "outdated.age")
	m.mustSlipway("backup", "key", c.keyFile)
	m.mustKubectl(fmt.Sprintf(snapshotPolicy, regexp.MustCompile(`age1\w+`).FindString(tail(c.keyFile, 100)), m.folderStore()), "apply", "-f", "-")
	m.mustSlipway("snapshot", "create", "canary")
	m.mustSlipway("backup", current)
	restore := func(backup string) (report string) {
		m.kill()
		if err := errors.Join(os.RemoveAll(m.home), os.Remove(m.foregroundLog())); err != nil {
			t.Fatal(err)
		}
		m.mustSlipway("restore", backup, "--key", c.keyFile)
		m.startForeground()
		m.waitUntilReady()
		return regexp.MustCompile(`.*since the backup.*`).FindString(tail(m.foregroundLog(), 10000))
	}
	expectParts(t, restore(current), "no changes")
	m.mustSlipway("backup", outdated)
	c.apply(m, "4.0.0", "--wait=2m")
	before := c.expectDeployed(m, "4.0.0")
	expectParts(t, c.list(c.beta), "\t3 ") // one revision for each version
	advice := restore(outdated)
	t.Log(advice)
	c.apply(m, "4.0.0")
	c.follow(advice, `kubectl (annotate [^&]*|delete [^)]*|patch [^}]*}})`, 6)
	expectParts(t, c.expectDeployed(m, "4.0.0"), before)
}

// testMove moves one cluster after the other, and deletes the chart that stays in the source.
func (c *chartsTest) testMove(t *testing.T) {
	source, before := c.managementCluster, c.expectDeployed(c.managementCluster, "4.0.0")
	target := startManagementCluster(t)
	source.recordVolumes()
	for _, name := range []string{"beta", "canary"} {
		t.Log(source.mustSlipway("move", name, "--to", filepath.Join(target.home, "kubeconfig")))
		expectParts(t, c.expectDeployed(target, "4.0.0"), before)
	}
	source.mustKubectl("", "delete", "helmchartproxy", "sample", "--timeout=2m")
	expectParts(t, c.expectDeployed(target, "4.0.0"), before)
	c.apply(target, "1.0.0", "--wait=3m")
	c.expectDeployed(target, "1.0.0")
	expectParts(t, c.list(c.beta), "\t4 ")
	target.mustKubectl("", "delete", "clusters", "--all", "--timeout=4m")
	c.await(func() string { return target.kubectl("", "get", "helmreleaseproxies").stderr }, "No resources found")
}
