// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// add stores an object with its text as the resource version.
func (v *views) add(format string, values ...any) objectKey {
	object, text := &unstructured.Unstructured{}, fmt.Sprintf(format, values...)
	if err := yaml.Unmarshal([]byte(text), object); err != nil {
		v.Fatal(err)
	}
	object.SetNamespace("default")
	object.SetResourceVersion(text)
	v.fleet.store(keyOf(object), object)
	return keyOf(object)
}

func (v *views) addSettings(name, spec, reason string) objectKey {
	return v.add(`{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: %s, annotations: {slipway.dev/open-wave: canary@1}},
		spec: {%s}, status: {conditions: [{type: SettingsApplied, status: "%s", reason: %s, message: held}]}}`,
		name, spec, map[bool]string{true: "True", false: "False"}[reason == "Applied"], reason)
}

func TestPageFollowsSettings(t *testing.T) {
	v := threeHosts(t)
	v.fleet.Client = readsNothing{}
	read := v.fleet.ClusterReader(t.Context(), v.key, "")
	expect := func(parts ...string) {
		t.Helper()
		settle(v.fleet)
		page := read()
		got := fmt.Sprint(page.Settings, page.HeldWaves, " hidden=", page.SettingsHidden)
		for _, part := range parts {
			if want, missing := strings.CutPrefix(part, "!"); strings.Contains(got, want) == missing {
				t.Errorf("want %q in: %s", part, got)
			}
		}
	}
	for _, selection := range []string{"clusterName: demo", "clusterSelector: {}", "clusterSelector: {matchLabels: {cluster.x-k8s.io/cluster-name: demo}}"} {
		key := v.addSettings("own", selection+", updateStrategy: InPlaceOnly", "WaveStopped")
		expect("default pending", "{ClusterSettings/own WaveStopped held}")
		v.expectTrouble(diagnosis.Warning)
		v.fleet.store(key, nil)
		expect("[] []")
	}
	v.edit("Cluster/demo", func(cluster *unstructured.Unstructured) {
		cluster.SetAnnotations(map[string]string{keys.AppliedAnnotation: "updateStrategy=InPlaceOnly ClusterSettings/own\n"})
	})
	for _, reason := range []string{"ClusterNotHealthy", "Paused"} { // the value is in effect
		v.addSettings("own", "clusterName: demo, priority: 1, updateStrategy: InPlaceOnly", reason)
		expect("{updateStrategy InPlaceOnly ClusterSettings/own  []}", "!"+reason)
	}
	v.addSettings("own", "clusterName: demo, priority: 1, updateStrategy: InPlaceOnly", "Applied")
	expect("{updateStrategy InPlaceOnly ClusterSettings/own  []}")
	all := v.addSettings("all", "clusterSelector: {}, updateStrategy: InPlaceIfPossible", "Applied")
	expect("ClusterSettings/own overridden")
	v.fleet.store(all, nil)
	v.addSettings("own", "clusterName: other, updateStrategy: InPlaceOnly", "Applied")
	expect("own kept", "set resetOnRemoval there", "hidden=false")
	v.fleet.report(source{kind: settingsKind}, errors.New("the connection is lost"))
	expect("own kept", "hidden=false")
	v.fleet.report(source{kind: settingsKind}, apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role")))
	expect("InPlaceOnly", "!kept", "hidden=true")
	if tree, _ := New(Options{Namespaces: []string{""}}).Tree(v.key); !tree.SettingsHidden {
		t.Error("settings that are not loaded count as deleted")
	}
}

// readsNothing serves a page whose cluster has no templates.
type readsNothing struct{ client.WithWatch }

func TestSettingsOfEachClusterStayApart(t *testing.T) {
	v := threeHosts(t)
	const clusters = 200
	for i := range clusters {
		v.add("{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: c%[1]d, labels: {site: s%[1]d}}}", i)
		v.addSettings(fmt.Sprint("named", i), fmt.Sprintf("clusterName: c%d", i), "Applied")
		v.addSettings(fmt.Sprint("labeled", i), fmt.Sprintf("clusterSelector: {matchLabels: {site: s%d}}", i), "Applied")
	}
	settle(v.fleet)
	objects := v.fleet.objects.ofCluster(client.ObjectKey{Namespace: "default", Name: "c7"})
	if objects = slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool { return keyOf(o).kind != settingsKind }); len(objects) != 2 {
		t.Errorf("a Cluster with two ClusterSettings reads %d", len(objects))
	}
	v.addSettings("named7", "clusterName: c8", "Applied")
	v.addSettings("labeled9", "clusterSelector: {matchLabels: {site: s9}}", "WaveStopped")
	if again := v.fleet.later.Union(v.fleet.urgent); len(again) != 3 {
		t.Errorf("described again: %v", again)
	}
	if got := v.fleet.Settings()["default/labeled9"]; got.Tone != Bad || len(got.Next) == 0 || fmt.Sprint(got.OpenWave) != "[canary]" ||
		got.Selection != "For Clusters with the labels site=s9" || v.fleet.Settings()["default/named7"].Tone != Good {
		t.Errorf("got %+v", got)
	}
}

func TestBuiltinClassesAreOfferedOnce(t *testing.T) {
	v := threeHosts(t)
	v.add("{apiVersion: cluster.x-k8s.io/v1beta2, kind: ClusterClass, metadata: {name: %s}}", builtin.Memory)
	v.add("{apiVersion: cluster.x-k8s.io/v1beta2, kind: ClusterClass, metadata: {name: own}}")
	offered := v.fleet.OfferedClasses()
	if hosts := offered["/"+builtin.Hosts]; len(offered) != 4 || len(hosts.Workers) == 0 || !strings.Contains(fmt.Sprint(hosts.Fields), "endpoint") {
		t.Errorf("got %+v", offered)
	}
}
