// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	v1 "sigs.k8s.io/cluster-api/api/runtime/hooks/v1alpha1"
)

type object = map[string]any

func discoverVariables(_ *v1.DiscoverVariablesRequest, response *v1.DiscoverVariablesResponse) {
	response.Variables = decode[[]clusterv1.ClusterClassVariable]([]byte(
		`[{"name": "greeting", "required": false, "schema": {"openAPIV3Schema": {"type": "string", "default": "hello", "maxLength": 20}}}]`))
}

// valuesOf returns the variables, and the builtins in their type.
func valuesOf(lists ...[]v1.Variable) (values object, builtins v1.Builtins) {
	values = object{}
	for _, variable := range slices.Concat(lists...) {
		if variable.Name == v1.BuiltinsName {
			check(json.Unmarshal(variable.Value.Raw, &builtins))
		} else {
			values[variable.Name] = decode[any](variable.Value.Raw)
		}
	}
	return values, builtins
}

// generatePatches gives kubeadm's templates a command, and copies the request into the templates of the comparison.
func generatePatches(request *v1.GeneratePatchesRequest, response *v1.GeneratePatchesResponse) {
	for _, item := range request.Items {
		add := func(patchType v1.PatchType, patch any) {
			response.Items = append(response.Items, v1.GeneratePatchesResponseItem{UID: item.UID, PatchType: patchType, Patch: encode(patch)})
		}
		values, builtins := valuesOf(request.Variables, item.Variables)
		template := decode[unstructured.Unstructured](item.Object.Raw)
		spec := object{"preKubeadmCommands": []string{fmt.Sprint("echo ", values["greeting"])}}
		switch kind := template.GetKind(); {
		case strings.HasPrefix(kind, "Dev"):
			continue
		case kind == "KubeadmControlPlaneTemplate":
			spec = object{"kubeadmConfigSpec": spec}
		case kind != "KubeadmConfigTemplate":
			text, _, _ := unstructured.NestedString(template.Object, "spec", "template", "spec", "text")
			seen := object{"holder": item.HolderReference, "values": values, "text": text, "cluster": builtins.Cluster.Name, "of": template.GetAPIVersion()}
			if workers := builtins.MachineDeployment; workers != nil {
				seen["workers"] = []string{workers.Class, workers.TopologyName, workers.Version}
			}
			if item.HolderReference.FieldPath == "spec.controlPlaneRef" {
				seen["items"], seen["machines"] = len(request.Items), builtins.ControlPlane.MachineTemplate
			}
			spec = object{request.Settings["field"]: seen, "nested": object{"drop": nil}}
		}
		add(v1.JSONMergePatchType, object{"spec": object{"template": object{"spec": spec}}})
		labels := "/metadata/labels"
		if item.HolderReference.Kind == "Cluster" || item.HolderReference.Kind == "MachinePool" {
			labels = "/spec/template" + labels
		}
		add(v1.JSONPatchType, []object{{"op": "add", "path": labels + "/patched", "value": "yes"}, {"op": "add", "path": "/metadata/name", "value": "ignored"}})
	}
}

func validateTopology(request *v1.ValidateTopologyRequest, response *v1.ValidateTopologyResponse) {
	if slices.ContainsFunc(request.Items, func(item *v1.ValidateTopologyRequestItem) bool {
		return bytes.Contains(item.Object.Raw, []byte("rude"))
	}) {
		response.Status, response.Message = v1.ResponseStatusFailure, "be polite"
	}
}

// generateUpgradePlan takes the workers through every minor version, which the rules of skew would not.
func generateUpgradePlan(request *v1.GenerateUpgradePlanRequest, response *v1.GenerateUpgradePlanResponse) {
	steps := func(from string) (all []v1.UpgradeStep) {
		if from == "" || from == request.ToKubernetesVersion {
			return nil
		}
		for minor := version.MustParse(from).Minor() + 1; minor < version.MustParse(request.ToKubernetesVersion).Minor(); minor++ {
			all = append(all, v1.UpgradeStep{Version: fmt.Sprintf("v1.%d.1", minor)})
		}
		return append(all, v1.UpgradeStep{Version: request.ToKubernetesVersion})
	}
	response.ControlPlaneUpgrades, response.WorkersUpgrades = steps(request.FromControlPlaneKubernetesVersion), steps(request.FromWorkersKubernetesVersion)
}
