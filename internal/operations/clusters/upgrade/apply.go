// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
)

// DryRun validates all edits on the server before the first is written.
func (u Upgrader) DryRun(ctx context.Context, edits Plan) error {
	for _, edit := range edits.AllEdits() {
		if err := u.applyEdit(ctx, edit, true); err != nil {
			return err
		}
	}
	return nil
}

// applyEdit creates the template of an edit and then patches the object. After a crash between the two, the next run
// uses the existing template.
func (u Upgrader) applyEdit(ctx context.Context, edit Edit, rehearse bool) error {
	if !edit.Needed() {
		return nil
	}
	verb := "write"
	var applying []client.ApplyOption
	var patching []client.PatchOption
	if rehearse {
		verb, applying, patching = "check", append(applying, client.DryRunAll), append(patching, client.DryRunAll)
	}
	if edit.Template != nil {
		err := u.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(edit.Template.DeepCopy()), append(applying, operations.FieldOwner)...)
		if err != nil {
			return fmt.Errorf("%s %s %s: %w", verb, edit.Template.GetKind(), edit.Template.GetName(), err)
		}
	}
	if image := edit.PoolImage; image != nil {
		if err := u.Client.Patch(ctx, image.DeepCopy(), client.Merge, append(patching, operations.FieldOwner)...); err != nil {
			return fmt.Errorf("%s %s %s: %w", verb, image.GetKind(), image.GetName(), err)
		}
	}
	for attempt := 1; ; attempt++ {
		live := &unstructured.Unstructured{}
		live.SetGroupVersionKind(edit.Kind)
		if err := u.Client.Get(ctx, client.ObjectKey{Namespace: edit.Namespace, Name: edit.Name}, live); err != nil {
			return fmt.Errorf("read %s: %w", edit.ObjectName(), err)
		}
		if edit.changedSince(live) {
			return fmt.Errorf("%s was changed by another client; nothing was written to it. Run the command again", edit.ObjectName())
		}
		err := operations.PatchUnchanged(ctx, u.Client, live, edit.Patch(), patching...)
		if apierrors.IsConflict(err) && attempt < operations.MaxWriteAttempts {
			continue // usually a controller wrote the status
		}
		if err != nil {
			return fmt.Errorf("%s %s: %w", verb, edit.ObjectName(), err)
		}
		return nil
	}
}
