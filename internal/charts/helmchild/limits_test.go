// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/charts/runner"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/test/testcharts"
)

func offline(files testcharts.Chart) helm.Request {
	chart := testcharts.Sample("1.0.0")
	maps.Copy(chart, files)
	return helm.Request{Target: helm.Target{Namespace: "default", Name: "web"}, Source: helm.Source{Archive: chart.Archive()}, KubernetesVersion: "v1.35.2"}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	const endless = `{{ $l := until 9999 }}{{ range $l }}{{ range $l }}{{ range $l }}{{ end }}{{ end }}{{ end }}`
	for _, test := range []struct {
		template, want   string
		cpu, preparation time.Duration
	}{
		{template: `{{ repeat 1000000000 "x" }}`, want: "128 MiB of memory"},
		{template: `{{ $kept := repeat 140000000 "x" }}` + endless, want: "128 MiB of memory"},
		{template: endless, want: "1s of processor time", cpu: time.Second},
		{template: endless, want: "not rendered after", preparation: 200 * time.Millisecond},
	} {
		limits := runner.LimitsFor(512 << 20)
		limits.CPU, limits.Preparation = cmp.Or(test.cpu, limits.CPU), cmp.Or(test.preparation, limits.Preparation)
		_, err := runner.WithLimits(limits).Render(t.Context(), offline(testcharts.Chart{"templates/a.yaml": test.template}))
		if reasonOf(err) != helm.ReasonChartOverLimit || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %s", test.template, err, test.want)
		}
	}
}

func TestOutputIsLimited(t *testing.T) {
	t.Parallel()
	// JSON needs six bytes for each of these characters.
	_, err := runner.New().Render(t.Context(), offline(testcharts.Chart{"templates/a.yaml": `a: b{{ repeat 6000000 "<" }}`}))
	if reasonOf(err) != helm.ReasonChartOverLimit || !strings.Contains(err.Error(), "output") {
		t.Errorf("got %v", err)
	}
}

func TestChartsReachNothing(t *testing.T) {
	t.Parallel()
	web := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a chart has sent a request") }))
	defer web.Close()
	file := filepath.Join(t.TempDir(), "schema.json")
	if err := os.WriteFile(file, []byte("false"), 0o600); err != nil { // refuses all values
		t.Fatal(err)
	}
	files := testcharts.Chart{
		"values.schema.json": `{"$ref": "file://` + file + `"}`,
		"templates/a.yaml": "apiVersion: v1\nkind: ConfigMap\ndata:\n  seen: " +
			`a{{ getHostByName "localhost" }}{{ .Files.Get "` + file + `" }}-{{ .Capabilities.KubeVersion.Minor }}`,
	}
	for name, schema := range map[string]string{
		"relative": `{"$ref": "` + file + `"}`, "meta": `{"$schema": "` + web.URL + `"}`, "base": `{"$id": "` + web.URL + `/a", "$ref": "b"}`,
	} {
		files["charts/"+name+"/Chart.yaml"], files["charts/"+name+"/values.schema.json"] = "{apiVersion: v2, version: 1.0.0, name: "+name+"}", schema
	}
	if rendered, err := runner.New().Render(t.Context(), offline(files)); err != nil || !strings.Contains(rendered.Desired, "seen: a-35\n") {
		t.Errorf("got %v:\n%s", err, rendered.Desired)
	}
	for user, want := range map[string]string{"{tokenFile: " + file + "}": "refers to files", "{exec: {command: " + file + "}}": "running a program"} {
		request := offline(nil)
		request.Kubeconfig = fmt.Appendf(nil, "current-context: a\ncontexts: [{name: a, context: {cluster: a, user: a}}]\n"+
			"clusters: [{name: a, cluster: {server: 'https://%s'}}]\nusers: [{name: a, user: %s}]", web.Listener.Addr(), user)
		if _, err := runner.New().Apply(t.Context(), request); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", user, err)
		}
	}
}

func TestLinksAndBombs(t *testing.T) {
	file := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(file, []byte("read: true"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, header := range map[string]*tar.Header{
		"<nil>":            {Name: "a/values.yaml", Typeflag: tar.TypeSymlink, Linkname: file},
		"exceeds maximum":  {Name: "a/values.yaml", Size: 1 << 30},
		"parent directory": {Name: "a/../../values.yaml"},
	} {
		const description = "{name: a, version: 1.0.0}"
		var archive bytes.Buffer
		packed := gzip.NewWriter(&archive)
		files := tar.NewWriter(packed)
		_ = files.WriteHeader(&tar.Header{Name: "a/Chart.yaml", Size: int64(len(description))})
		fmt.Fprint(files, description)
		_, _ = files.WriteHeader(header), packed.Close()
		o := operation{Job: runner.Job{Payload: archive.Bytes()}}
		if err := o.load(); !strings.Contains(fmt.Sprint(err), want) || err == nil && len(o.chart.Values) > 0 {
			t.Errorf("got %v, want %s and no values", err, want)
		}
	}
}
