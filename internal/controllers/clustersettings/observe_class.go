// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// templateInputs wake the Clusters of a built-in class when one of its templates, which all have the name of the class, comes or goes.
func templateInputs() (inputs []engine.Input) {
	for _, role := range []string{"InfraClusterTemplate", "ControlPlaneTemplate", "InfraMachineTemplate", "BootstrapConfigTemplate"} {
		inputs = append(inputs, engine.WatchesContract(role, func(ctx context.Context, reader engine.Reader, template client.Object) []engine.Key {
			if !slices.Contains(builtin.Names, template.GetName()) {
				return nil
			}
			return usersOf(ctx, reader, template)
		}).WhenChanged(uidOf))
	}
	return inputs
}

// lostTemplates returns the deleted templates of a built-in class. They get the spec of its stored revision: a user may have changed a
// template, and the original would then replace the machines of all its Clusters.
func lostTemplates(ctx context.Context, reader engine.Reader, class *clusterv1.ClusterClass) (lost []*unstructured.Unstructured, _ error) {
	var missing []string
	for _, used := range topology.TemplatesOf(class) {
		if used.Ref.Name != class.Name {
			continue
		}
		// The controllers of the class and of the topology report all other errors.
		if _, err := reader.Contract(ctx, used.Role, topology.ContractRef(used.Ref), class.Namespace); apierrors.IsNotFound(err) {
			missing = append(missing, used.Ref.Kind)
		}
	}
	if len(missing) == 0 {
		return nil, nil
	}
	var stored topology.Revision
	if revisions := topology.RecordedRevisions(class); len(revisions) > 0 {
		secret := &corev1.Secret{}
		if err := reader.APIReader().Get(ctx, engine.Key{Namespace: class.Namespace, Name: revisions[len(revisions)-1]}, secret); client.IgnoreNotFound(err) != nil {
			return nil, err
		}
		stored, _ = topology.DecodeRevision(secret.Data[topology.RevisionKey]) // without it, the original is all that is left
	}
	for _, object := range builtin.Objects(class.Namespace, class.Name) {
		if !slices.Contains(missing, object.GetKind()) {
			continue
		}
		for _, template := range stored.Templates {
			if template.GroupVersionKind() == object.GroupVersionKind() && template.GetName() == object.GetName() {
				object.Object["spec"] = template.Object["spec"]
			}
		}
		lost = append(lost, object)
	}
	return lost, nil
}
