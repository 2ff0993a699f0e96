// SPDX-License-Identifier: Apache-2.0

package replay

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

func objectOf(t *testing.T, kind, fields string) *unstructured.Unstructured {
	t.Helper()
	object, at := &unstructured.Unstructured{}, slices.IndexFunc(Kinds(), func(known schema.GroupVersionKind) bool { return known.Kind == kind })
	if err := yaml.Unmarshal([]byte("{"+fields+"}"), &object.Object); err != nil || at < 0 {
		t.Fatalf("Kinds lacks %s, or: %v", kind, err)
	}
	object.SetGroupVersionKind(Kinds()[at])
	return object
}

func TestEachRequestThatDestroysIsWithdrawn(t *testing.T) {
	// A new request must be listed here, or get Destroys. A reboot and a maintenance pause their Cluster instead.
	const harmless = "retry snapshot-request open-until reboot registries-changed continue-without check maintenance retry-update accept-new-volume " +
		"allow-outage"
	for _, key := range keys.Annotations {
		_, name, _ := strings.Cut(key.Name, "/")
		if key.Role == keys.Request && key.Destroys == slices.Contains(strings.Fields(harmless), name) {
			t.Errorf("decide whether %s may be repeated from a backup", key.Name)
		}
		if key.Destroys {
			object := objectOf(t, key.On, fmt.Sprintf("metadata: {annotations: {%s: x, other: stays}}", key.Name))
			if got := Withdraw(object); len(got) != 1 || fmt.Sprint(object.GetAnnotations()) != "map[other:stays]" {
				t.Errorf("%s: got %q, and %v", key.Name, got, object.GetAnnotations())
			}
		}
	}
}

func TestOnlyOpenRequestsAreWithdrawn(t *testing.T) {
	const rotation = `metadata: {annotations: {slipway.dev/rotate-authorities: b, slipway.dev/authority-rotation: '%s'}}`
	for _, test := range []struct {
		kind, fields string
		want         int
	}{
		{"Cluster", fmt.Sprintf(rotation, `{"request":"a"}`), 1},
		{"Cluster", fmt.Sprintf(rotation, `{"request":"b"}`), 0},
		{"Cluster", fmt.Sprintf(rotation, `{"request":"b","step":2}`), 0},
		{"Machine", "metadata: {annotations: {slipway.dev/discard-volumes: whole-disk}}", 0},
		{"Machine", "metadata: {annotations: {cluster.x-k8s.io/remediate-machine: ''}}", 1},
		{"VolumeTask", "spec: {action: Restore, restore: {overwrite: true}}", 1},
		{"VolumeTask", "spec: {action: Restore, restore: {ifMissing: true}}", 0},
		{"VolumeTask", "spec: {action: Move}", 0},
		{"VolumeTask", "spec: {action: Move, revert: true}", 1},
		{"VolumeTask", "spec: {action: Prune}", 1},
		{"VolumeTask", "spec: {action: Backup}", 0},
		{"VolumeTask", "spec: {action: Backup}, metadata: {annotations: {storage.slipway.dev/accept-new-volume: 'true'}}", 1},
	} {
		if got := Withdraw(objectOf(t, test.kind, test.fields)); len(got) != test.want {
			t.Errorf("%s: got %q", test.fields, got)
		}
	}
}
