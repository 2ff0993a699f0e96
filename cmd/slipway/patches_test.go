// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// testMaintenanceWindows follows a restart of four workers during a freeze: it is held, explained, overridden and completed.
func testMaintenanceWindows(f *testManagement) {
	user, opening := newTestUser(f.T), time.Now().UTC().AddDate(0, 0, 3)
	expect := func(code int, command string, parts ...string) {
		f.Helper()
		user.expect(code, command+" -n "+f.namespace+" --kubeconfig "+sharedServer.Get(f.T).KubeconfigPath(), parts...)
	}
	text := fmt.Sprintf("apiVersion: maintenance.slipway.dev/v1alpha1\nkind: MaintenancePolicy\nmetadata: {name: freeze}\n"+
		"spec: {freezes: [{from: '2020-01-01', to: '%s'}]}", opening.AddDate(0, 0, -1).Format(time.DateOnly))
	if err := os.WriteFile(user.folder+"/policy.yaml", []byte(text), 0o600); err != nil {
		f.Fatal(err)
	}
	f.apply(user.folder + "/policy.yaml")
	policy := &maintenancev1.MaintenancePolicy{}
	f.waitUntil("frozen", func() string {
		if err := f.client.Get(f.Context(), f.key("freeze"), policy); err != nil || policy.Status.NextOpening == nil || *policy.Status.Clusters != 1 {
			return fmt.Sprint(policy.Status, err)
		}
		return ""
	})
	const override = "slipway maintenance override memory"
	date := opening.Format(time.DateOnly)
	expect(0, "rollout restart md/memory-workers", "drain and delete 4 Machines (memory-workers-", date, override)
	f.waitUntil("held", func() string {
		if found := conditions.Find(f.cluster().Status.Conditions, clusterv1.RollingOutCondition); found == nil || !windows.IsHold(found.Reason) {
			return fmt.Sprint(found)
		}
		return ""
	})
	expect(1, "rollout status md/memory-workers --timeout 1h", date, override, "time limit")
	expect(0, "why md/memory-workers", date, override)
	expect(0, "describe cluster memory", "Maintenance window", date)
	expect(0, "plan -f policy.yaml --fail-if-blocked", "wait for the window", date, "delete Machine", override)
	expect(0, "rollout pause cluster/memory")
	expect(0, "rollout resume cluster/memory", "drain and delete 4 Machines", "is resumed")
	expect(0, "maintenance override memory --for 1h", "starts all work that waits", "drain and delete 4 Machines", "and create 4", "an override allows")
	expect(0, "rollout status md/memory-workers --timeout 1h", "is complete")
	expect(0, "maintenance override memory --end", date)
	if err := f.client.Delete(f.Context(), policy); err != nil {
		f.Fatal(err)
	}
}

func TestPatchVersionNeedsItsBundle(t *testing.T) {
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	host := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "a"}, Spec: hostsv1.HostSpec{Claim: &hostsv1.HostClaim{Cluster: "edge"}}}
	host.Status.System.Architecture = "arm64"
	s := supplies{objects: fake.NewClientBuilder().WithScheme(known).WithObjects(host).Build()}
	for cluster, want := range map[string]string{"edge": "--kubernetes-version v1.37.999 --architecture arm64", "other": "<nil>"} {
		if err := s.Bundles(t.Context(), client.ObjectKey{Namespace: "team", Name: cluster}, "v1.37.999"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", cluster, err, want)
		}
	}
}
