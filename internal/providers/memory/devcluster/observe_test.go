// SPDX-License-Identifier: Apache-2.0

package devcluster

import (
	"context"
	"errors"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// emptyReader is a management cluster without objects.
type emptyReader struct{ engine.Reader }

func (emptyReader) Now() time.Time             { return time.Time{} }
func (emptyReader) LastFailure() *plan.Failure { return nil }

func (emptyReader) Get(_ context.Context, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

// A move deletes a DevCluster without its finalizer.
func TestVanishedDevClusterReleasesItsAddress(t *testing.T) {
	source, errSource := clusters.NewServer()
	target, errTarget := clusters.NewServer()
	if err := errors.Join(errSource, errTarget); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(source.Close)
	t.Cleanup(target.Close)
	cluster := clusters.Cluster{Key: engine.Key{Namespace: "default", Name: "demo"}, Owner: "demo-infrastructure", UID: "vanishes", Port: 20445}
	cluster.Address = source.ProposeAddress(cluster.UID)
	if err := source.OpenCluster(t.Context(), cluster, nil, time.Now()); err != nil {
		t.Fatal(err)
	}
	for _, gone := range []struct {
		name string
		want error
	}{{"demo", clusters.ErrAddressInUse}, {cluster.Owner, nil}} {
		if _, err := observe(source)(t.Context(), emptyReader{}, engine.Key{Namespace: "default", Name: gone.name}); err != nil {
			t.Fatal(err)
		}
		if err := target.OpenCluster(t.Context(), cluster, nil, time.Now()); !errors.Is(err, gone.want) {
			t.Errorf("without DevCluster %s the target gets the error %v, want %v", gone.name, err, gone.want)
		}
	}
}
