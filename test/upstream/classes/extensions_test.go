// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/extensionconfig"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// Namespaces with this prefix have an ExtensionConfig of the same name.
const extensionPrefix = "extended-"

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// eventually waits until a function returns no problem.
func eventually(t *testing.T, problem func() string) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(300 * time.Millisecond) {
		if last := problem(); last == "" {
			return
		} else if time.Now().After(end) {
			t.Fatal(last)
		}
	}
}

// callsIn returns the lines of the extension's log, without repetitions.
func callsIn(log string) (calls []string) {
	text, _ := os.ReadFile(log) // missing before the first call
	for line := range strings.Lines(string(text)) {
		if line = strings.Join(strings.Fields(line), " "); !slices.Contains(calls, line) {
			calls = append(calls, line)
		}
	}
	return calls
}

func externalPatch(name, config string) object {
	return object{"name": name, "external": object{
		"generatePatchesExtension": "generatepatches." + config, "validateTopologyExtension": "validatetopology." + config,
		"discoverVariablesExtension": "discovervariables." + config,
	}}
}

// useExtension gives our controllers a client that waits for each answer, and runs the discovery.
func useExtension(options *engine.StepperOptions, name string) error {
	options.Operators = map[string]engine.Operator{hooks.System: extensions.New(context.Background(), extensions.Options{
		Configs: options.APIReader, Transport: (&extensions.HTTPS{}).Send, Start: func(call func()) { call() },
		Now: func() time.Time { return options.Now().Add(10 * time.Minute) }, // results are valid in the next reconcile
	})}
	_, err := engine.NewStepper(*options, extensionconfig.Controller()).Reconcile(context.Background(), engine.Key{Name: name})
	return err
}

// TestExtensions compares objects, refusals, and the order and versions of life-cycle hooks. It has a manager of its own, because the
// feature gate adds annotations to all Clusters.
func TestExtensions(t *testing.T) {
	requireServers(t)
	t.Parallel()
	folder := t.TempDir()
	authority, err := writeCertificate(folder)
	extension := exec.CommandContext(t.Context(), os.Getenv(extensionVariable), "--webhook-port=9445", "--webhook-cert-dir="+folder)
	extension.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	theirs := &upstreamServer{port: "9444", runtimeSDK: true}
	t.Cleanup(func() { must(t, theirs.stop()) })
	must(t, err, extension.Start(), theirs.start(t.Context(), folder))
	for seed := range 3 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			name, logs := fmt.Sprint(extensionPrefix, seed), [2]string{filepath.Join(t.TempDir(), "log"), filepath.Join(t.TempDir(), "log")}
			register(t, ourServer.client, name, logs[0], authority)
			config := register(t, theirs.client, name, logs[1], authority)
			eventually(t, func() string {
				must(t, theirs.client.Get(t.Context(), client.ObjectKeyFromObject(config), config))
				return strings.TrimPrefix(fmt.Sprint(get(conditionOf(config.Object, "Discovered"), "/status")), "True")
			})
			c, err := newComparisonWith(t.Context(), theirs, seed, name, io.Discard)
			must(t, err)
			g := newGenerator(seed, name)
			g.pools, g.managed = seed == 1, seed == 2
			c.run(t.Context(), extensionEdits(g))
			for _, d := range c.differences {
				// The manager may call AfterControlPlaneInitialized after it looks settled.
				if explain(d) == "" && d.upstream != `"AfterControlPlaneInitialized"` {
					t.Error(d)
				}
			}
			if c.results["edits refused by both"] != 3 {
				t.Errorf("want three refusals: %v; %s; %s", c.results, c.theirs.state.refusal, c.ours.state.refusal)
			}
			if ours, want := callsIn(logs[0]), callsIn(logs[1]); !slices.Equal(ours, want) || !g.pools && len(ours) != 12 {
				t.Errorf("Slipway's calls:\n%s\nupstream's:\n%s", strings.Join(ours, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

func register(t *testing.T, c client.Client, name, log string, authority []byte) *unstructured.Unstructured {
	config := &unstructured.Unstructured{Object: clone(object{
		"apiVersion": runtimev1.GroupVersion.String(), "kind": "ExtensionConfig", "metadata": object{"name": name, "labels": object{filterLabel: filterValue}},
		"spec": object{
			"clientConfig": object{"url": "https://127.0.0.1:9445", "caBundle": authority}, "settings": object{"log": log, "field": "seen"},
			"namespaceSelector": object{"matchLabels": object{corev1.LabelMetadataName: name}},
		},
	})}
	must(t, c.Create(t.Context(), config))
	return config
}

func extensionEdits(g *generator) []edit {
	greet := func(pointer string, value any) func(*inputs) {
		return func(in *inputs) { set(in.Cluster, pointer, []any{object{"name": "greeting", "value": value}}) }
	}
	const all = "/spec/topology/variables"
	edits := []edit{
		{"create", func(in *inputs) {
			*in = g.plain()
			set(in.Cluster, "/spec/topology/version", "v1.33.0")
			set(in.Class, "/spec/upgrade/external/generateUpgradePlanExtension", "generateupgradeplan."+g.namespace)
			set(in.Class, "/spec/variables/-", parse(`{name: own, required: false, schema: {openAPIV3Schema: {type: string, default: between}}}`))
			ref := get(in.Class, "/spec/infrastructure/templateRef")
			inline := object{"name": "text", "definitions": []any{object{
				"selector":    object{"apiVersion": get(ref, "/apiVersion"), "kind": get(ref, "/kind"), "matchResources": object{"infrastructureCluster": true}},
				"jsonPatches": parse(`[{op: add, path: /spec/template/spec/text, valueFrom: {variable: own}}, {op: remove, path: /spec/template/spec/seen/cluster}]`),
			}}}
			second := externalPatch("second", g.namespace)
			set(second, "/external/settings/field", "again")
			set(in.Class, "/spec/patches", []any{externalPatch("first", g.namespace), inline, second})
		}},
		{"variable", greet(all, "hi")},
		{"override", greet(deploymentsOfCluster+"/0/variables/overrides", "hey")},
		{"wrong type", greet(all, 1)},
		{"refused by the extension", greet(all, "rude")},
		{"unknown handler", func(in *inputs) { set(in.Class, "/spec/patches/0/external/generatePatchesExtension", "a.b") }},
	}
	if !g.pools {
		edits = append(edits, edit{"upgrade", func(in *inputs) { set(in.Cluster, "/spec/topology/version", "v1.35.2") }})
	}
	return edits
}
