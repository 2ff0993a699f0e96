// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"runtime"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

func TestChecksOfHostsNameAMissingPackage(t *testing.T) {
	t.Setenv("PATH", "")
	t.Setenv("SLIPWAY_CACHE", t.TempDir())
	for _, architecture := range bundles.Architectures {
		tool, _, notes := newTool()
		host := hostsv1.Host{}
		host.Status.System.Architecture = architecture
		tool.noteMissingPackage(&managementCluster{config: &rest.Config{Host: "https://127.0.0.1:6443"}}, []hostsv1.Host{host})
		if strings.Contains(notes.String(), "slipway image add-package slipway_VERSION_"+architecture+".deb") != (architecture != runtime.GOARCH) {
			t.Errorf("a Host with %s causes the note %q", architecture, notes)
		}
	}
}
