// SPDX-License-Identifier: Apache-2.0

package keys

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func with(name, value string) metav1.Object {
	return &metav1.ObjectMeta{Annotations: map[string]string{name: value}}
}

func TestEachSlipInAKeyIsNamed(t *testing.T) {
	for _, key := range Annotations {
		name := key.Name
		for i := 1; i < len(name) && key.Role != Record; i++ {
			head, a, b, tail := name[:i-1], name[i-1:i], name[i:i+1], name[i+1:]
			for _, middle := range []string{a, b, b + a, a + "x", "x" + b, a + "x" + b, strings.ToUpper(a) + b} {
				written := head + middle + tail
				if byName[written].Name != "" {
					continue
				}
				object := with(written, "true")
				_, _, err := Read(object, name)
				if got := fmt.Sprint(Mistakes("", object)); !strings.Contains(got, " "+name) || err == nil || !MayHaveMistakes(object) {
					t.Errorf("%s: got %s", written, got)
				}
			}
		}
	}
}

func TestMistakes(t *testing.T) {
	for annotation, want := range map[string]string{
		"slipway.dev/delete-protection=true":      "did you mean slipway.dev/deletion-protection?",
		"slipway.dev/snapshot-request=1":          "did you mean etcd.slipway.dev/snapshot-request?",
		"slipway.dev/addons=storage,loadbalancer": "some of storage,load-balancer,metrics",
		"slipway.dev/safe-defaults=true":          "it is for: KubeadmControlPlane",
		"slipway.dev/nothing-like-it=1":           "is unknown; see",
		"slipway.dev/addons=storage, metrics":     "",
		"slipway.dev/network-policies=True":       "",
		"example.com/addons=x":                    "",
		"gateway.example.com/strict=x":            "",
		"v1beta2.slipway.dev/spec.taints=x":       "",
	} {
		name, value, _ := strings.Cut(annotation, "=")
		if got := strings.Join(Mistakes("Cluster", with(name, value)), ""); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", annotation, got, want)
		}
	}
}

func TestSwitch(t *testing.T) {
	const name = "slipway.dev/keep-release"
	for value, want := range map[string][2]bool{"True": {true, true}, "yes": {true, true}, "OFF": {}, "ture": {false, true}, "": {false, true}} {
		if got := [2]bool{Switch(with(name, value), name, false), Switch(with(name, value), name, true)}; got != want {
			t.Errorf("%q: got %v, want %v", value, got, want)
		}
	}
}
