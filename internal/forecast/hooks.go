// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// releaseHooks removes the hooks that block the deletion of a Machine, in place of the components that
// set them. The notes mention hooks that are not Slipway's own.
func (s *Simulator) releaseHooks(machine *clusterv1.Machine) error {
	deleting := conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition)
	if machine.DeletionTimestamp == nil || deleting == nil {
		return nil
	}
	var prefix string
	switch deleting.Reason {
	case clusterv1.WaitingForPreDrainHookReason:
		prefix = clusterv1.PreDrainDeleteHookAnnotationPrefix
	case clusterv1.WaitingForPreTerminateHookReason:
		prefix = clusterv1.PreTerminateDeleteHookAnnotationPrefix
	default:
		return nil
	}
	own, others := machines.DeletionHooks(machine, prefix)
	// The control plane controller runs in the simulation and removes its own hook.
	hooks := slices.DeleteFunc(slices.Concat(own, others), func(hook string) bool { return hook == controlplanev1.PreTerminateHookCleanupAnnotation })
	object := s.Store.Find(clusterv1.GroupVersion.WithKind(clusterv1.MachineKind).GroupKind(), types.NamespacedName{Namespace: machine.Namespace, Name: machine.Name})
	if len(hooks) == 0 || object == nil {
		return nil
	}
	for _, hook := range others {
		note := fmt.Sprintf("hook %s is assumed to be released by the component that set it", hook)
		if !slices.Contains(s.Notes, note) {
			s.Notes = append(s.Notes, note)
		}
	}
	slices.Sort(s.Notes)
	_, err := s.Store.Modify(object, infrastructureManager, "", func(content map[string]any) {
		metadata, _ := content["metadata"].(map[string]any)
		annotations, _ := metadata["annotations"].(map[string]any)
		for _, hook := range hooks {
			delete(annotations, hook)
		}
	})
	return err
}
