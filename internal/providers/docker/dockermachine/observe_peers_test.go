// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"errors"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func TestOlderNodeGetsPoliciesImageOfEngine(t *testing.T) {
	for _, test := range []struct {
		policies, series string
		want             bool
	}{{"true", "", true}, {"false", "", true}, {"", "", false}, {"true", "v1", false}} {
		engine := newFakeEngine(t)
		engine.setRunning(now)
		engine.commands["is-system-running"], engine.commands["started finished"] = "running\nactive\n", "unit=inactive\noutput:\n"
		engine.labels[containers.LabelNetwork], engine.labels[nodeimage.AddonsLabel], engine.images = "v0.1.0", test.series, []string{network.PoliciesImage}
		s := observeMachine(t, engine)
		s.Cluster = &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{addons.PoliciesAnnotation: test.policies}}}
		docker, err := engine.connector.Client(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		(&observer{waiter: &jobs.Waiter{}, networkImage: network.Image()}).observeNode(t.Context(), docker, &s)
		if got := desiredImages(s); slices.Contains(got, network.PoliciesImage) != test.want {
			t.Errorf("%+v: the node gets %v", test, got)
		}
	}
}

func TestFindPeer(t *testing.T) {
	var list []clusterv1.Machine
	for _, name := range []string{"worker", "dead", "older", "current"} {
		machine := clusterv1.Machine{}
		if machine.Spec.InfrastructureRef.Name = name; name != "worker" {
			machine.Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
		}
		list = append(list, machine)
	}
	want := append([]string{manifests.StorageImage, manifests.LoadBalancerImage, manifests.MetricsImage, manifests.BusyboxImage}, network.PoliciesImage)
	peer := findPeer(list, []string{network.Image()}, func(key containers.Key) plan.Known[[]string] {
		others := []string{network.Image(), "slipway.dev/network:v0.2.0", "slipway.dev/metallb@sha256:12", "example.org/app:v1"}
		switch key.Name {
		case "dead":
			return plan.Unknown[[]string](errors.New("it does not run"), now)
		case "older":
			return plan.KnownValue(others, now)
		}
		return plan.KnownValue(append(others, want...), now)
	})
	if peer == nil || peer.Machine.Name != "current" || !slices.Equal(peer.MissingImages.Value, want) {
		t.Errorf("the peer is %+v", peer)
	}
}
