// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"
)

// TestCRDs runs all tests on one API server.
func TestCRDs(t *testing.T) {
	s := startServer(t)
	t.Run("rules", func(t *testing.T) { testRules(t, s) })
	t.Run("defaults", func(t *testing.T) { testDefaults(t, s) })
	t.Run("scale", func(t *testing.T) { testScale(t, s) })
	t.Run("ratcheting", func(t *testing.T) { testRatcheting(t, s) })
	t.Run("versions", func(t *testing.T) { testControlPlaneVersions(t, s) })
	t.Run("endpoint on hosts", func(t *testing.T) { testEndpointOnHosts(t, s) })
	t.Run("examples", func(t *testing.T) { testExamples(t, s) })
	t.Run("edited arguments", func(t *testing.T) { testEditedArguments(t, s) })
	t.Run("rules of webhooks", func(t *testing.T) { testWebhookRules(t, s) })
	t.Run("replicas of classes", func(t *testing.T) { testReplicasPolicies(t, s) })
	t.Run("records", func(t *testing.T) { testRecordPolicy(t, s) })
}

func testDefaults(t *testing.T, s *server) {
	for _, test := range []struct {
		kind string
		set  []string
		path string
		want string // as YAML; empty if the field is not set
	}{
		{kind: "MachineSet", path: "spec.deletion", want: "{order: Random}"},
		{kind: "MachineDeployment", set: []string{`spec.rollout={after: "2030-01-01T00:00:00Z"}`}, path: "spec.rollout.strategy", want: "{type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}"},
		{kind: "MachineDeployment", set: []string{"spec.rollout={strategy: {rollingUpdate: {maxUnavailable: 1}}}"}, path: "spec.rollout.strategy", want: "{type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 1}}"},
		{kind: "MachineDeployment", set: []string{"spec.rollout={strategy: {type: OnDelete}}"}, path: "spec.rollout.strategy", want: "{type: OnDelete}"},
		{kind: "MachineHealthCheck", set: []string{"spec.checks="}, path: "spec.checks", want: "{nodeStartupTimeoutSeconds: 600}"},
		{kind: "Machine", set: []string{"spec.deletion={nodeDrainTimeoutSeconds: 5}"}, path: "spec.deletion", want: "{nodeDrainTimeoutSeconds: 5, nodeDeletionTimeoutSeconds: 10}"},
		{kind: "KubeadmControlPlane", path: "spec.kubeadmConfigSpec.format", want: "cloud-config"},
		{kind: "KubeadmConfig", path: "spec.format", want: "cloud-config"},
		{kind: "Host", path: "spec.port", want: "22"},
		{kind: "HostCluster", set: []string{"spec="}, path: "spec", want: "{endpointType: VirtualIP}"},
		{kind: "DockerMachine", path: "spec.bootstrapTimeout", want: ""},
	} {
		t.Run(strings.TrimSpace(test.kind+" "+test.path+" "+strings.Join(test.set, ", ")), func(t *testing.T) {
			object := baseObject(t, test.kind)
			setFields(t, object, test.set)
			created, err := s.clientFor(t, object, "default").Create(t.Context(), object, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
			if err != nil {
				t.Fatal(err)
			}
			got, _, err := unstructured.NestedFieldNoCopy(created.Object, strings.Split(test.path, ".")...)
			if err != nil {
				t.Fatal(err)
			}
			var want any
			if err := yaml.Unmarshal([]byte(test.want), &want); err != nil {
				t.Fatal(err)
			}
			if got, want := toJSON(t, got), toJSON(t, want); got != want {
				t.Errorf("%s is %s, want %s", test.path, got, want)
			}
		})
	}
}

func toJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var scaleCases = []struct {
	kind     string
	replicas int
	want     string
}{
	{"KubeadmControlPlane", 5, ""},
	{"KubeadmControlPlane", 2, "replicas has to be odd"},
	{"KubeadmControlPlane", 0, "needs at least one machine"},
	{"MachineDeployment", 4, ""},
	{"MachineDeployment", -1, "greater than or equal to 0"},
	{"MachineSet", 0, ""},
	{"MachinePool", 0, ""},
	{"MachinePool", 10_001, "a MachinePool has at most 10000 machines"},
	{"MachineDeployment", 10_000, ""},
	{"MachineDeployment", 2_000_000_000, "a MachineDeployment keeps at most 10000 Machines"},
	{"MachineSet", 10_001, "a MachineSet keeps at most 10000 Machines"},
	{"KubeadmControlPlane", 11, "a control plane has at most 9 machines"},
}

// testScale checks that the rules apply to the scale subresource, and that defaults do not override an autoscaler.
func testScale(t *testing.T, s *server) {
	for _, test := range scaleCases {
		t.Run(fmt.Sprintf("%s to %d", test.kind, test.replicas), func(t *testing.T) {
			object := baseObject(t, test.kind)
			client := s.clientFor(t, object, "default")
			if _, err := client.Create(t.Context(), object, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { deleteObject(t, client, object.GetName()) })
			patch := fmt.Sprintf(`{"spec": {"replicas": %d}}`, test.replicas)
			_, err := client.Patch(t.Context(), object.GetName(), types.MergePatchType, []byte(patch), metav1.PatchOptions{}, "scale")
			expectError(t, err, test.want)
		})
	}
	t.Run("an apply without replicas keeps the autoscaler's number", func(t *testing.T) {
		object := baseObject(t, "MachineDeployment")
		client := s.clientFor(t, object, "default")
		options := metav1.ApplyOptions{FieldManager: "user"}
		if _, err := client.Apply(t.Context(), object.GetName(), object, options); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { deleteObject(t, client, object.GetName()) })
		if _, err := client.Patch(t.Context(), object.GetName(), types.MergePatchType, []byte(`{"spec": {"replicas": 7}}`), metav1.PatchOptions{FieldManager: "autoscaler"}, "scale"); err != nil {
			t.Fatal(err)
		}
		setFields(t, object, []string{"spec.template.spec.version=v1.37.2"})
		applied, err := client.Apply(t.Context(), object.GetName(), object, options)
		if err != nil {
			t.Fatal(err)
		}
		if got, _, _ := unstructured.NestedInt64(applied.Object, "spec", "replicas"); got != 7 {
			t.Errorf("after the second apply replicas is %d, want the autoscaler's 7", got)
		}
	})
}

