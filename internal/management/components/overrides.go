// SPDX-License-Identifier: Apache-2.0

package components

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
)

// overridesAnnotation on the Deployment of a provider records the user's overrides, so that upgrades keep them.
const overridesAnnotation = "slipway.dev/overrides"

// Overrides are a user's additions to the container of a provider.
type Overrides struct {
	// Environment has entries NAME=VALUE.
	Environment []string `json:"environment,omitempty"`
	Arguments   []string `json:"arguments,omitempty"`
}

// Check validates the entries of Environment.
func (o Overrides) Check() error {
	for _, entry := range o.Environment {
		if name, _, found := strings.Cut(entry, "="); !found || len(validation.IsEnvVarName(name)) > 0 {
			return fmt.Errorf("%q does not have the form NAME=VALUE", name)
		}
	}
	return nil
}

// orRecorded fills nil lists from the installed Deployments, so that an upgrade keeps them.
func (o Overrides) orRecorded(installed []appsv1.Deployment) Overrides {
	var recorded Overrides
	for _, deployment := range installed {
		_ = json.Unmarshal([]byte(deployment.Annotations[overridesAnnotation]), &recorded) // most have none
	}
	if o.Environment == nil {
		o.Environment = recorded.Environment
	}
	if o.Arguments == nil {
		o.Arguments = recorded.Arguments
	}
	return o
}

func (o Overrides) applyTo(deployment *appsv1.Deployment, container *corev1.Container) error {
	if len(o.Environment)+len(o.Arguments) == 0 {
		return nil
	}
	for _, entry := range o.Environment {
		name, value, _ := strings.Cut(entry, "=")
		container.Env = append(slices.DeleteFunc(container.Env, func(v corev1.EnvVar) bool { return v.Name == name }), corev1.EnvVar{Name: name, Value: value})
	}
	container.Args = append(container.Args, o.Arguments...)
	text, err := json.Marshal(o)
	metav1.SetMetaDataAnnotation(&deployment.ObjectMeta, overridesAnnotation, string(text))
	return err
}
