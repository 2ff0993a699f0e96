// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"testing"
)

func TestRefusalNamesItsPolicy(t *testing.T) {
	for policy, want := range map[string]bool{balancerName: true, balancerName + "-proxy": false} {
		err := fmt.Errorf("services is forbidden: ValidatingAdmissionPolicy '%s' with binding '%s' denied request: any words", policy, balancerName)
		if refusedByPolicy(err, balancerName) != want {
			t.Errorf("%v: want %t", err, want)
		}
	}
}
