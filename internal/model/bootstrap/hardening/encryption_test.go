// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"errors"
	"strings"
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// A configuration of the user is either refused or gets the key, and no error shows the key.
func FuzzOwnEncryption(f *testing.F) {
	const plain = "kind: EncryptionConfiguration\nresources:\n- resources: [secrets]\n  providers: [{identity: {}}]\n"
	for _, seed := range []string{plain, "\ufeff" + plain, strings.ReplaceAll(plain, "\n", "\r\n"), "---\n" + plain, plain[:50], ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		spec := bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{{Path: "/own", Content: text}}}
		addFlag(&spec.ClusterConfiguration.APIServer.ExtraArgs, encryptionFlag, "/own")
		got, err := Machine{Entry: Placeholder(WithKey), ControlPlane: true}.Apply(spec)
		if err == nil && !strings.Contains(got.Files[0].Content, "placeholder") || err != nil && strings.Contains(err.Error(), "placeholder") {
			t.Errorf("error %v, file:\n%s", err, got.Files[0].Content)
		}
		if spec.Files[0].Content != text {
			t.Error("the input has changed")
		}
	})
}

func TestUsersCanTakeOverTheKey(t *testing.T) {
	const uploaded = "value: /etc/kubernetes/pki/" + keyFile
	own := bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{{Path: "/p/kube-apiserver.yaml", Content: encryptionFlag}}}
	own.JoinConfiguration.Patches.Directory = "/p"
	if err := errors.Join(WithoutKey.Check("demo", own), WithoutKey.CheckUploaded("demo", own, uploaded)); err != nil {
		t.Error(err)
	}
	if Off.CheckUploaded("demo", own, uploaded) == nil || WithoutKey.CheckUploaded("demo", bootstrapv1.KubeadmConfigSpec{}, uploaded) == nil {
		t.Error("a lost key is accepted")
	}
}
