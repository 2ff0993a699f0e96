// SPDX-License-Identifier: Apache-2.0

package facts

import (
	"regexp"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// conditionType is the pattern of the API.
var conditionType = regexp.MustCompile(`^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$`)

// A subject is read back as it was, or left out. It never makes a status invalid.
func FuzzSubject(f *testing.F) {
	for _, seed := range []Subject{
		{}, {"Secret", "", "demo-ca"}, {"Pod", "kube-system", "etcd-a.example.com"}, {"Role", "", "system:node"}, {"Pod", "", "a_b"}, {"A.B", "", "c"},
		{"Pod", "a", ""},
	} {
		f.Add(seed.Kind, seed.Namespace, seed.Name)
	}
	f.Fuzz(func(t *testing.T, kind, namespace, name string) {
		subject := Subject{kind, namespace, name}
		c := Name("Lost").Condition(subject, "")
		got, found := Name("Lost").First([]metav1.Condition{{Type: "Lost"}, c})
		if !found || !Is(c) || len(c.Type) > maxType || !conditionType.MatchString(c.Type) || got.Subject != subject && got.Subject != (Subject{}) {
			t.Errorf("%+v has the type %q, which is read as %+v", subject, c.Type, got)
		}
		if name == "etcd-a.example.com" && kind == "Pod" && namespace == "kube-system" && got.Subject != subject {
			t.Errorf("%+v is left out", subject)
		}
	})
}
