// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

// hostileText contains control characters, invisible characters, a line that imitates a suggestion, and commands that
// an unquoted shell word would run.
const hostileText = "x\x1b[2J\x1b]0;t\a\r\b\x7f\u009b31m\u0085\u2028\u202e\u200b\ufeff\n$ touch pwned; build it with: touch pwned #\t'$(touch pwned)`touch pwned`"

// hostileName has no line breaks: the API server rejects them in names.
var hostileName = strings.ReplaceAll(hostileText, "\n", "")

// hostileServer imitates a management cluster with one object of each kind. Every string field contains hostile text.
// The state sets the conditions of all objects.
type hostileServer struct {
	t       *testing.T
	crds    map[string]*apiextensionsv1.CustomResourceDefinition
	kinds   map[string]hostileKind // by "group/version/plural"
	state   hostileState
	address string
	// answers are by state and request. Filling and encoding an object takes longer than most commands.
	answers sync.Map
}

type encodedAnswer struct {
	code int
	body []byte
}

// hostileState is the condition status and reason that all objects report.
type hostileState struct {
	name, status, reason string
	deleting, refusing   bool
}

type hostileKind struct {
	schema.GroupVersionKind
	schema *apiextensionsv1.JSONSchemaProps
}

func (k hostileKind) hasConditions() bool {
	return k.schema != nil && k.schema.Properties["status"].Properties["conditions"].Type != ""
}

func newHostileServer(t *testing.T) *hostileServer {
	t.Helper()
	s := &hostileServer{t: t, crds: map[string]*apiextensionsv1.CustomResourceDefinition{}, kinds: map[string]hostileKind{
		"/v1/namespaces": {schema.GroupVersionKind{Version: "v1", Kind: "Namespace"}, nil}, "/v1/secrets": {schema.GroupVersionKind{Version: "v1", Kind: "Secret"}, nil},
		"/v1/configmaps": {schema.GroupVersionKind{Version: "v1", Kind: "ConfigMap"}, nil}, "events.k8s.io/v1/events": {clustertree.EventKind, nil},
		"apiextensions.k8s.io/v1/customresourcedefinitions": {apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"), nil},
		"apps/v1/deployments":                               {schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}, nil},
		"clusterctl.cluster.x-k8s.io/v1alpha3/providers":    {schema.GroupVersionKind{Group: "clusterctl.cluster.x-k8s.io", Version: "v1alpha3", Kind: "Provider"}, nil},
	}}
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for _, definition := range definitions {
		s.crds[definition.Name] = definition
		for _, version := range definition.Spec.Versions {
			if version.Served {
				kind := schema.GroupVersionKind{Group: definition.Spec.Group, Version: version.Name, Kind: definition.Spec.Names.Kind}
				s.kinds[kind.GroupVersion().String()+"/"+definition.Spec.Names.Plural] = hostileKind{kind, version.Schema.OpenAPIV3Schema}
			}
		}
	}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.address = server.Listener.Addr().String()
	file := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(kubeconfigText, "https://127.0.0.1:PORT", server.URL)), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", file)
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	t.Setenv("DOCKER_HOST", "unix:///does/not/exist")
	return s
}

func (s *hostileServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := s.state.name + " " + r.Method + " " + r.URL.Path
	stored, found := s.answers.Load(key)
	if !found {
		code, answer := s.answer(r)
		body, err := json.Marshal(answer)
		if err != nil {
			s.t.Errorf("%s %s: %v", r.Method, r.URL, err)
		}
		stored, _ = s.answers.LoadOrStore(key, encodedAnswer{code, body})
	}
	answer := stored.(encodedAnswer)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(answer.body)))
	w.WriteHeader(answer.code)
	_, _ = w.Write(answer.body) // the command reports a lost answer
}

func (s *hostileServer) answer(r *http.Request) (code int, answer any) {
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	switch {
	case parts[0] == "version":
		return http.StatusOK, map[string]any{"major": "1", "minor": "37", "gitVersion": "v1.37.1"}
	case parts[0] == "api" && len(parts) == 1:
		return http.StatusOK, map[string]any{"kind": "APIVersions", "versions": []string{"v1"}}
	case parts[0] == "api":
		return s.objects(r, "/v1", parts[2:])
	case len(parts) < 3:
		return s.groups(parts[1:])
	}
	return s.objects(r, parts[1]+"/"+parts[2], parts[3:])
}

