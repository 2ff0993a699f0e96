// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

func TestOnlyAUsersCAMayLackItsPrivateKey(t *testing.T) {
	missing := missingPairs("demo", &controlplanev1.KubeadmControlPlane{}, func(name string) *corev1.Secret {
		secret := &corev1.Secret{Data: map[string][]byte{credentials.CertKey: {1}}}
		if name != "demo-proxy" {
			secret.OwnerReferences = []metav1.OwnerReference{{Kind: controlplanev1.KubeadmControlPlaneKind, Controller: new(true)}}
		}
		if name != "demo-proxy" && name != "demo-ca" {
			secret.Data[credentials.KeyKey] = []byte{1}
		}
		return secret
	})
	if !slices.Equal(missing, []string{"demo-ca"}) {
		t.Errorf("the backup lacks %v", missing)
	}
}

func TestBackupLacksAKeyThatAnObjectNames(t *testing.T) {
	var objects []*unstructured.Unstructured
	for _, text := range []string{
		`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: a, name: demo},
		  spec: {controlPlaneRef: {kind: Other, name: demo}}, status: {initialization: {controlPlaneInitialized: true}}}`,
		`{apiVersion: infrastructure.slipway.dev/v1alpha1, kind: Host, metadata: {namespace: a, name: used}, spec: {keySecret: ssh, claim: {cluster: demo}}}`,
		`{apiVersion: infrastructure.slipway.dev/v1alpha1, kind: Host, metadata: {namespace: a, name: free}, spec: {keySecret: spare}}`,
		`{apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {namespace: a, name: all}, spec: {keySecret: {name: age}}}`,
	} {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(strings.ReplaceAll(text, "\t", "")), object); err != nil {
			t.Fatal(err)
		}
		objects = append(objects, object)
	}
	var selection keySelection
	for _, step := range [][2]string{{"b/ssh", "age ssh"}, {"a/ssh", "age"}, {"a/age", ""}} {
		if selection.wants("/registry/secrets/" + step[0]) {
			t.Errorf("the data of %s is read", step[0])
		}
		var got []string
		for _, missing := range FindMissingKeys(slices.Concat(objects, selection.otherSecrets)) {
			got = append(got, missing.Secrets...)
		}
		if strings.Join(got, " ") != step[1] {
			t.Errorf("with %s, it lacks %v", step[0], got)
		}
	}
}
