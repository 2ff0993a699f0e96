// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestParseLabels(t *testing.T) {
	for given, want := range map[string]string{
		"a=1,example.com/b=010 c= a=1": "map[a:1 c: example.com/b:010]", "a": "not KEY=VALUE", "a=1,": "not KEY=VALUE", "=1": "not a valid label",
		"a=b=c": "not a valid label", "a=1 a=2": "two values", clusterv1.ClusterNameLabel + "=x": "controllers",
	} {
		if got := fmt.Sprint(parseLabels(strings.Fields(given))); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
}

func TestLabelOfAnotherNetwork(t *testing.T) {
	for network, value := range map[string]string{NetworkDefault: "calico", "none": NetworkDefault} {
		request := Request{Namespace: "a", Name: "b", Labels: []string{NetworkLabel + "=" + value}, Pods: Pods{Network: network}}
		if _, err := request.Validate(); !strings.Contains(fmt.Sprint(err), "--network none") {
			t.Errorf("--network %s with %s: %v", network, value, err)
		}
	}
}

func FuzzParseLabels(f *testing.F) {
	f.Add("env=prod,example.com/team=")
	f.Fuzz(func(t *testing.T, text string) {
		labels, err := parseLabels([]string{text})
		if _, invalid := metav1.LabelSelectorAsSelector(&metav1.LabelSelector{MatchLabels: labels}); err == nil && (invalid != nil || len(labels) == 0) {
			t.Errorf("%q gives %q: %v", text, labels, invalid)
		}
	})
}
