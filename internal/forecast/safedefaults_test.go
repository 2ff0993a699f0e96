// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
)

func askingForDefaults(spec string) string {
	return fmt.Sprintf(`{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane,
  metadata: {namespace: default, name: demo-control-plane, annotations: {%s: "true"}}, spec: {%s}}`, hardening.Annotation, spec)
}

func withServerFlag(name string) string {
	return askingForDefaults(`kubeadmConfigSpec: {files: [{path: /a, content: a}],
  clusterConfiguration: {apiServer: {extraArgs: [{name: ` + name + `, value: "2"}]}}}`)
}

func (s *Simulator) secretNamed(t *testing.T, name string) *corev1.Secret {
	t.Helper()
	secret := &corev1.Secret{}
	if err := s.Store.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, secret); err != nil {
		t.Fatal(err)
	}
	return secret
}

func (s *Simulator) controlPlaneStatus() string {
	return fmt.Sprint(objectsOf(s, controlplanev1.GroupVersion.WithKind("KubeadmControlPlane").GroupKind())[0]["status"])
}

// expectKey checks that all control planes and no workers have booted with the cluster's key, and returns it.
func (s *Simulator) expectKey(t *testing.T) string {
	t.Helper()
	key := regexp.MustCompile(`[\w+/]{43}=`).FindString(string(s.secretNamed(t, "demo-sa").Data[hardening.Entry]))
	for _, machine := range s.Store.All(clusterv1.GroupVersion.WithKind("Machine").GroupKind()) {
		name, _, _ := unstructured.NestedString(machine.Object, "spec", "bootstrap", "dataSecretName")
		_, controlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]
		if has := strings.Contains(string(s.secretNamed(t, name).Data["value"]), key); has != controlPlane {
			t.Errorf("%s has the key %q: %t", name, key, has)
		}
	}
	expectText(t, s.controlPlaneStatus(), "reason:WithKey")
	return key
}

func TestCreatedClusterHasAKey(t *testing.T) { createdOnHosts(t, 1, 1).expectKey(t) }

func TestKeyLastsAsLongAsTheCluster(t *testing.T) {
	s := newSimulator(t)
	pair, err := credentials.NewPair(credentials.ServiceAccount, credentials.ECDSAP256, 0, s.Now(), rand.Reader)
	supplied := credentials.PairSecret("default", "demo", credentials.ServiceAccount, pair)
	if err := errors.Join(err, s.Store.Create(t.Context(), supplied, client.FieldOwner("user"))); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(demoManifests + "[1-5]-*.yaml")
	s.applyFiles(t, files...)
	s.forceApply(t, askingForDefaults("replicas: 1"))
	s.run(t)
	key := s.expectKey(t)

	forecast := func(flag string) string {
		text, _ := json.Marshal(runForecast(t, s, workloadConnections{s}, withServerFlag(flag)))
		return string(text)
	}
	expectText(t, forecast("encryption-provider-config"), "put yours into files")
	for _, change := range []string{strings.Replace(withServerFlag("v"), `"true"`, `"false"`, 1), rotationRequest} {
		s.forceApply(t, change)
		if s.run(t); s.expectKey(t) != key {
			t.Errorf("another key after %s", change)
		}
	}
	expectText(t, forecast("max-requests-inflight"), "kubeadmConfigSpec has changed", "!has lost", "!secretbox")

	// With these flags, kubeadm-config shows nothing of the defaults.
	s.forceApply(t, askingForDefaults(`kubeadmConfigSpec: {
  files: [{path: /own, content: "{kind: EncryptionConfiguration, resources: [{resources: [secrets], providers: [identity: {}]}]}"}],
  clusterConfiguration: {apiServer: {extraArgs: [{name: encryption-provider-config, value: /own}, {name: audit-log-path, value: "-"}]}}}`))
	s.run(t)
	stored := func() *unstructured.Unstructured {
		return s.Store.Find(secretKind.GroupKind(), client.ObjectKeyFromObject(supplied))
	}
	entry, _, _ := unstructured.NestedString(stored().Object, "data", hardening.Entry)
	s.Store.MustModify(stored(), "", set("", "data", hardening.Entry))
	hosts := len(s.hosts)
	s.now = s.now.Add(time.Hour)
	s.forceApply(t, withServerFlag("max-requests-inflight"))
	s.rounds(t, 20)
	if expectText(t, s.controlPlaneStatus(), "has lost its entry"); len(s.hosts) != hosts {
		t.Error("a machine was created without the key")
	}
	s.Store.MustModify(stored(), "", set(entry, "data", hardening.Entry))
	s.now = s.now.Add(time.Hour)
	if s.run(t); s.expectKey(t) != key || len(s.hosts) == hosts {
		t.Error("the rollout does not continue with the restored key")
	}
}

