// SPDX-License-Identifier: Apache-2.0

package disclosure

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

func TestTexts(t *testing.T) {
	var spec any
	if err := yaml.Unmarshal([]byte(`{topology: {
  variables: [{name: region, value: {zones: [a]}}, {name: regions, value: secret}, {name: login, value: {variables: [{name: region, value: secret}]}}],
  workers: {machinePools: [{name: region, class: c, variables: {overrides: [{name: size, value: b}, {name: login, value: secret}]}}]}}}`), &spec); err != nil {
		t.Fatal(err)
	}
	for mark, want := range map[string]string{"": "[]", "region, size,": "[a b]"} {
		if got := Texts(&metav1.ObjectMeta{Annotations: map[string]string{Annotation: mark}}, spec); fmt.Sprint(got) != want {
			t.Errorf("%q: got %v, want %s", mark, got, want)
		}
	}
}
