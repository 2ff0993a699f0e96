// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/slipway-project/slipway/internal/cli"
)

// With --disable=core, the kinds of Cluster API's managers get neither a controller nor a CRD.
func TestWithoutCoreLeavesClusterAPIAlone(t *testing.T) {
	options := cli.ControllerOptions{Disabled: cli.Disabled{cli.PartCore}, InMemory: true, DefaultNetwork: true}
	all := len(declarations()) - len(snapshotControllers(nil, cli.ControllerOptions{})) - len(restoreControllers(nil, cli.ControllerOptions{}))
	all -= len(chartControllers(nil, nil, cli.ControllerOptions{})) + len(patchControllers(nil, nil, cli.ControllerOptions{}))
	all -= len(updateControllers(nil, nil, nil, cli.ControllerOptions{})) + len(volumeControllers(nil, cli.ControllerOptions{}))
	all -= len(extensionControllers(cli.ControllerOptions{})) - len(extensionControllers(options))
	all -= len(settingsControllers(false)) + 1 // and clusterprograms
	if got, want := len(enabledControllers(nil, nil, nil, options)), all-len(coreControllers())-5; got != want {
		t.Errorf("%d of %d controllers, want %d: all except those of the core, the default network, add-ons, DNS, Secrets and kubelet certificates", got, all, want)
	}
	if leaseName(options) == leaseName(cli.ControllerOptions{}) {
		t.Error("the providers would wait for the lease of the core controllers")
	}
	objects, err := objectsFor(cli.Installation{Disabled: options.Disabled})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, object := range objects {
		names = append(names, object.GetName())
		if crd, ok := object.(*apiextensionsv1.CustomResourceDefinition); ok && !strings.HasPrefix(crd.Spec.Group, "infrastructure.") {
			t.Errorf("CRD %s is installed", crd.Name)
		}
	}
	if !slices.Contains(names, "devmachines.infrastructure.cluster.x-k8s.io") || slices.Contains(names, roleName+"-built-in") {
		t.Errorf("got %v, want the providers' kinds, without the policy that refuses Cluster API's managers", names)
	}
}