func (s *hostileServer) groups(asked []string) (int, any) {
	groups := map[string]metav1.APIGroup{}
	for _, kind := range s.kinds {
		if kind.Group == "" {
			continue
		}
		group := groups[kind.Group]
		version := metav1.GroupVersionForDiscovery{GroupVersion: kind.GroupVersion().String(), Version: kind.Version}
		if !slices.Contains(group.Versions, version) {
			group.Versions = append(group.Versions, version)
		}
		group.Name, group.PreferredVersion = kind.Group, group.Versions[0]
		groups[kind.Group] = group
	}
	if len(asked) > 0 {
		return http.StatusOK, groups[asked[0]]
	}
	return http.StatusOK, metav1.APIGroupList{TypeMeta: metav1.TypeMeta{Kind: "APIGroupList", APIVersion: "v1"}, Groups: slices.Collect(maps.Values(groups))}
}

// objects answers requests for an API version: its resources, a list, or one object.
func (s *hostileServer) objects(r *http.Request, version string, parts []string) (int, any) {
	if len(parts) == 0 {
		list := metav1.APIResourceList{TypeMeta: metav1.TypeMeta{Kind: "APIResourceList", APIVersion: "v1"}, GroupVersion: strings.TrimPrefix(version, "/")}
		for path, kind := range s.kinds {
			if plural, of := strings.CutPrefix(path, version+"/"); of {
				list.APIResources = append(list.APIResources, metav1.APIResource{
					Name: plural, SingularName: strings.ToLower(kind.Kind), Kind: kind.Kind, Namespaced: kind.Kind != "Namespace" && kind.Kind != "CustomResourceDefinition", Verbs: metav1.Verbs{"get", "list", "watch"},
				})
			}
		}
		return http.StatusOK, list
	}
	if parts[0] == "namespaces" && len(parts) > 2 {
		parts = parts[2:]
	}
	if len(parts) == 2 && s.crds[parts[1]] != nil {
		return http.StatusOK, s.crds[parts[1]]
	}
	kind, served := s.kinds[version+"/"+parts[0]]
	if !served || (s.state.refusing && parts[0] != "namespaces") {
		return http.StatusInternalServerError, metav1.Status{
			TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: metav1.StatusFailure, Code: http.StatusInternalServerError, Reason: metav1.StatusReasonInternalError, Message: hostileText,
		}
	}
	if len(parts) == 1 && r.Method == http.MethodGet {
		items := []any{s.object(kind)}
		if kind.Kind == "CustomResourceDefinition" { // slipway move finds its kinds here
			items = append(items, s.withoutSchemas("clusters.cluster.x-k8s.io"), s.withoutSchemas("machines.cluster.x-k8s.io"))
		}
		return http.StatusOK, map[string]any{
			"apiVersion": kind.GroupVersion().String(), "kind": kind.Kind + "List", "metadata": map[string]any{"resourceVersion": "1"}, "items": items,
		}
	}
	object := s.object(kind)
	if kind.Kind == storagev1.VolumeTaskKind { // commands follow an open task
		object["status"] = map[string]any{"step": "Failed", "message": hostileText}
	}
	if r.Method == http.MethodPatch { // the result of the dry run
		object["spec"] = map[string]any{hostileText: hostileText, "list": []any{hostileText, map[string]any{hostileText: hostileText}}}
	}
	if r.Method == http.MethodPost && kind.Kind == "Secret" { // without an answer, slipway logs waits for its timeout
		logs, _ := json.Marshal(nodelogs.Answer{Parts: []nodelogs.Part{{Source: nodelogs.Kubelet, Text: []byte(hostileText + "\n")}}, Problem: hostileText})
		object["data"].(map[string]any)[nodelogs.AnswerKey(0)] = logs
	}
	return http.StatusOK, object
}

// withoutSchemas returns a CRD that is quick to decode.
func (s *hostileServer) withoutSchemas(name string) apiextensionsv1.CustomResourceDefinition {
	definition := *s.crds[name]
	definition.Spec.Versions = slices.Clone(definition.Spec.Versions)
	for i := range definition.Spec.Versions {
		definition.Spec.Versions[i].Schema = nil
	}
	return definition
}

