// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// engineWithControlPlanes returns the client of an engine that gives this answer for the running control planes of default/demo.
func engineWithControlPlanes(t *testing.T, answer string) *containers.Client {
	rest := newFakeEngine(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if filters := request.FormValue("filters"); strings.Contains(filters, "default/demo") && strings.Contains(filters, "running") {
			_, _ = io.WriteString(w, answer)
			return
		}
		rest.ServeHTTP(w, request)
	}))
	t.Cleanup(server.Close)
	docker, err := containers.New(t.Context(), containers.Options{Host: "tcp://" + server.Listener.Addr().String(), ManagementID: "m1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { docker.Close() })
	return docker
}

func TestProofOfDeletion(t *testing.T) {
	file, err := os.ReadFile("testdata/container_deleted.txtar")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(file), "-- snapshot.yaml --")
	text, _, _ = strings.Cut(text, "-- plan.txt --")
	const one = `[{"Id": "other"}]`
	unchanged := func(*Snapshot) {}
	for name, test := range map[string]struct {
		controlPlanes string
		change        func(*Snapshot)
		want          bool
	}{
		"deleted":              {one, unchanged, true},
		"during its bootstrap": {one, func(s *Snapshot) { s.DockerMachine.Status.Conditions = nil }, true},
		"restart has failed":   {one, func(s *Snapshot) { s.LastFailure = &plan.Failure{Reason: "Failed", Message: "marked for removal"} }, true},
		"Machine is deleted":   {one, func(s *Snapshot) { s.Machine.DeletionTimestamp = &s.Machine.CreationTimestamp }, true},
		"another engine":       {"[]", unchanged, false},
		"engine fails":         {"[", unchanged, false},
		"another provider ID":  {one, func(s *Snapshot) { s.ProviderID += "-other" }, false},
		"stopped":              {one, func(s *Snapshot) { s.Container.Value.Exists, s.Container.Value.State = true, "exited" }, false},
		"name is taken":        {one, func(s *Snapshot) { s.Container.Value.TakenBy = "another container" }, false},
		"paused for a move":    {one, func(s *Snapshot) { s.Cluster.Spec.Paused = new(true) }, false},
	} {
		var s Snapshot
		if err := yaml.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		test.change(&s)
		if err := (&observer{}).observeContainer(t.Context(), nil, engineWithControlPlanes(t, test.controlPlanes), &s); err != nil {
			t.Fatal(err)
		}
		all := Plan(s).Status.Conditions
		if ready := conditions.Find(all, clusterv1.ReadyCondition); machines.Gone.Holds(all) != test.want || ready.Reason != clusterv1.NotReadyReason {
			t.Errorf("%s: got %+v; want proof: %t", name, ready, test.want)
		}
	}
}
