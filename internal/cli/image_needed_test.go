// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// startFakeContainerEngine serves the image requests of the Docker API, and sets DOCKER_HOST.
func startFakeContainerEngine(t *testing.T, images ...string) {
	t.Helper()
	startFakeEngineWithSeries(t, "v1", images...)
}

func startFakeEngineWithSeries(t *testing.T, addonSeries string, images ...string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.47")
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/_ping"):
			fmt.Fprint(w, "OK")
		case strings.HasSuffix(r.URL.Path, "/version"):
			fmt.Fprint(w, `{"Version": "27.0.0", "ApiVersion": "1.47", "MinAPIVersion": "1.24", "Components": [{"Name": "Engine", "Version": "27.0.0"}]}`)
		case strings.HasSuffix(r.URL.Path, "/info"):
			fmt.Fprint(w, `{"ID": "engine"}`)
		default:
			for _, image := range images {
				if strings.HasSuffix(r.URL.Path, "/images/"+image+"/json") {
					fmt.Fprintf(w, `{"Id": "sha256:aa", "Config": {"Labels": {%q: %q}}}`, nodeimage.AddonsLabel, addonSeries)
					return
				}
			}
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"message": "No such image"}`)
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+strings.TrimPrefix(server.URL, "http://"))
}

// olderVersion returns a version that can be built but is not the default.
func olderVersion(t *testing.T) string {
	t.Helper()
	versions, err := catalog.Versions("")
	if err != nil || len(versions) < 2 {
		t.Fatal(versions, err)
	}
	return versions[1]
}

// A missing image is built if the management cluster is local. An image that can be pulled, a management cluster on
// another machine, or an engine that does not answer, is only a note.
func TestFindBuilds(t *testing.T) {
	t.Setenv("SLIPWAY_SOURCE", "../..")
	older := olderVersion(t)
	startFakeContainerEngine(t, "slipway/node:v1.37.1")
	const local, dryRun, noEngine = "local", "dry run", "local without an engine"
	for _, test := range []struct{ where, image, build, refused, note string }{
		{"", "slipway/node:v1.37.1", "", "", ""},
		{local, "slipway/node:v1.37.1", "", "", ""},
		{"", "slipway/node:" + older, "", "", "another machine; here, image slipway/node:" + older + " does not exist; build it with: slipway image build --kubernetes-version " + older},
		{dryRun, "slipway/node:" + older, older, "", ""},
		{local, "slipway/node:" + older, older, "", ""},
		{local, "slipway/haproxy:latest", "image", "", ""},
		{local, "slipway.dev/network:v0.1", "image", "", ""},
		{"", "slipway/node:v1.20.0", "", "", "image slipway/node:v1.20.0 does not exist and cannot be built: "},
		{local, "slipway/node:v1.20.0", "", "cannot be built: ", ""},
		{dryRun, "slipway/node:v1.20.0", "", "cannot be built: ", ""},
		{noEngine, "slipway/node:v1.20.0", "", "cannot be built: ", ""},
		{noEngine, "slipway/node:" + older, "", "", "cannot check whether image slipway/node:" + older + " exists: "},
		{local, "slipway/node:mine", "", "list the available images with: slipway image list", ""},
		{local, "kindest/node:v1.37.1", "", "", "image kindest/node:v1.37.1 is not on this machine; the first machine pulls it"},
	} {
		if test.where == noEngine {
			t.Setenv("DOCKER_HOST", "unix://"+t.TempDir()+"/docker.sock")
		} else {
			startFakeContainerEngine(t, "slipway/node:v1.37.1")
		}
		note := ""
		check := imageCheck{names: []string{test.image}, local: test.where == local || test.where == noEngine, dryRun: test.where == dryRun}
		builds, err := check.findBuilds(t.Context(), (&managementCluster{}).containerEngine(targetFlags{}),
			func(format string, values ...any) { note += fmt.Sprintf(format, values...) })
		if (err != nil) != (test.refused != "") || (err != nil && !strings.Contains(err.Error(), test.refused)) {
			t.Errorf("%s, %s: got error %v, want %q", test.image, test.where, err, test.refused)
		}
		if (note != "") != (test.note != "") || !strings.Contains(note, test.note) {
			t.Errorf("%s, %s: got note %q, want %q", test.image, test.where, note, test.note)
		}
		if got := len(builds) == 1 && builds[0].Name == test.image && (builds[0].Version == test.build || test.build == "image"); got != (test.build != "") {
			t.Errorf("%s, %s: got builds %v", test.image, test.where, builds)
		}
	}
	startFakeContainerEngine(t, "slipway/node:v1.37.1")
	both := imageCheck{names: []string{"slipway/haproxy:latest", "slipway/node:" + older}, local: true}
	if builds, err := both.findBuilds(t.Context(), (&managementCluster{}).containerEngine(targetFlags{}), t.Logf); len(builds) != 2 || builds[0].Version != older {
		t.Errorf("the node image is not built first: %v, %v", builds, err)
	}
	// A dry run prints the manifests, with a note on missing images.
	tool, out, failures := newTool()
	if code := tool.run(t.Context(), strings.Fields("create cluster a --kubernetes-version "+older+" --dry-run")); code != 0 ||
		!strings.Contains(out.String(), "kind: Cluster\n") || !strings.Contains(failures.String(), "Note: image slipway/node:"+older+" does not exist; build it with") {
		t.Errorf("--dry-run: exit code %d and output: %s", code, failures)
	}
}

// Machines of an earlier node image would lack the images of the add-ons.
func TestEarlierNodeImageIsRenewed(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("SLIPWAY_CACHE", cache)
	if err := os.CopyFS(cache, fstest.MapFS{"images/node-v1.37.1.json": {Data: []byte(`{"id": "sha256:aa"}`)}}); err != nil {
		t.Fatal(err)
	}
	startFakeEngineWithSeries(t, "", "slipway/node:v1.37.1")
	for _, dryRun := range []bool{false, true} {
		check := imageCheck{names: []string{"slipway/node:v1.37.1"}, local: true, dryRun: dryRun}
		builds, err := check.findBuilds(t.Context(), (&managementCluster{}).containerEngine(targetFlags{}), t.Logf)
		if renewed := len(builds) == 1 && builds[0].Renewal; err != nil || renewed == dryRun {
			t.Errorf("dry run %v: got %v, %v", dryRun, builds, err)
		}
	}
}

// The command line uses the engine that the data directory records, and no other.
func TestRecordedEngineIsUsed(t *testing.T) {
	none, other, own := t.TempDir(), t.TempDir(), t.TempDir()
	for home, id := range map[string]string{other: "m2", own: "m1"} {
		content := `{"managementCluster": "` + id + `", "host": "unix://` + home + `/engine.sock", "engine": "Docker", "id": "x"}`
		if err := os.WriteFile(filepath.Join(home, "container-engine.json"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if record := findEngineRecord([]string{none}); record != "" {
		t.Errorf("without a record: got %q", record)
	}
	record := findEngineRecord([]string{other, own, none})
	if record != filepath.Join(own, "container-engine.json") {
		t.Fatalf("got record %q", record)
	}
	t.Setenv("DOCKER_HOST", "")
	note := ""
	_, err := imageCheck{names: []string{"slipway/node:v1.37.1"}}.findBuilds(t.Context(), containers.Options{ManagementID: "m1", RecordPath: record},
		func(format string, values ...any) { note = fmt.Sprintf(format, values...) })
	if err != nil || !strings.Contains(note, own+"/engine.sock") || !strings.Contains(note, record) || strings.Contains(note, "docker.sock") {
		t.Errorf("got error %v and note %q", err, note)
	}
}

func TestAddImagesToForecast(t *testing.T) {
	t.Setenv("SLIPWAY_SOURCE", "../..")
	older := olderVersion(t)
	t.Setenv("KUBECONFIG", "")
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	startFakeContainerEngine(t, "slipway/node:v1.37.1")
	host := func(kind, name, version, image string) forecast.Host {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(clustertree.DockerMachineKind)
		object.SetKind(kind)
		object.SetLabels(map[string]string{clusterv1.ClusterNameLabel: "demo"})
		switch {
		case kind == "DevMachine" && image == "":
			setField(t, object, map[string]any{"inMemory": map[string]any{}}, "spec", "backend")
		case kind == "DevMachine":
			setField(t, object, image, "spec", "backend", "docker", "customImage")
		case image != "":
			setField(t, object, image, "spec", "customImage")
		}
		return forecast.Host{Machine: types.NamespacedName{Namespace: "default", Name: name}, Version: version, Object: object}
	}
	hosts := []forecast.Host{
		host("DockerMachine", "there", "v1.37.1", ""), host("DockerMachine", "lacking", older, ""), host("DockerMachine", "again", older, ""),
		host("DockerMachine", "pulled", "v1.37.1", "kindest/node:v1.37.1"), host("RackMachine", "unknown", "v1.30.0", ""),
		host("DevMachine", "memory", "v1.30.0", ""), host("DevMachine", "also pulled", "v1.37.1", "kindest/node:v1.37.1"),
	}
	m := &managementCluster{id: "m1", config: &rest.Config{Host: "https://127.0.0.1:6443"}}
	predicted := forecast.Forecast{Hosts: hosts}
	for _, name := range []string{"demo", "other"} {
		predicted.Summaries = append(predicted.Summaries, forecast.Summary{Settled: true, Text: "Available",
			Cluster: types.NamespacedName{Namespace: "default", Name: name}})
	}
	addImagesToForecast(t.Context(), m, targetFlags{}, &predicted)
	if reached := predicted.Summaries; reached[0].Settled || reached[0].Text != "blocked until image slipway/node:"+older+" exists; then Available" ||
		!reached[1].Settled || reached[1].Text != "Available" {
		t.Errorf("results: %+v", reached)
	}
	if len(predicted.Pending) != 1 || predicted.Pending[0].Object != "Machine default/lacking" ||
		!strings.Contains(predicted.Pending[0].Message, "slipway image build --kubernetes-version "+older) {
		t.Errorf("blocked: %+v", predicted.Pending)
	}
	if len(predicted.Notes) != 1 || !strings.Contains(predicted.Notes[0], "kindest/node:v1.37.1 is not on this machine") {
		t.Errorf("notes: %q", predicted.Notes)
	}
	m.config.Host = "https://management.example.com"
	predicted = forecast.Forecast{Hosts: hosts}
	addImagesToForecast(t.Context(), m, targetFlags{}, &predicted)
	if len(predicted.Pending) != 0 || len(predicted.Notes) != 1 || !strings.Contains(predicted.Notes[0], "the management cluster is not on this machine") {
		t.Errorf("remote management cluster: %+v %q", predicted.Pending, predicted.Notes)
	}
}