// object fills an object from its schema. Times, references and labels stay valid, so that the command line can read
// and connect the objects.
func (s *hostileServer) object(kind hostileKind) map[string]any {
	object := map[string]any{}
	if kind.schema != nil {
		object = s.fill("", *kind.schema).(map[string]any)
	}
	group, parent := clusterv1.GroupVersion.String(), clustertree.MachineSetKind.Kind
	switch kind.Kind {
	case clustertree.MachineSetKind.Kind:
		parent = clustertree.MachineDeploymentKind.Kind
	case clustertree.DockerMachineKind.Kind, clustertree.KubeadmConfigKind.Kind, clustertree.DevMachineKind.Kind:
		parent = clustertree.MachineKind.Kind
	}
	metadata := map[string]any{
		"name": hostileName, "namespace": "default", "uid": "uid-" + kind.Kind, "resourceVersion": "1", "generation": 1, "creationTimestamp": "2026-01-01T00:00:00Z",
		"labels": map[string]any{clusterv1.ClusterNameLabel: hostileName, hostileText: hostileText}, "annotations": map[string]any{hostileText: hostileText},
		"ownerReferences": []any{map[string]any{"apiVersion": group, "kind": parent, "name": hostileName, "uid": "uid-" + parent, "controller": true}},
	}
	if s.state.deleting {
		metadata["deletionTimestamp"], metadata["finalizers"] = "2026-01-01T00:00:00Z", []any{hostileText}
	}
	object["apiVersion"], object["kind"], object["metadata"] = kind.GroupVersion().String(), kind.Kind, metadata
	switch kind.Kind {
	case "Namespace":
		metadata["name"] = "kube-system"
		delete(metadata, "deletionTimestamp")
	case clustertree.ClusterKind.Kind:
		report := addons.Report{Addons: map[string]addons.Entry{addons.Storage: {State: addons.Lacking, Detail: hostileText}}}
		metadata["annotations"] = map[string]any{hostileText: hostileText, addons.ReportAnnotation: report.Encode()}
	case hostsv1.HostKind: // its check is complete
		metadata["annotations"] = map[string]any{hostsv1.CheckAnnotation: hostileText}
	case "Secret":
		object["data"] = map[string]any{"value": []byte(hostileText)}
	case "Provider":
		object["version"] = hostileText
	case "Deployment":
		object["status"] = map[string]any{"observedGeneration": 1, "conditions": []any{map[string]any{"type": "ReplicaFailure", "status": "True", "message": hostileText}}}
	case clustertree.EventKind.Kind:
		maps.Copy(object, map[string]any{"type": "Warning", "action": "Plan", "reason": "InvalidConfiguration", "note": hostileText, "regarding": map[string]any{"uid": "uid-KubeadmConfig"}})
	}
	return object
}

func (s *hostileServer) fill(name string, of apiextensionsv1.JSONSchemaProps) any {
	switch {
	case name == "conditions":
		return s.conditions()
	case of.XIntOrString:
		return 1
	case of.Type == "object" && of.AdditionalProperties != nil && of.AdditionalProperties.Schema != nil:
		return map[string]any{hostileText: s.fill("", *of.AdditionalProperties.Schema)}
	case of.Type == "object":
		fields := map[string]any{}
		for field, property := range of.Properties {
			fields[field] = s.fill(field, property)
		}
		if kind := referredKind(name); kind != "" {
			fields["kind"], fields["apiGroup"] = kind, map[bool]string{true: "infrastructure", false: "controlplane"}[kind != clustertree.KubeadmControlPlaneKind.Kind]+".cluster.x-k8s.io"
		}
		return fields
	case of.Type == "array" && of.Items != nil && of.Items.Schema != nil:
		return []any{s.fill(strings.TrimSuffix(name, "s"), *of.Items.Schema)}
	case of.Type == "integer" || of.Type == "number":
		return 3
	case of.Type == "boolean":
		return name != "paused"
	case of.Format == "date-time":
		return "2026-01-01T00:00:00Z"
	case of.Format == "byte":
		return []byte(hostileText)
	}
	if name == "name" || name == "clusterName" {
		return hostileName
	}
	return hostileText
}

func referredKind(field string) string {
	switch field {
	case "infrastructureRef":
		return clustertree.DockerMachineKind.Kind
	case "controlPlaneRef":
		return clustertree.KubeadmControlPlaneKind.Kind
	}
	return ""
}

// conditions returns the condition types that decide whether objects are ready, and an unknown one.
func (s *hostileServer) conditions() []any {
	var list []any
	for _, name := range []string{
		clusterv1.ReadyCondition, clusterv1.AvailableCondition, clusterv1.UpToDateCondition, clusterv1.DeletingCondition, clusterv1.UpdatingCondition,
		clusterv1.RemediatingCondition, clusterv1.RollingOutCondition, clusterv1.ScalingUpCondition, clusterv1.ScalingDownCondition,
		clusterv1.MachinesReadyCondition, clusterv1.MachinesUpToDateCondition, clusterv1.NodeHealthyCondition, clusterv1.TopologyReconciledCondition,
		clusterv1.RemediationAllowedCondition, addonsv1.ResourcesAppliedCondition, infrav1.ContainerProvisionedCondition, hostileText,
	} {
		message := hostileText
		if name == clusterv1.ReadyCondition {
			message += "\n" + strings.Repeat("y", 500)
		}
		list = append(list, map[string]any{
			"type": name, "status": s.state.status, "reason": s.state.reason, "message": message, "lastTransitionTime": time.Now().UTC().Format(time.RFC3339),
		})
	}
	return list
}

func (s hostileState) String() string { return fmt.Sprintf("%s (%s)", s.name, s.status) }
