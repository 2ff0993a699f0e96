// SPDX-License-Identifier: Apache-2.0

package extensions

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// extension blocks each life-cycle hook for a while, and gives the workers a command.
type extension struct {
	sim *core.Simulation
	// fault is the name of a step; empty while it works.
	fault   string
	asked   map[hooks.Hook]time.Time
	allowed map[hooks.Hook]bool
}

const (
	blockingTime   = 20 * time.Second
	patchedCommand = "echo patched"
)

func (e *extension) register() {
	config := &runtimev1.ExtensionConfig{ObjectMeta: metav1.ObjectMeta{Name: "e"}}
	config.Spec.ClientConfig.URL = "https://extension.invalid"
	if _, err := e.sim.Store.ApplyObject(plan.Intent(extensionKind, config), "user", true, ""); err != nil {
		e.sim.ReportViolation(core.InvariantSimulator, "register the extension: %v", err)
	}
}

func (e *extension) answer(_ context.Context, handler hooks.Handler, request []byte) ([]byte, error) {
	if e.fault == garbageStep {
		garbage := []string{"<html>", "{}", "null", `{"status":"Success"`, `{"status":"Success","retryAfterSeconds":"no"}`}
		return []byte(garbage[e.sim.Random.IntN(len(garbage))]), nil
	} else if e.fault != "" {
		return nil, errors.New(e.fault)
	}
	response := hooks.Response{Status: hooks.Success}
	switch hook := handler.Hook; hook {
	case hooks.Discovery:
		var handlers []runtimev1.ExtensionHandler
		for _, one := range append([]hooks.Hook{hooks.GeneratePatches}, hooks.Lifecycle...) {
			handlers = append(handlers, runtimev1.ExtensionHandler{
				Name: strings.ToLower(string(one)), RequestHook: runtimev1.GroupVersionHook{APIVersion: hooks.APIVersion, Hook: string(one)},
			})
		}
		handlers[0].FailurePolicy = runtimev1.FailurePolicyIgnore
		return json.Marshal(hooks.DiscoveryResponse{Response: response, Handlers: handlers})
	case hooks.GeneratePatches:
		var asked hooks.TopologyRequest
		if err := json.Unmarshal(request, &asked); err != nil {
			return nil, err
		}
		at := slices.IndexFunc(asked.Items, func(item hooks.TopologyItem) bool { return item.Object.GetKind() == core.ConfigTemplateKind.Kind })
		patch := hooks.Patch{PatchType: hooks.JSONMergePatch, Patch: []byte(`{"spec":{"template":{"spec":{"postKubeadmCommands":["` + patchedCommand + `"]}}}}`)}
		return json.Marshal(hooks.GeneratePatchesResponse{Response: response, Items: []hooks.ItemPatch{{UID: asked.Items[at].UID, Patch: patch}}})
	default:
		e.checkCall(hook)
		if e.asked[hook] = cmp.Or(e.asked[hook], e.sim.Now); e.sim.Now.Sub(e.asked[hook]) < blockingTime && hook != hooks.AfterControlPlaneInitialized {
			response.RetryAfterSeconds = 7
		} else {
			e.allowed[hook] = true
			e.sim.Logf("the extension allows %s", hook)
		}
		return json.Marshal(response)
	}
}

func (e *extension) require(event string, earlier ...hooks.Hook) {
	for _, hook := range earlier {
		if !e.allowed[hook] {
			e.sim.ReportViolation(invariantHookOrder, "%s without the success of %s", event, hook)
		}
	}
}

// checkCall compares the hooks of an upgrade with their order, and with the versions of Machines.
func (e *extension) checkCall(hook hooks.Hook) {
	if hook != hooks.BeforeClusterDelete {
		e.require(string(hook)+" is called", hooks.Lifecycle[:slices.Index(hooks.Lifecycle, hook)]...)
	}
	for _, machine := range e.sim.Invariants.Machines(func(m *clusterv1.Machine) bool {
		return m.Spec.Version != core.NewVersion && m.DeletionTimestamp == nil
	}) {
		if hook == hooks.AfterWorkersUpgrade || hook == hooks.AfterControlPlaneUpgrade && metav1.HasLabel(machine.ObjectMeta, clusterv1.MachineControlPlaneLabel) {
			e.sim.ReportViolation(invariantHookOrder, "%s is called while Machine %s has %s", hook, machine.Name, machine.Spec.Version)
		}
	}
}

// checkWrite compares the writes of controllers with the answers so far.
func (e *extension) checkWrite(_ *core.Simulation, before, after *unstructured.Unstructured) {
	if e.sim.Actor.Process == nil || after == nil {
		return
	}
	changes := func(path ...string) bool {
		old, _, _ := unstructured.NestedString(before.Object, path...)
		now, _, _ := unstructured.NestedString(after.Object, path...)
		return old != now
	}
	switch kind := after.GetKind(); {
	case e.sim.Actor.Kind == core.ClassKind.Kind && before != nil && before.GetGeneration() == after.GetGeneration():
		// A class becomes the owner of its own templates, which are never patched.
	case kind == core.ConfigTemplateKind.Kind && !strings.Contains(fmt.Sprint(after.Object["spec"]), patchedCommand):
		e.sim.ReportViolation(invariantExternalPatch, "%s lacks it", core.KindAndName(after))
	case kind != core.ControlPlaneKind.Kind && kind != core.DeploymentKind.Kind:
	case before == nil:
		e.require(kind+" is created", hooks.BeforeClusterCreate)
	case after.GetDeletionTimestamp() != nil:
		e.require(kind+" is deleted", hooks.BeforeClusterDelete)
	case changes("spec", "version"):
		e.require("the control plane is upgraded", hooks.BeforeControlPlaneUpgrade)
	case changes("spec", "template", "spec", "version"):
		e.require("the workers are upgraded", hooks.BeforeWorkersUpgrade)
	}
}
