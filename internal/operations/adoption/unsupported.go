// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
)

// unsupported names the objects that use a part of Cluster API that Slipway lacks.
func unsupported(ctx context.Context, c client.Reader) (obstacles []string, err error) {
	const ignition = "has the format ignition, for which Slipway writes no user data: use cloud-config"
	hasIgnition := func(path ...string) func(*unstructured.Unstructured) bool {
		return func(object *unstructured.Unstructured) bool {
			return text(object, append(path, "format")...) == string(bootstrapv1.Ignition)
		}
	}
	for _, check := range []struct {
		kind    schema.GroupVersionKind
		applies func(*unstructured.Unstructured) bool
		problem string
	}{
		{configKind, hasIgnition("spec"), ignition},
		{bootstrapv1.GroupVersion.WithKind("KubeadmConfigTemplate"), hasIgnition("spec", "template", "spec"), ignition},
		{controlPlaneKind, hasIgnition("spec", "kubeadmConfigSpec"), ignition},
		{controlplanev1.GroupVersion.WithKind("KubeadmControlPlaneTemplate"), hasIgnition("spec", "template", "spec", "kubeadmConfigSpec"), ignition},
	} {
		objects, err := list(ctx, c, check.kind)
		if err != nil {
			return nil, err
		}
		for _, object := range objects {
			if check.applies(object) {
				obstacles = append(obstacles, fmt.Sprintf("%s %s", referenceOf(object), check.problem))
			}
		}
	}
	return obstacles, nil
}
