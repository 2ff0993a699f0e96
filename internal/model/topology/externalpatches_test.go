// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

func externalExample(t *testing.T) Input {
	input := readPoolInput(t)
	input.Class.Spec.Patches = append(input.Class.Spec.Patches,
		parsed[clusterv1.ClusterClassPatch](t, "{name: e, external: {generatePatchesExtension: p.e, discoverVariablesExtension: v.e}}"))
	return input
}

func answering(answer func(request any) any) hooks.Asker {
	return func(_ hooks.Hook, _, _ string, request any) hooks.Answer[json.RawMessage] {
		raw, _ := json.Marshal(answer(request))
		return hooks.Answer[json.RawMessage]{Value: raw}
	}
}

// The extension copies the builtins, with the names that depend on its result.
func TestExternalPatchesSettle(t *testing.T) {
	input, calls := externalExample(t), 0
	ask := answering(func(request any) any {
		calls++
		var response hooks.GeneratePatchesResponse
		for _, item := range request.(hooks.TopologyRequest).Items {
			patch := fmt.Appendf(nil, `{"spec":{"template":{"spec":{"seen":%q}}}}`, fmt.Sprint(item.Variables))
			response.Items = append(response.Items, hooks.ItemPatch{UID: item.UID, Patch: hooks.Patch{PatchType: hooks.JSONMergePatch, Patch: patch}})
		}
		return response
	})
	if _, err := Compute(input); err == nil {
		t.Error("objects are computed without their external patches")
	}
	var results []Objects
	for _, want := range []int{3, 4} {
		var err error
		if input.Patched, err = AskPatches(input, ask); err != nil || calls != want {
			t.Fatalf("%d calls, want %d: %v", calls, want, err)
		}
		objects, err := Compute(input)
		if err != nil {
			t.Fatal(err)
		}
		results, input.Existing = append(results, objects), existingObjects(t, objects)
	}
	for i, workers := range results[1].Workers {
		name := results[0].Workers[i].Bootstrap.GetName()
		if spec := fmt.Sprint(workers.Infrastructure.Object["spec"]); workers.Bootstrap.GetName() != name || !strings.Contains(spec, name) {
			t.Errorf("%s: %s has become %s, and the infrastructure has %s", workers.Group, name, workers.Bootstrap.GetName(), spec)
		}
	}
}

func TestInvalidExternalPatches(t *testing.T) {
	doubling := `[{"op":"add","path":"/spec/a","value":[]}` + strings.Repeat(`,{"op":"copy","from":"/spec","path":"/spec/a/-"}`, 60) + "]"
	for want, patch := range map[string][3]string{
		"unknown item":   {"x", hooks.JSONPatch, "[]"},
		"is neither":     {"0", "other", "{}"},
		"not a list":     {"0", hooks.JSONPatch, "{"},
		"has no spec":    {"0", hooks.JSONMergePatch, `{"spec":1}`},
		"does not apply": {"0", hooks.JSONPatch, doubling},
	} {
		items := []hooks.ItemPatch{{UID: patch[0], Patch: hooks.Patch{PatchType: patch[1], Patch: []byte(patch[2])}}}
		_, err := AskPatches(externalExample(t), answering(func(any) any { return hooks.GeneratePatchesResponse{Items: items} }))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestFailuresOfExtensionsHaveNoValues(t *testing.T) {
	const value = "registry.example.com"
	for _, failing := range []hooks.Hook{hooks.GeneratePatches, hooks.ValidateTopology} {
		input := externalExample(t)
		input.Class.Spec.Patches[len(input.Class.Spec.Patches)-1].External.ValidateTopologyExtension = "t.e"
		_, err := AskPatches(input, func(hook hooks.Hook, _, _ string, _ any) hooks.Answer[json.RawMessage] {
			if hook == failing {
				return hooks.Answer[json.RawMessage]{Err: "cannot log in to " + value}
			}
			return hooks.Answer[json.RawMessage]{Value: []byte("{}")}
		})
		if text := fmt.Sprint(err); !strings.Contains(text, "cannot log in") || strings.Contains(text, value) {
			t.Errorf("%s: got %s", failing, text)
		}
	}
}

// The client of extensions puts a message on one line and cuts it before its secrets are known.
func TestShortenedFailuresHaveNoValues(t *testing.T) {
	for _, value := range []string{"BEGIN\nhunter2\n  hunter2\nEND\n", strings.Repeat("hunter2 \n<", 100), "hunter2-" + strings.Repeat("x", 20)} {
		asJSON, _ := json.Marshal(value)
		for _, quoted := range []string{value, strconv.Quote(value), string(asJSON)} {
			for _, padding := range []int{0, 480} {
				r := &round{builder: &builder{patcher: patcher{secrets: newSecrets()}}}
				r.secrets.texts[value] = true
				err := r.withoutSecrets(errors.New("p.e reports: " + hooks.Text(strings.Repeat("-", padding)+"the key is invalid: "+quoted) + "; check it"))
				if text := err.Error(); strings.Contains(text, "hunter") || !strings.Contains(text, "the key is invalid") || !strings.HasSuffix(text, "; check it") {
					t.Errorf("%q after %d bytes: got %s", quoted, padding, text)
				}
			}
		}
	}
}

func TestConflictingVariables(t *testing.T) {
	class := externalExample(t).Class
	variable := class.Spec.Variables[0]
	ask := answering(func(any) any {
		return hooks.DiscoverVariablesResponse{Variables: []clusterv1.ClusterClassVariable{variable}}
	})
	if found, err := DiscoverVariables(class, ask); err != nil || len(found.AddTo(class).Spec.Variables) != len(class.Spec.Variables) {
		t.Errorf("an equal definition: %v", err)
	}
	variable.Schema.OpenAPIV3Schema.Format = "other"
	if _, err := DiscoverVariables(class, ask); err == nil {
		t.Error("two different definitions are accepted")
	}
}

func TestInvalidUpgradePlans(t *testing.T) {
	const valid = "v1.35.1 v1.36.0 v1.37.0"
	for _, path := range []string{valid, "", "v1.37.0", "v1.36.0", "v1.36.1 v1.36.0 v1.37.0", "v1.35.0 v1.36.0 v1.37.0", "x v1.37.0"} {
		var planned hooks.UpgradePlan
		for version := range strings.FieldsSeq(path) {
			planned.ControlPlaneUpgrades = append(planned.ControlPlaneUpgrades, hooks.UpgradeStep{Version: version})
		}
		if problem := checkUpgradePlan(planned, "v1.35.0", "v1.37.0"); (problem == "") != (path == valid) {
			t.Errorf("%q: %q", path, problem)
		}
	}
}
