// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// busyClient creates a Cluster between the lists of classes and of Clusters.
type busyClient struct {
	client.Client
	fixture   fixture
	compacted bool
}

func (c busyClient) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	all := (&client.ListOptions{}).ApplyOptions(options)
	if c.compacted && all.Raw != nil {
		return apierrors.NewResourceExpired("compacted")
	}
	if list.GetObjectKind().GroupVersionKind().Kind == "ClusterList" && all.Namespace != "" {
		c.fixture.apply(edited(demoCluster, "demo", "late"), "late: ")
	}
	return c.Client.List(ctx, list, options...)
}

func TestPlanReadsOneMoment(t *testing.T) {
	for name, compacted := range map[string]bool{"kept": false, "compacted": true} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.Client = busyClient{f.Client, f, compacted}
			proposal, err := f.PlanManifest(t.Context(), "file", []byte("{apiVersion: v1, kind: ConfigMap, metadata: {name: new}}"))
			if err != nil {
				t.Fatal(err)
			}
			if got := proposal.Forecast.Text(); !strings.Contains(got, "/demo") || strings.Contains(got, "/late") != compacted {
				t.Error(got)
			}
		})
	}
}
