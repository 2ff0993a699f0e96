// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/changes/gitops"
)

// TestWarningsPrecedeWrites tests package gitops, which needs the managed fields of a real API server.
func TestWarningsPrecedeWrites(t *testing.T) {
	type write = func(fixture, *clusterv1.Cluster) error
	patch := func(text string) write {
		return func(f fixture, c *clusterv1.Cluster) error {
			return f.Client.Patch(f.Context(), c, client.RawPatch(types.MergePatchType, []byte(text)))
		}
	}
	apply := func(manager string, edits ...string) write {
		return func(f fixture, _ *clusterv1.Cluster) error {
			f.as(manager).apply(edited(demoCluster, edits...))
			return nil
		}
	}
	for name, c := range map[string]struct {
		manager, want string
		write         write
	}{
		"patch":         {"kustomize-controller", "Flux manages spec.topology.version of Cluster", patch(`{"spec":{"topology":{"version":"v1.37.2"}}}`)},
		"removal":       {"helm-controller", "Flux manages metadata.labels.team of", patch(`{"metadata":{"labels":null}}`)},
		"other field":   {"helm", "", patch(`{"spec":{"paused":true,"topology":{"version":"v1.37.1"}}}`)},
		"other manager": {"script", "", patch(`{"metadata":{"labels":null}}`)},
		"plan, apply":   {"argocd-controller", "machineDeployments[a].replicas of", apply("kubectl", "replicas: 1", "replicas: 2")},
		"as the tool":   {"helm", "", apply("helm", "team: a", "other: a")},
		"update": {"helm", "Helm manages metadata.labels.team of", func(f fixture, c *clusterv1.Cluster) error {
			c.Labels["team"] = "b"
			return f.Client.Update(f.Context(), c)
		}},
		"delete": {"helm", "may create it again", func(f fixture, c *clusterv1.Cluster) error { return f.Client.Delete(f.Context(), c) }},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.as(c.manager).apply(demoCluster)
			before, key, cluster := f.export(), client.ObjectKey{Namespace: f.Namespace, Name: "demo"}, &clusterv1.Cluster{}
			var warnings []string
			f.Client = gitops.WithWarnings(f.Client, func(warning string) {
				if warnings = append(warnings, warning); f.export() != before {
					t.Error("the warning follows the write")
				}
			})
			if err := errors.Join(f.Client.Get(t.Context(), key, cluster), c.write(f, cluster)); err != nil {
				t.Fatal(err)
			}
			if len(warnings) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(warnings), c.want) {
				t.Errorf("want %q, got %q", c.want, warnings)
			}
			if f.Client.Get(t.Context(), key, cluster) == nil && f.export() == before {
				t.Error("nothing was written")
			}
		})
	}
}
