// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/servers"
)

// TestInstallationWithoutHosts starts the controllers with the kinds and rights of a version that had no provider for hosts.
func TestInstallationWithoutHosts(t *testing.T) {
	long.Case(t)
	t.Parallel()
	objects := installedObjects(t, cli.Installation{Disabled: cli.Disabled{cli.PartHosts}})
	for _, object := range objects {
		if role, ok := object.(*rbacv1.ClusterRole); ok {
			role.Rules = slices.DeleteFunc(role.Rules, func(rule rbacv1.PolicyRule) bool {
				return slices.Equal(rule.APIGroups, []string{hostsv1.GroupVersion.Group}) || slices.Contains(rule.APIGroups, etcdv1.GroupVersion.Group) ||
					slices.Contains(rule.APIGroups, runtimev1.GroupVersion.Group) || slices.Contains(rule.APIGroups, maintenancev1.GroupVersion.Group) ||
					slices.Contains(rule.APIGroups, storagev1.GroupVersion.Group) || slices.Contains(rule.APIGroups, configv1.GroupVersion.Group)
			})
		}
	}
	p := newProcesses(t, servers.StartManagement(t, objects...))
	f := p.inNamespace("default")
	running := p.startController("controllers --in-memory-clusters")
	f.applyExample()
	f.waitUntil("the controllers create Machines", func() string {
		if text := running.readOutput(); strings.Contains(text, "slipway: run controllers") {
			t.Fatal(text)
		}
		machines := &clusterv1.MachineList{}
		if err := p.client.List(t.Context(), machines); err != nil || len(machines.Items) == 0 {
			return "there are no Machines: " + running.readOutput()
		}
		return ""
	})
	if text := running.readOutput(); !strings.Contains(text, "the provider for hosts is off") || !strings.Contains(text, "snapshots of etcd is off") ||
		!strings.Contains(text, "runtime extensions is off") || !strings.Contains(text, "maintenance windows is off") {
		t.Errorf("the process does not report the missing kinds:\n%s", text)
	}
	running.kill()
	testKindsWithoutRights(t, p.server, p.client)
}

func testKindsWithoutRights(t *testing.T, server *standalone.ManagementCluster, admin client.Client) {
	crds, err := enabledCRDs(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, crd := range crds {
		if crd.Spec.Names.Kind != hostsv1.HostKind {
			continue
		}
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(crd)
		if err := errors.Join(err, admin.Create(t.Context(), &unstructured.Unstructured{Object: content})); err != nil {
			t.Fatal(err)
		}
	}
	eventually.NoError(t, "Hosts are served", func() error { return admin.List(t.Context(), &hostsv1.HostList{}) })
	with, without := cli.ControllerOptions{Config: server.AdminConfig()}, cli.ControllerOptions{Config: server.ControllersConfig(), Log: logr.Discard()}
	if err := errors.Join(disableMissingHosts(t.Context(), admin.Scheme(), &with), disableMissingHosts(t.Context(), admin.Scheme(), &without)); err != nil {
		t.Fatal(err)
	}
	if with.Disabled.Has(cli.PartHosts) || !without.Disabled.Has(cli.PartHosts) {
		t.Errorf("with the rights %v is disabled, and without them %v", with.Disabled, without.Disabled)
	}
}
