// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func getSecret(secret corev1.Secret) Getter {
	return func(key types.NamespacedName, into plan.Object) error {
		if key.Name != "s" {
			return apierrors.NewNotFound(corev1.Resource("secrets"), key.Name)
		}
		secret.Namespace, secret.Name = key.Namespace, key.Name
		*into.(*corev1.Secret) = secret
		return nil
	}
}

func TestReferences(t *testing.T) {
	const values, foreign = "valuesFrom: [{kind: Secret, name: s}]", "credentials: {secret: {name: s, namespace: b}}"
	for _, test := range []struct{ spec, entries, kind, shared, want string }{
		{spec: values, entries: "any"},
		{spec: values, entries: "one two", want: "name one with key"},
		{spec: values, entries: "value", kind: "cluster.x-k8s.io/secret", want: "may not read"},
		{spec: "archive: {kind: Secret, name: s, key: x}", entries: "y", want: `no entry "x"`},
		{spec: "credentials: {secret: {name: s}}", entries: ".dockerconfigjson"},
		{spec: "credentials: {secret: {name: s}}", entries: "username password"},
		{spec: "credentials: {secret: {name: absent, namespace: b}}", want: "missing or not shared"},
		{spec: foreign, entries: "config.json", want: "missing or not shared"},
		{spec: foreign, entries: "config.json", shared: "aa,c", want: "missing or not shared"},
		{spec: foreign, entries: "config.json", shared: "c, a"},
		{spec: foreign, entries: "username password", shared: "*", want: "no entry"},
		{spec: "tlsConfig: {caSecret: {name: s, namespace: b}}", entries: "ca.crt", want: "missing or not shared"},
		{spec: "tlsConfig: {caSecret: {name: s, namespace: b}}", entries: "ca.crt", shared: "*"},
	} {
		release, secret := &helmv1.HelmReleaseProxy{}, corev1.Secret{Type: corev1.SecretType(test.kind), Data: map[string][]byte{}}
		release.Namespace, secret.Annotations = "a", map[string]string{helmv1.ShareAnnotation: test.shared}
		for entry := range strings.FieldsSeq(test.entries) {
			secret.Data[entry] = []byte("hunter2")
		}
		if err := yaml.UnmarshalStrict([]byte(test.spec), &release.Spec); err != nil {
			t.Fatal(err)
		}
		request, _, err := NewRequest(release, getSecret(secret))
		source := request.Source
		delivered := strings.Contains(fmt.Sprintf("%s %s %s %s", request.SecretValues, source.DockerConfig, source.Password, source.CA), "hunter2")
		if delivered != (test.want == "") || !strings.Contains(fmt.Sprint(err), cmp.Or(test.want, "<nil>")) {
			t.Errorf("%+v: delivered %t, %v", test, delivered, err)
		}
	}
}

func TestDigestIsSaltedAndSurvivesAMove(t *testing.T) {
	digest := func(meta metav1.ObjectMeta) string {
		settings := helmv1.ReleaseSettings{ValuesFrom: []helmv1.ContentReference{{Kind: "Secret", Name: "s"}}}
		content, _ := ReadContent("a", settings, getSecret(corev1.Secret{ObjectMeta: meta, Data: map[string][]byte{"v": []byte("pin: 1")}}))
		return content.Digest
	}
	first := metav1.ObjectMeta{Namespace: "a", Name: "s", UID: "1"}
	moved := metav1.ObjectMeta{UID: "2", Annotations: map[string]string{clusterv1.OriginAnnotation: lifecycle.Origin(&first)}}
	if digest(first) != digest(moved) || digest(first) == digest(metav1.ObjectMeta{UID: "2"}) {
		t.Error("the digest must depend on the first UID only")
	}
}

func TestLongNamesFitHelm(t *testing.T) {
	prefix := strings.Repeat("a", 46) + ".bcdefghi"
	one, two := PlaceFor(helmv1.ReleaseSettings{}, prefix+"1"), PlaceFor(helmv1.ReleaseSettings{}, prefix+"2")
	if one == two || len(one.Name) > maxReleaseName || strings.Contains(one.Name, ".-") {
		t.Errorf("got %s and %s", one, two)
	}
}
