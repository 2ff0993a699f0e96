// SPDX-License-Identifier: Apache-2.0

package move

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/slipway-project/slipway/internal/model/objects/records"
)

func TestWhereabouts(t *testing.T) {
	key := client.ObjectKey{Namespace: "team", Name: "demo"}
	left := func(to, place string) string { return records.Encode(departure{FirstUID: "1", To: to, Place: place}) }
	for fenced, want := range map[string]string{
		left("2", ServerName("https://me:secret@b.example.com")): "team/demo has moved to the management cluster at https://b.example.com; choose",
		left(fileID, "/my files/demo.age"):                       "--from-file '/my files/demo.age'",
		left("2", ""):                                            "has the UID 2",
		left(fileID, ""):                                         "to a file",
		fencedValue:                                              "to another management cluster",
	} {
		fence := named(configMapKind, metav1.NamespaceSystem, fenceName)
		fence.Object["data"] = map[string]any{fenceKey(key): fenced}
		c := fake.NewClientBuilder().WithObjects(fence).Build()
		if err := Whereabouts(t.Context(), c, key); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if Whereabouts(t.Context(), c, client.ObjectKey{Namespace: "other", Name: "demo"}) != nil || Departures(t.Context(), c, "other") != nil {
			t.Error("the move is reported in another namespace")
		}
	}
}
