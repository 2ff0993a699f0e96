// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// The Cluster of settings.yaml, and its machines.
const configured, configuredTotal = "configured", 2

// configuredSettings are the values of settings.yaml by the kinds of their objects, as settingsMeaning names them.
var configuredSettings = map[string]meaning{
	clusterv1.ClusterKind: {
		"slipway.dev/addons": "none", "slipway.dev/run-pods-without-workers": "true", "moveWithRollouts": "true", "allowOutage": "true",
	},
	controlplanev1.KubeadmControlPlaneKind: {"slipway.dev/update-strategy": "InPlaceIfPossible", "slipway.dev/create-one-by-one": "true"},
	clusterv1.MachineDeploymentKind:        {"slipway.dev/update-strategy": "InPlaceIfPossible"},
}

// settingsMeaning reads the settings of an object with the functions that the controllers use.
func settingsMeaning(object *unstructured.Unstructured) meaning {
	values, all, read := map[string]any{}, effective.Of(object), map[string]effective.Setting[string]{}
	for _, key := range keys.Annotations {
		read[key.Name] = all.Texts()[key.Field]
	}
	for name, on := range map[string]effective.Setting[bool]{"slipway.dev/own-network": all.OwnNetwork, "slipway.dev/create-one-by-one": all.CreateOneByOne} {
		if read[name] = (effective.Setting[string]{Err: on.Err}); on.IsSet() {
			read[name] = effective.Setting[string]{Value: strconv.FormatBool(on.Value), Err: on.Err}
		}
	}
	for _, key := range keys.Annotations {
		if key.Field != "" && key.IsOn(object.GetKind()) {
			setting := read[key.Name]
			values[key.Name], values[key.Name+".error"] = setting.Value, setting.Err
		}
	}
	if object.GetKind() == clusterv1.ClusterKind {
		values["closeInternalPorts"] = hosts.ClosesPorts(typed[clusterv1.Cluster](object))
		if policy := settings.VolumePolicy(nil, object); policy != nil {
			values["moveWithRollouts"], values["allowOutage"] = policy.Spec.MoveWithRollouts, policy.Spec.AllowOutage
		}
	}
	return meaning{}.add("", values)
}

func settingsNamed(namespace, name string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(configv1.GroupVersion.WithKind(configv1.ClusterSettingsKind))
	object.SetNamespace(namespace)
	object.SetName(name)
	return object
}

// addSettings applies settings.yaml, and deletes one of its ClusterSettings when the Cluster has the values.
func (m *management) addSettings(namespace string) {
	m.Helper()
	m.apply("settings.yaml", team, namespace)
	m.awaitCluster(namespace, configured, configuredTotal)
	m.await(func() error {
		return m.client.Get(m.Context(), client.ObjectKey{Namespace: namespace, Name: volumetasks.KeyName(configured)}, &corev1.Secret{})
	})
	m.remove(settingsNamed(namespace, "dropped"))
}

// keepsSettings checks that the values of settings.yaml are in effect after the controllers have handled them.
func (m *management) keepsSettings(recorded []unstructured.Unstructured) {
	m.Helper()
	at := slices.IndexFunc(recorded, func(object unstructured.Unstructured) bool { return object.GetKind() == configv1.ClusterSettingsKind })
	if at < 0 {
		return
	}
	namespace := recorded[at].GetNamespace()
	m.awaitSettings(settingsNamed(namespace, recorded[at].GetName()))
	for kind, want := range configuredSettings {
		at := slices.IndexFunc(recorded, func(object unstructured.Unstructured) bool {
			return object.GetKind() == kind && object.GetNamespace() == namespace && strings.HasPrefix(object.GetName(), configured)
		})
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(recorded[at].GroupVersionKind())
		m.must(m.client.Get(m.Context(), client.ObjectKeyFromObject(&recorded[at]), object))
		for _, message := range lost(want, settingsMeaning(object)) {
			m.Errorf("the settings of %s %s: %s", kind, object.GetName(), message)
		}
	}
	// Without the behavior ClusterAPI, this edit gets only a warning. An API server needs a moment to load its policies.
	edit := client.RawPatch(types.JSONPatchType, []byte(`[{"op": "replace", "path": "/spec/topology/workers/machineDeployments/0/class", "value": "unknown"}]`))
	m.await(func() error {
		err := m.client.Patch(m.Context(), m.get(clusterv1.ClusterKind, namespace, configured), edit, client.DryRunAll)
		if err == nil || !strings.Contains(err.Error(), "unknown") {
			return errors.Join(errors.New("the behavior ClusterAPI has no effect: an edit that does not fit the class is not refused"), err)
		}
		return nil
	})
}

// awaitSettings adds a value that changes no machine, because a stored status proves nothing. Its wave writes the Cluster's record again.
func (m *management) awaitSettings(object *unstructured.Unstructured) {
	m.Helper()
	m.must(m.client.Patch(m.Context(), object, client.RawPatch(types.MergePatchType, []byte(`{"spec": {"network": {"closeInternalPorts": true}}}`))))
	m.await(func() error {
		m.must(m.client.Get(m.Context(), client.ObjectKeyFromObject(object), object))
		if typed[configv1.ClusterSettings](object).Status.ObservedGeneration != object.GetGeneration() ||
			settingsMeaning(m.get(clusterv1.ClusterKind, object.GetNamespace(), configured))["closeInternalPorts"] == "" {
			return fmt.Errorf("a change of ClusterSettings %s does not reach its Cluster: %v", object.GetName(), object.Object["status"])
		}
		return isTrue(*object, configv1.SettingsAppliedCondition)
	})
}
