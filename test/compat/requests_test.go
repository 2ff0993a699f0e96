// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

const (
	requestsFolder = "testdata/requests"
	// An archive has the acceptedRequests, and the files that their commands read.
	requestsInside = "requests.json"
)

// acceptedRequests are valid for the objects in the data archive of the same version.
type acceptedRequests struct {
	Requests []request
	// Commands are the arguments of slipway. They write, so their order matters. "> FILE" at the end saves the output.
	Commands []string
}

// A request is sent as a dry run, which passes schemas, CEL rules, policies and webhooks.
type request struct {
	// Name continues "request to". The same request has the same name in each version of the API.
	Name         string
	Method, Path string
	// Manager is the field manager, on which some policies depend.
	Manager string          `json:",omitempty"`
	Body    json.RawMessage `json:",omitempty"`
}

// acceptsRequests repeats the requests and commands that a version has accepted. It changes the clusters, so no check can follow it.
func (m *management) acceptsRequests(version string, recorded []unstructured.Unstructured, allowed exceptions) {
	m.Helper()
	archive, folder := filepath.Join(requestsFolder, version+archiveSuffix), filepath.Dir(m.home)
	if version == *record {
		m.recordRequests(recorded, archive)
		return
	}
	m.must(unpack(archive, folder))
	var accepted acceptedRequests
	readJSON(m.T, filepath.Join(folder, requestsInside), &accepted)
	m.Logf("%s has accepted %d requests and %d commands", version, len(accepted.Requests), len(accepted.Commands))
	m.awaitFixedFields()
	refusals := m.refusals(accepted.Requests)
	m.noticesRefusal(accepted.Requests, allowed)
	for _, line := range accepted.Commands {
		if err := m.run(line); err != nil {
			refusals = append(refusals, fact{requestSubject + "run slipway " + line, err.Error()}.String())
		}
	}
	for _, message := range allowed.excuse(refusals) {
		m.Errorf("%s accepted it, and this version refuses it: %s", version, message)
	}
	if m.Failed() {
		m.Log("Accept the request, or list it in test/compat/testdata/exceptions.yaml with the destructive result that the refusal prevents.")
	}
}

// awaitFixedFields waits for the record by which policies recognize a running Cluster. The data of an earlier version may lack it.
func (m *management) awaitFixedFields() {
	m.Helper()
	m.await(func() error {
		for _, cluster := range m.list(clusterv1.ClusterKind) {
			if isTrue(cluster, clusterv1.ControlPlaneInitializedCondition) == nil && cluster.GetAnnotations()[fixed.Annotation] == "" {
				return fmt.Errorf("Cluster %s has no annotation %s", cluster.GetName(), fixed.Annotation)
			}
		}
		return nil
	})
}

// refusals describes the requests that fail.
func (m *management) refusals(requests []request) []string {
	api, found := m.api(), make([]string, len(requests))
	inParallel(len(requests), func(i int) {
		if err := m.send(api, requests[i]); err != nil {
			found[i] = fact{requestSubject + requests[i].Name, fmt.Sprintf("%s %s: %v", requests[i].Method, requests[i].Path, err)}.String()
		}
	})
	return slices.DeleteFunc(found, func(message string) bool { return message == "" })
}

// noticesRefusal installs a policy that refuses one request of each method, which shows that dry runs reach the admission.
func (m *management) noticesRefusal(requests []request, allowed exceptions) {
	m.Helper()
	planted := readObjects(m.T, filepath.Join(requestsFolder, "planted.yaml"))
	for _, object := range planted {
		m.must(m.client.Create(m.Context(), object))
	}
	var refused []request
	for _, method := range []string{http.MethodPost, http.MethodPatch, http.MethodDelete} {
		at := slices.IndexFunc(requests, func(one request) bool {
			return one.Method == method && strings.Contains(one.Path, "/machinehealthchecks")
		})
		if at < 0 {
			m.Fatalf("no %s of a MachineHealthCheck is recorded", method)
		}
		refused = append(refused, requests[at])
	}
	// An API server needs a moment to load and to drop a policy.
	awaitRefusals := func(want int) {
		m.await(func() error {
			if got := allowed.excuse(m.refusals(refused)); len(got) != want {
				return fmt.Errorf("the test of planted.yaml expects %d refusals, and gets %v", want, got)
			}
			return nil
		})
	}
	awaitRefusals(len(refused))
	for _, object := range planted {
		m.remove(object)
	}
	awaitRefusals(0)
}

func (m *management) api() rest.Interface { return m.discovery().RESTClient() }

func (m *management) send(api rest.Interface, one request) error {
	call := api.Verb(one.Method).AbsPath(one.Path).Param("dryRun", "All")
	if one.Method == http.MethodDelete {
		return call.Do(m.Context()).Error()
	}
	form := "application/json"
	if one.Method == http.MethodPatch {
		form = string(map[byte]types.PatchType{'[': types.JSONPatchType, '{': types.MergePatchType}[one.Body[0]])
	}
	return call.Param("fieldManager", cmp.Or(one.Manager, "compat-test")).SetHeader("Content-Type", form).Body([]byte(one.Body)).Do(m.Context()).Error()
}

// run runs one line of acceptedRequests.Commands.
func (m *management) run(line string) error {
	arguments, file, saves := strings.Cut(line, " > ")
	output, err := m.try(strings.Fields(arguments)...)
	if err != nil || !saves {
		return err
	}
	return os.WriteFile(filepath.Join(filepath.Dir(m.home), file), output, 0o600)
}

// inParallel calls do with each number below count.
func inParallel(count int, do func(int)) {
	const workers = 4
	var group sync.WaitGroup
	for first := range workers {
		group.Go(func() {
			for i := first; i < count; i += workers {
				do(i)
			}
		})
	}
	group.Wait()
}
