// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

func TestSecretsOfVariablesStayText(t *testing.T) {
	for neighbor, want := range map[string]bootstrapv1.Encoding{nodefiles.Marker: bootstrapv1.Base64, "/etc/other": ""} {
		in := Input{Secrets: map[SecretKey][]byte{{"copies", "a"}: []byte("name: {{ ds.meta_data.hostname }}\n")}}
		in.Spec.Files = []bootstrapv1.File{{Path: "/etc/a"}, {Path: neighbor}}
		in.Spec.Files[0].ContentFrom.Secret = bootstrapv1.SecretFileSource{Name: "copies", Key: "a"}
		if files, err := userFiles(in); err != nil || files[0].encoding != want {
			t.Errorf("beside %s: got %+v, %v", neighbor, files, err)
		}
	}
}
