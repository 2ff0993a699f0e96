// SPDX-License-Identifier: Apache-2.0

package redaction

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestQuotedValuesAreRemoved(t *testing.T) {
	var packed bytes.Buffer
	compressor := gzip.NewWriter(&packed)
	fmt.Fprint(compressor, "a: b\nlicense: hunter22\n")
	compressor.Close()
	for _, test := range []struct{ value, text, want string }{
		{"swordfish", "got swordfish.", "got *."},
		{"swordfish", "got c3dvcmRmaXNo", "got *"},
		{"enroll kubelet hunter22", "kubelet: hunter22 is wrong", "kubelet: * is wrong"},
		{"enroll 'a1:b@c/d'", "got a1:b@c/d", "got *"},
		{`enroll "open sesame"`, `msg="enroll \"open sesame\""`, `msg="*"`},
		{"enroll --token abc open sesame", "step: enroll --token abc open sesame", "step: *"},
		{"enroll open sesame", "step: enroll open sesa ...", "step: * ..."},
		{"server: https://10.0.0.1:6443\nname: 2026-12-31 sha256:1", "2026-12-31 server ... https://10.0.0.1:6443 sha256", ""},
		{base64.StdEncoding.EncodeToString(packed.Bytes()), "bad hunter22", "bad *"},
		{strings.Repeat("ab1", 100), "(" + strings.Repeat("ab1", 100) + ")", "(*)"},
		{"ping worker-1 10.0.0.1", "worker-1 at 10.0.0.1", ""},
	} {
		learner := NewLearner()
		learner.Learn(test.value)
		learner.keep("worker-1")
		if got := strings.ReplaceAll(learner.Redactor().Text(test.text), plan.Redacted, "*"); got != cmp.Or(test.want, test.text) {
			t.Errorf("with %q: got %q, want %q", test.value, got, test.want)
		}
	}
}

// A hidden record would also remove its words from all conditions and logs.
func TestRecordsAreShownWithoutSecrets(t *testing.T) {
	for _, key := range []string{hostcare.RecordAnnotation, hostcare.RequestAnnotation, helmv1.ResolvedAnnotation} {
		object, learner := &unstructured.Unstructured{}, NewLearner()
		object.SetAnnotations(map[string]string{key: `{"detail":"web-1 refuses hunter22"}`, "note": "hunter22"})
		learner.LearnObject(object)
		if got := fmt.Sprint(learner.Redactor().Object(object)); !strings.Contains(got, "web-1 refuses "+plan.Redacted) {
			t.Errorf("got %s", got)
		}
	}
}

func FuzzLearnedWordIsRemoved(f *testing.F) {
	f.Add("echo \"a\"\n", "b: hunte")
	f.Add("f\xfcr", "0")
	f.Fuzz(func(t *testing.T, value, text string) {
		learner := NewLearner()
		learner.Learn(value + " hunter22 " + value)
		if got := learner.Redactor().Text(text + "hunter22" + value); strings.Contains(got, "hunter22") {
			t.Errorf("got %q", got)
		}
	})
}