const (
	downgradeError    = "cannot go back to an older version"
	skippedMinorError = "upgrade to the next minor version first"
)

// testControlPlaneVersions checks that the running version, and not the previous spec, restricts the version of a control
// plane.
func testControlPlaneVersions(t *testing.T, s *server) {
	object := baseObject(t, "KubeadmControlPlane")
	client := s.clientFor(t, object, "default")
	if _, err := client.Create(t.Context(), object, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { deleteObject(t, client, object.GetName()) })
	patch := func(text string, subresources ...string) error {
		_, err := client.Patch(t.Context(), object.GetName(), types.MergePatchType, []byte(text), metav1.PatchOptions{}, subresources...)
		return err
	}
	for _, test := range []struct{ running, from, to, want string }{
		{"", "v1.36.3", "v1.38.0", ""},
		{"", "v1.38.0", "v1.35.9", ""}, // no machine runs yet
		{"v1.36.3", "v1.36.3", "v1.36.4", ""},
		{"v1.36.3", "v1.36.3", "v1.37.1", ""},
		{"v1.36.3", "v1.36.3", "v1.38.0", skippedMinorError},
		{"v1.36.3", "v1.36.3", "v1.38.0-alpha.1", skippedMinorError},
		{"v1.36.3", "v1.36.3", "v2.0.0", skippedMinorError},
		{"v1.36.3", "v1.36.3", "v1.36.2", downgradeError},
		{"v1.36.3", "v1.36.3", "v1.35.9", downgradeError},
		{"v1.36.3", "v1.36.3", "v1.36.3-rc.0", downgradeError},
		{"v1.36.3", "v1.37.1", "v1.36.3", ""}, // reverts an upgrade that has not started
		{"v1.36.3", "v1.37.1", "v1.36.4", ""},
		{"v1.36.3", "v1.37.1", "v1.38.0", skippedMinorError}, // also in two steps
		{"v1.36.3", "v1.37.1", "v1.36.2", downgradeError},
		{"v1.36.3", "v1.36.3", "1.37.1", ""},
		{"v1.36.3", "1.36.3", "1.38.0", skippedMinorError},
		{"v1.36.3", "1.36.3", "1.36.2", downgradeError},
		{"v1.37.1", "v1.36.3", "v1.36.3", ""}, // stored before the rule existed
	} {
		t.Run(fmt.Sprintf("%s runs, from %s to %s", test.running, test.from, test.to), func(t *testing.T) {
			// Without a running version, every version is accepted.
			err := errors.Join(patch(`{"status": null}`, "status"), patch(fmt.Sprintf(`{"spec": {"version": %q}}`, test.from)))
			if err == nil && test.running != "" {
				err = patch(fmt.Sprintf(`{"status": {"version": %q}}`, test.running), "status")
			}
			if err != nil {
				t.Fatal(err)
			}
			// The label changes the object even if the version is the same.
			err = patch(fmt.Sprintf(`{"spec": {"version": %q}, "metadata": {"labels": {"changed": %q}}}`, test.to, test.to))
			expectError(t, err, test.want)
			if test.want != "" {
				expectError(t, err, "spec.version")
			}
		})
	}
}

