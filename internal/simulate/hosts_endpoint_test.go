// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// A free Host must not take the place of the one that has the endpoint.
func TestControlPlaneAtTheEndpointStays(t *testing.T) {
	s := createdWithEndpoint(t, 1, 1, hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost})
	s.addHosts(t, 8, 9)
	first := machines.Names(s.machineObjects())
	blocked := func(spec string) {
		t.Helper()
		s.forceApply(t, "{"+createdControlPlane+"}, spec: {"+spec+"}}")
		s.wait(t, time.Minute)
		if report := s.Report(true).Text(); !strings.Contains(report, hosts.FixedControlPlane) || machines.Deleting(s.machineObjects()[0]) {
			t.Fatalf("%s is not blocked:\n%s", spec, report)
		}
	}
	cluster := &clusterv1.Cluster{}
	if err := s.Store.Get(t.Context(), demoKey, cluster); err != nil {
		t.Fatal(err)
	}
	if refusal, err := rotation.Refusal(t.Context(), s.Store, cluster, s.now); !strings.Contains(refusal, hosts.FixedControlPlane) {
		t.Errorf("rotation: %q, %v", refusal, err)
	}
	s.now = s.now.Add(340 * day)
	s.run(t)
	s.expectMachines(t, "after the renewal", first)
	if condition := s.certificatesExpiring(t); condition.Reason != clusterv1.NotExpiringReason {
		t.Error(condition.Message)
	}
	blocked("replicas: 3")
	s.change(t, createdControlPlane, "", "replicas: 1")
	s.expectMachines(t, "with one replica again", first)
	blocked("replicas: 1, version: v1.36.1")
	s.change(t, createdControlPlane, "annotations: {slipway.dev/update-strategy: InPlaceOnly}", "replicas: 1, version: v1.36.1")
	if s.expectMachines(t, "after the upgrade", first); s.machineObjects()[0].Spec.Version != "v1.36.1" {
		t.Error("the upgrade in place has not happened")
	}
	s.switchOff(s.machineObjects()[0])
	s.wait(t, 0)
	s.wait(t, time.Hour)
	if s.expectMachines(t, "while its host is off", first); machines.Deleting(s.machineObjects()[0]) {
		t.Error("a repair deletes the only control plane")
	}
}
