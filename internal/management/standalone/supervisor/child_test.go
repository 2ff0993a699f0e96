// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestChildEnvironment(t *testing.T) {
	got := childEnvironment([]string{"PATH=/bin", "ETCD_NAME=x", "HTTPS_PROXY=p", "KUBECONFIG=k", "HOME=/h"})
	if diff := cmp.Diff([]string{"PATH=/bin", "HOME=/h"}, got); diff != "" {
		t.Error(diff)
	}
}
