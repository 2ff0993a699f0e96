// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/test/testcharts"
)

const claimTemplate = `{{ if not .Values.without }}{{ range list "ours" "foreign" }}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: {{ . }} },
  spec: {volumeName: {{ $.Release.Namespace }}-{{ . }}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}
{{ end }}{{ end }}`

func (f *fixture) use(version string, files testcharts.Chart) {
	files["Chart.yaml"] = "apiVersion: v2\nname: sample\nversion: " + version + "\n"
	f.request.Source.Archive = files.Archive()
}

func (f *fixture) create(format string, values ...any) {
	f.Helper()
	object := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal(fmt.Appendf(nil, format, values...), &object.Object))
	f.must(f.client.Create(f.Context(), object))
}

func (f *fixture) addVolume(claim, provisioner string) {
	f.create(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: %[1]s-%[2]s, annotations: {pv.kubernetes.io/provisioned-by: %[3]s}},
  spec: {claimRef: {namespace: %[1]s, name: %[2]s}, accessModes: [ReadWriteOnce], capacity: {storage: 1}, hostPath: {path: /data}}}`,
		f.request.Namespace, claim, provisioner)
}

func (f *fixture) hasClaim(name string) bool {
	claim := f.get("PersistentVolumeClaim", name)
	return claim.GetUID() != "" && claim.GetDeletionTimestamp() == nil && len(claim.GetOwnerReferences()) == 0
}

func TestGuardedClaimsOutlastTheirRelease(t *testing.T) {
	f := newFixture(t)
	f.addVolume("ours", volumes.Provisioner)
	f.addVolume("owned", volumes.Provisioner)
	f.addVolume("foreign", "example.com/disks")
	f.use("1.0.0", testcharts.Chart{"templates/claims.yaml": claimTemplate, "templates/a.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: owner}}"})
	f.apply("1 deployed mark")
	f.create(`{apiVersion: v1, kind: PersistentVolumeClaim,
  metadata: {namespace: %[1]s, name: owned, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: owner, uid: a}]},
  spec: {volumeName: %[1]s-owned, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}`, f.request.Namespace)
	owner := f.get("ConfigMap", "owner")
	f.must(unstructured.SetNestedField(owner.Object, "keep", "metadata", "annotations", "helm.sh/resource-policy")) // an uninstallation ignores it
	f.must(f.client.Update(t.Context(), owner))
	removal := f.request
	removal.Removal = true
	predicted, err := f.runner.Render(t.Context(), removal)
	if got := strings.ReplaceAll(fmt.Sprint(predicted.KeptClaims, predicted.LostClaims), f.request.Namespace+"/", ""); got != "[ours owned] [foreign]" {
		t.Errorf("the prediction is %s, %v", got, err)
	}

	f.must(f.runner.Uninstall(t.Context(), f.request))
	if !f.hasClaim("ours") || !f.hasClaim("owned") || f.hasClaim("foreign") || f.get("ConfigMap", "owner").GetUID() != "" {
		t.Fatal("the removal must keep our claims, and nothing else")
	}
	f.apply("1 deployed mark")
	f.request.Values = "without: true"
	if f.apply("2 deployed mark"); !f.hasClaim("ours") {
		t.Fatal("an upgrade has deleted our claim")
	}

	f.request.Values = ""
	f.use("2.0.0", testcharts.Chart{"templates/claims.yaml": strings.Replace(claimTemplate, `"foreign"`, "", 1)})
	f.apply("3 deployed mark")
	for _, name := range []string{"renamed", "web"} {
		f.must(f.runner.Uninstall(t.Context(), f.request))
		f.request.Name = name
		f.apply("1 deployed mark")
	}

	f.must(f.runner.Uninstall(t.Context(), f.request))
	edited := strings.NewReplacer(`"foreign"`, "", "{name:", "{annotations: {helm.sh/hook: pre-install}, name:")
	f.use("3.0.0", testcharts.Chart{"templates/hook.yaml": edited.Replace(claimTemplate)})
	if f.apply("1 deployed mark"); !f.hasClaim("ours") {
		t.Fatal("Helm has deleted our claim to create its hook again")
	}
}

func TestSuccessorIsChecked(t *testing.T) {
	f := newFixture(t)
	f.use("1.0.0", testcharts.Chart{
		"templates/role.yaml": "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: " + f.request.Namespace + "}}",
		"templates/a.yaml":    `{apiVersion: v1, kind: {{ .Values.kind | default "ConfigMap" }}, metadata: {name: {{ .Values.name | default "a" | trim }} }}`,
	})
	f.apply("1 deployed mark")
	f.request.Predecessor = client.ObjectKey{Namespace: f.request.Namespace, Name: f.request.Name}
	f.request.Namespace += "-new"
	for values, want := range map[string]string{"": "<nil>", "name: [1]": "wrong type", "name: A_": "is invalid", "kind: Nothing": "no matches"} {
		f.request.Values = values
		if _, err := f.runner.Render(t.Context(), f.request); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", values, err, want)
		}
	}
}

func TestCRDsUpgradeOnRequest(t *testing.T) {
	f := newFixture(t)
	use := func(version, field string) {
		f.use(version, testcharts.Chart{
			"crds/a.yaml": `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: gears.losses.example.com},
  spec: {group: losses.example.com, scope: Namespaced, names: {kind: Gear, plural: gears},
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {` + field + `: {type: string}}}}}]}}`,
			"templates/a.yaml": "{apiVersion: losses.example.com/v1, kind: Gear, metadata: {name: a}, " + field + ": set}",
		})
	}
	use("1.0.0", "size")
	f.apply("1 deployed mark")
	use("2.0.0", "color")
	if _, err := f.runner.Render(t.Context(), f.request); !strings.Contains(fmt.Sprint(err), "options.upgrade.crds") {
		t.Errorf("the prediction fails with %v", err)
	}
	f.apply("2 failed mark ReleaseFailed")
	f.request.Options.Upgrade.CRDs = true
	if predicted, err := f.runner.Render(t.Context(), f.request); err != nil || len(predicted.ChangedCRDs) != 1 {
		t.Errorf("the prediction has %v, %v", predicted.ChangedCRDs, err)
	}
	f.apply("3 deployed mark")
	gear := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "losses.example.com/v1", "kind": "Gear"}}
	if f.must(f.client.Get(t.Context(), client.ObjectKey{Namespace: f.request.Namespace, Name: "a"}, gear)); gear.Object["color"] != "set" {
		t.Errorf("got %v", gear)
	}
}

// No controller runs here, so the DaemonSet never becomes current.
func TestWaitSkipsOnDelete(t *testing.T) {
	f := newFixture(t)
	f.use("1.0.0", testcharts.Chart{"templates/a.yaml": `{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: a}, spec: {updateStrategy: {type: OnDelete},
  selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}}`})
	f.request.Options.Wait, f.request.Options.Timeout = true, &metav1.Duration{Duration: time.Minute}
	f.apply("1 deployed mark")
	f.request.Options.LegacyWait, f.request.Values = true, "a: b"
	f.apply("2 deployed mark")
}