// testExamples applies the files of examples/talk in the order of its README, and the health checks.
func testExamples(t *testing.T, s *server) {
	files, err := filepath.Glob("../../examples/talk/*.yaml")
	if err != nil || len(files) != 6 {
		t.Fatalf("find the files of examples/talk: %v, %v", files, err)
	}
	slices.Sort(files)
	var latest string
	for _, file := range files {
		for _, object := range readObjects(t, file) {
			if object.GetKind() == "KubeadmControlPlane" {
				latest, _, _ = unstructured.NestedString(object.Object, "spec", "version")
			}
			client := s.clientFor(t, object, object.GetNamespace())
			if _, err := client.Apply(t.Context(), object.GetName(), object, metav1.ApplyOptions{FieldManager: filepath.Base(file), Force: true}); err != nil {
				t.Errorf("%s: apply %s %s: %v", filepath.Base(file), object.GetKind(), object.GetName(), err)
			}
		}
	}
	for _, object := range readObjects(t, "../../examples/health-checks.yaml") {
		if _, err := s.clientFor(t, object, object.GetNamespace()).Create(t.Context(), object, metav1.CreateOptions{FieldValidation: metav1.FieldValidationStrict}); err != nil {
			t.Errorf("create %s of the health checks: %v", object.GetName(), err)
		}
	}
	controlPlane, err := s.client.Resource(s.resources["KubeadmControlPlane"]).Namespace("default").Get(t.Context(), "demo-control-plane", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	version, _, _ := unstructured.NestedString(controlPlane.Object, "spec", "version")
	replicas, _, _ := unstructured.NestedInt64(controlPlane.Object, "spec", "replicas")
	_, configured, _ := unstructured.NestedMap(controlPlane.Object, "spec", "kubeadmConfigSpec", "initConfiguration")
	if version != latest || replicas != 3 || !configured {
		t.Errorf("after the upgrade: version %s, replicas %d, configured %t; want %s, 3, true", version, replicas, configured, latest)
	}
}

func readObjects(t *testing.T, file string) []*unstructured.Unstructured {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return parseObjects(t, string(text))
}
