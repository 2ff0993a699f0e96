// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// tryCreate asks the target whether it accepts an object.
func (m *mover) tryCreate(ctx context.Context, o *object) error {
	trial := m.newCopy(o, nil)
	if o.GetNamespace() != "" && !m.namespaces[o.GetNamespace()] {
		trial.SetNamespace(metav1.NamespaceDefault)
	}
	// The server looks for the name last, after validation and admission.
	if err := m.Target.Create(ctx, trial, asMover, strict, client.DryRunAll); !apierrors.IsAlreadyExists(err) {
		return refusedBy(err, o)
	}
	return nil
}

// trials has a function for each form of objects, which tries the first of them once.
type trials struct{ byForm sync.Map }

// tryMember skips an object if the target has accepted one of the same form. If it refuses the copy after all, the unit is rolled back.
// A dry run has no such second answer, and a single cluster little to save.
func (m *mover) tryMember(ctx context.Context, tried *trials, u *unit, o *object) error {
	if !m.DryRun && len(m.jobs) > 1 && is(u.root, clusterKind) {
		first, other := tried.byForm.LoadOrStore(formOf(u, o), sync.OnceValue(func() error { return m.tryCreate(ctx, o) }))
		if err := first.(func() error)(); err == nil || !other {
			return err
		}
	}
	return m.tryCreate(ctx, o)
}

// formOf is equal for objects that differ only in what identifies them and their cluster.
func formOf(u *unit, o *object) [sha256.Size]byte {
	var mask func(field string, value any, hidden bool) any
	mask = func(field string, value any, hidden bool) any {
		switch field {
		case "providerID", "controlPlaneEndpoint", clusterv1.MachineDeploymentUniqueLabel:
			hidden = true
		case "data":
			hidden = hidden || is(o, secretKind)
		}
		switch value := value.(type) {
		case map[string]any:
			fields := make(map[string]any, len(value))
			for name, inner := range value {
				fields[name] = mask(name, inner, hidden)
			}
			return fields
		case []any:
			items := make([]any, len(value))
			for i, item := range value {
				items[i] = mask("", item, hidden)
			}
			return items
		case string:
			if hidden || value == u.root.GetName() || strings.HasPrefix(value, u.root.GetName()+"-") {
				return ""
			}
		}
		return value
	}
	// Annotations have the times and hashes of controllers, so only their keys count.
	return sha256.Sum256(fmt.Appendf(nil, "%#v", []any{
		o.GetNamespace(), o.GetFinalizers(), mask("", content(o), false),
		mask("", field(o.Object, "metadata", "labels"), false), mask("", field(o.Object, "metadata", "annotations"), true),
	}))
}