func TestClusterWithDataGetsNoKey(t *testing.T) {
	s := demoSimulator(t)
	hosts := len(s.hosts)
	s.forceApply(t, askingForDefaults(""))
	s.run(t)
	expectText(t, s.controlPlaneStatus(), "ClusterHasData")
	if len(s.hosts) != hosts || s.secretNamed(t, "demo-sa").Data[hardening.Entry] != nil {
		t.Error("the cluster has changed")
	}
}

const (
	exampleClass = "../../examples/class/docker.yaml"
	ofExample    = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo},
  spec: {topology: {classRef: {name: small}, version: v1.36.0, controlPlane: {replicas: 1}}}}`
)

// withExampleClass has the class with or without its request for the defaults.
func withExampleClass(t *testing.T, asks bool) *Simulator {
	t.Helper()
	s := newSimulatorWith(t, Options{
		Controllers: append(withHealthChecks(), newController(clusterclass.Controller()), newController(clustertopology.Controller())),
	})
	s.applyExampleClass(t, asks)
	return s
}

func (s *Simulator) applyExampleClass(t *testing.T, asks bool) {
	t.Helper()
	objects := readManifests(t, exampleClass)
	for _, object := range objects {
		if !asks {
			unstructured.RemoveNestedField(object.Object, "spec", "template", "metadata")
		}
	}
	s.applyAndRun(t, objects)
}

func (s *Simulator) applyAndRun(t *testing.T, objects []*unstructured.Unstructured) {
	t.Helper()
	for _, object := range objects {
		object.SetNamespace("default")
		useFastKeys(object)
		if err := s.Apply(object, "create", false); err != nil {
			t.Fatal(err)
		}
	}
	s.run(t)
}

func TestOtherVersionOfExampleClassChangesNoCluster(t *testing.T) {
	for asks, want := range map[bool]string{false: "reason:ClusterHasData", true: "reason:WithKey"} {
		s := withExampleClass(t, asks)
		s.forceApply(t, ofExample)
		s.run(t)
		entry := string(s.secretNamed(t, "demo-sa").Data[hardening.Entry])
		s.applyExampleClass(t, !asks)
		expectText(t, s.controlPlaneStatus(), want)
		if len(s.hosts) != 1 || string(s.secretNamed(t, "demo-sa").Data[hardening.Entry]) != entry {
			t.Errorf("created with the defaults: %t; the cluster has changed", asks)
		}
	}
}

func TestKeyOutlastsAnAdoptionAndMoves(t *testing.T) {
	s := withExampleClass(t, false)
	s.applyAndRun(t, creation.Manifests(creation.Spec{
		Namespace: "default", Name: "demo", Version: "v1.36.0", ControlPlanes: 1, PodCIDR: creation.DefaultPodCIDR, ServiceCIDR: creation.DefaultServiceCIDR,
	}))
	key := s.expectKey(t)
	s.forceApply(t, ofExample)
	if s.run(t); len(s.hosts) != 1 {
		t.Error("the adoption has replaced a machine")
	}
	s.forceApply(t, strings.Replace(ofExample, "replicas: 1", "replicas: 3", 1))
	if s.moveUntilSettled(t, 5); len(s.hosts) != 3 || s.expectKey(t) != key {
		t.Errorf("want three machines with the first key, got %d", len(s.hosts))
	}
}
