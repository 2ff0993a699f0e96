// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// fleetRepository has a Cluster of a built-in class and one of the class team, which is a copy of a built-in one.
const fleetRepository = `apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  namespace: default
  name: team
  annotations:
    slipway.dev/max-changing-clusters: "1"
    slipway.dev/change-first: stage=canary
    slipway.dev/min-healthy-seconds: "600"
spec:
  controlPlane:
    metadata:
      annotations:
        slipway.dev/update-strategy: InPlaceOnly
    deletion:
      nodeDrainTimeoutSeconds: 300
---
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {namespace: default, name: defaults}
spec:
  clusterSelector:
    matchLabels:
      fleet: shops
  resetOnRemoval: true
  addons: [storage, metrics]
  updateStrategy: InPlaceIfPossible
  volumes:
    moveWithRollouts: true
  rollout:
    changeFirst: stage=canary
    minHealthySeconds: 60
---
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {namespace: default, name: exception}
spec:
  clusterName: shop
  priority: 1
  addons: [storage, load-balancer]
  loadBalancer:
    addresses: [10.0.0.200-10.0.0.220]
  network:
    policies: false
---
apiVersion: storage.slipway.dev/v1alpha1
kind: VolumePolicy
metadata: {namespace: default, name: daily}
spec:
  clusterSelector:
    matchLabels:
      fleet: shops
  allowOutage: true
  backups:
    schedule: {every: 24h}
    store: {folder: /mnt/safe}
---
apiVersion: maintenance.slipway.dev/v1alpha1
kind: MaintenancePolicy
metadata: {namespace: default, name: nights}
spec:
  clusterSelector:
    matchLabels:
      fleet: shops
  timeZone: Europe/Berlin
  maxMachineAgeDays: 90
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  namespace: default
  name: shop
  labels:
    fleet: shops
spec:
  topology:
    classRef:
      name: slipway-containers-v2
    version: v1.37.3
    controlPlane:
      replicas: 1
    workers:
      machineDeployments:
      - class: worker
        name: general
        replicas: 2
    variables:
    - name: nodeLabels
      value: {disk: fast}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  namespace: default
  name: trial
  labels:
    fleet: shops
    stage: canary
spec:
  clusterNetwork: {pods: {cidrBlocks: [10.244.0.0/16]}}
  topology: {classRef: {name: team}, version: v1.37.3, controlPlane: {replicas: 1}}`

// slippable matches each line with a value, except the ones that identify an object.
var slippable = regexp.MustCompile(`^( {2,}(?:- )?)([^ ]+): (.+)$`)

func filesOf(text string) files {
	all := files{}
	for i, document := range strings.Split(text, "\n---\n") {
		all[fmt.Sprint("document/", i)] = document
	}
	return all
}

// TestOneSlipInAFleet drops or mistypes a line of settings, a class, a policy or a Cluster. The API refuses the file, or the plan names each effect.
func TestOneSlipInAFleet(t *testing.T) {
	running := newRepository(t, nil)
	for _, object := range builtin.Objects("default", builtin.ContainersV1) {
		if object.GetKind() == clusterv1.ClusterClassKind {
			object.SetName("team")
		}
		if err := running.Apply(object, "author", true); err != nil {
			t.Fatal(err)
		}
	}
	running.commit(filesOf(fleetRepository))
	withVolume, lines := running.addVolume(t, clusterv1.MachineDeploymentNameLabel, false), strings.Split(fleetRepository, "\n")
	running.expect(running.states(), "!Status:False")
	planned := 0
	for seed := range uint64(3) {
		random := rand.New(rand.NewPCG(72, seed))
		for i, line := range lines {
			match := slippable.FindStringSubmatch(line)
			if match == nil || strings.HasPrefix(line, "  name") {
				continue
			}
			indent, key, value := match[1], match[2], match[3]
			// The seeds share out the kinds of slips, so each line gets all three.
			variant := []string{
				strings.TrimRight(indent, " "), indent + key + ": " + mistype(random, value, random.IntN(3) == 0), indent + mistype(random, key, false) + ": " + value,
			}[(i+int(seed))%3]
			t.Run(fmt.Sprintf("seed %d line %d %s", seed, i+1, strings.TrimSpace(variant)), func(t *testing.T) {
				r := &repository{Simulator: newSimulatorWith(t, Options{Controllers: settingsControllers()}), t: t, applied: running.applied}
				r.copyFrom(t, running.Simulator)
				text := r.expectAllInPlan(filesOf(strings.Join(slices.Replace(slices.Clone(lines), i, i+1, variant), "\n")))
				if moves := regexp.MustCompile(`move[^\n]*shop/data|shop/data[^\n]*move`); !r.keeps(withVolume) && !moves.MatchString(text) {
					t.Errorf("the Machine with the volume is gone without a move:\n%s", text)
				}
				planned += min(len(text), 1)
			})
		}
	}
	if planned < 40 && !strings.Contains(flag.Lookup("test.run").Value.String(), "/") {
		t.Errorf("the API has accepted only %d slips", planned)
	}
}

// promises returns the things that a user relies on, each as a pattern for the line of a plan that would take it away.
func (r *repository) promises() sets.Set[string] {
	all := sets.New[string]()
	for _, machine := range r.machineObjects() {
		all.Insert("delete Machine (default/)?" + machine.Name + "|" + machine.Spec.ClusterName + ".*replace")
	}
	for _, cluster := range r.clusterObjects() {
		name := "default/" + cluster.Name
		for _, addon := range addons.Selection(cluster) {
			all.Insert("Cluster " + name + " loses the add-on " + addon)
		}
		for field, setting := range effective.Of(cluster).Texts() {
			if setting.Value != effective.Default(field) {
				all.Insert(name + "[^\n]*: " + field + ": " + setting.Value + " ->")
			}
		}
		if policy := volumetasks.PolicyOf(r.volumePolicies(), cluster); policy != nil && policy.Spec.Backups != nil {
			all.Insert(name + "[^\n]*: the backups of volumes end")
		}
		if len(windows.Selecting(r.policies(), cluster)) > 0 {
			all.Insert(name + "[^\n]*: the maintenance windows end")
		}
	}
	return all
}

// expectAllInPlan returns the plan; empty if the API refuses the files.
func (r *repository) expectAllInPlan(next files) string {
	ids := r.changed(next)
	if len(ids) == 0 {
		return ""
	}
	// The API server decodes strictly, and so also refuses a mistyped field.
	object := &unstructured.Unstructured{}
	if yaml.Unmarshal([]byte(next[ids[0]]), &object.Object) != nil {
		return ""
	}
	typed, _ := r.options.Scheme.New(object.GroupVersionKind())
	if _, err := r.Store.Fork(r.Now).ApplyObject(object, "somebody", true, ""); err != nil || yaml.UnmarshalStrict([]byte(next[ids[0]]), typed) != nil {
		return ""
	}
	text, before := r.plan(next).Text(), r.promises()
	r.commit(next)
	for promise := range before.Difference(r.promises()) {
		if !regexp.MustCompile(promise).MatchString(text) {
			r.t.Errorf("the plan lacks %q:\n%s", promise, text)
		}
	}
	if mistakes := keys.MistakesIn(object); len(mistakes) > 0 && !strings.Contains(text, mistakes[0]) {
		r.t.Errorf("the plan lacks %q:\n%s", mistakes[0], text)
	}
	return text
}
