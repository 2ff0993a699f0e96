// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"testing"

	"github.com/slipway-project/slipway/internal/model/inplace"
)

func TestEffects(t *testing.T) {
	for command, want := range map[string]Effect{
		"slipway get kubeconfig a --output-file a.kubeconfig":                      Looks,
		"kubectl --kubeconfig a -n kube-system logs delete":                        Looks,
		"slipway recover cluster a --dry-run":                                      Looks,
		"slipway volume list a":                                                    Looks,
		"kubectl get configmap a -o json | kubectl --kubeconfig a apply -f -":      Cures,
		"kubectl --kubeconfig a delete pod db-0 -n shop --wait=false":              Cures,
		"slipway host maintain a -n team --done":                                   Cures,
		"kubectl annotate machine a --overwrite " + inplace.RetryAnnotation + "=1": Cures,
		"slipway recover cluster a":                                                LosesData,
		"slipway volume discard list -n default":                                   LosesData,
		deleteMachine("team", "a").Text:                                            LosesData,
		"slipway host release NAME":                                                Manual,
		"kubectl edit cluster a":                                                   Manual,
		"kubectl --kubeconfig a delete pvc data":                                   Manual,
	} {
		if got := EffectOf(command); got != want {
			t.Errorf("%s: got %s, want %s", command, got, want)
		}
	}
}
