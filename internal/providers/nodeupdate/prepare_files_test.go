// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/providers/access"
)

type refusingUpdater struct{ access.Updater }

var errRefused = errors.New("files are not allowed")

func (refusingUpdater) CheckFiles(context.Context) error { return errRefused }

// The operator has no clients, so the refusal has to come before any other work.
func TestPreparationAsksForThePermissionFirst(t *testing.T) {
	on := target{machine: &clusterv1.Machine{}, node: access.Node{Updater: refusingUpdater{}}}
	prepare := inplace.Prepare{New: bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{{Path: "/a"}, {Path: nodefiles.Marker}}}}
	if err := (Operator{}).prepare(t.Context(), on, prepare); !errors.Is(err, errRefused) {
		t.Errorf("got %v", err)
	}
}

type restoredStore struct{ client.Client }

func (restoredStore) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	*into.(*corev1.Secret) = corev1.Secret{Type: "slipway.dev/file-store", Data: map[string][]byte{"salt": []byte("new"), "lost": []byte("text")}}
	return nil
}

func TestARestoredCopyNeedsThePermission(t *testing.T) {
	on := target{machine: &clusterv1.Machine{Spec: clusterv1.MachineSpec{ClusterName: "a"}}, node: access.Node{Updater: refusingUpdater{}}}
	spec := bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{{Path: "/a"}, {Path: nodefiles.Marker}}}
	from := &spec.Files[0].ContentFrom.Secret
	from.Name, from.Key = "a-file-copies", "lost"
	if err := (Operator{Objects: restoredStore{}}).checkFiles(t.Context(), on, inplace.Prepare{Old: spec, New: spec}); !errors.Is(err, errRefused) {
		t.Errorf("got %v", err)
	}
	from.Key = "absent"
	if err := (Operator{Objects: restoredStore{}}).checkFiles(t.Context(), on, inplace.Prepare{Old: spec, New: spec}); err != nil {
		t.Errorf("without a restored copy: got %v", err)
	}
}
