// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/defaultnetwork"
	"github.com/slipway-project/slipway/internal/controllers/machinedeployment"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/host"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostcluster"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostmachine"
	"github.com/slipway-project/slipway/test/servers"
)

var managementCluster = servers.Shared[standalone.ManagementCluster]{Start: func(t testing.TB) *standalone.ManagementCluster {
	objects, err := installedObjects()
	if err != nil {
		t.Fatal(err)
	}
	return servers.StartManagement(t, objects...)
}}

func TestMain(m *testing.M) {
	log.SetLogger(logr.Discard())
	os.Exit(managementCluster.Run(m, 8))
}

func newScheme() *runtime.Scheme {
	s := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		scheme.AddToScheme, bootstrapv1.AddToScheme, clusterv1.AddToScheme, hostsv1.AddToScheme, apiextensionsv1.AddToScheme,
		maintenancev1.AddToScheme, configv1.AddToScheme, controlplanev1.AddToScheme,
	} {
		if err := add(s); err != nil {
			panic(err)
		}
	}
	return s
}

// installedObjects returns our CRDs, CRDs of fake providers, and exactly the RBAC rules that the
// controllers declare.
func installedObjects() ([]client.Object, error) {
	crds, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	var objects []client.Object
	for _, crd := range crds {
		objects = append(objects, crd)
	}
	for _, kind := range []string{"MemoryCluster", "MemoryMachine", "MemoryMachineTemplate"} {
		objects = append(objects, providerCRD(kind))
	}
	rules, err := engine.PolicyRules(newScheme(),
		engine.Declare(cluster.Controller()), engine.Declare(machinedeployment.Controller()), engine.Declare(machineset.Controller()),
		engine.Declare(defaultnetwork.Controller()), engine.Declare(host.Controller(nil)), engine.Declare(hostmachine.Controller(nil)),
		engine.Declare(hostcluster.Controller()))
	if err != nil {
		return nil, err
	}
	typeMeta := metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole"}
	bindingMeta := metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRoleBinding"}
	return append(objects,
		&rbacv1.ClusterRole{TypeMeta: typeMeta, ObjectMeta: metav1.ObjectMeta{Name: "wiring"}, Rules: rules},
		&rbacv1.ClusterRoleBinding{
			TypeMeta: bindingMeta, ObjectMeta: metav1.ObjectMeta{Name: "wiring"},
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "wiring"},
			Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: pki.ControllersUser}},
		}), nil
}

const providerGroup = "infrastructure.cluster.x-k8s.io"

func providerCRD(kind string) *apiextensionsv1.CustomResourceDefinition {
	preserve := true
	plural := strings.ToLower(kind) + "s"
	return &apiextensionsv1.CustomResourceDefinition{
		TypeMeta: metav1.TypeMeta{APIVersion: apiextensionsv1.SchemeGroupVersion.String(), Kind: "CustomResourceDefinition"},
		ObjectMeta: metav1.ObjectMeta{
			Name: plural + "." + providerGroup, Labels: map[string]string{"cluster.x-k8s.io/v1beta2": "v1"},
		},
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{
			Group: providerGroup, Scope: apiextensionsv1.NamespaceScoped,
			Names: apiextensionsv1.CustomResourceDefinitionNames{Plural: plural, Singular: strings.ToLower(kind), Kind: kind, ListKind: kind + "List"},
			Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{
				Name: "v1", Served: true, Storage: true,
				Subresources: &apiextensionsv1.CustomResourceSubresources{Status: &apiextensionsv1.CustomResourceSubresourceStatus{}},
				Schema:       &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", XPreserveUnknownFields: &preserve}},
			}},
		},
	}
}

// startControllers runs the controllers for the objects of one namespace until stop is called or the
// test ends.
func startControllers(t *testing.T, conn *transport, namespace string, added ...func(*engine.Engine) error) (stop func()) {
	t.Helper()
	return startControllersWith(t, conn, namespace, func(manager.Manager) engine.Options { return engine.Options{} }, added...)
}

// startControllersWith is startControllers with options for the engine that depend on its manager.
func startControllersWith(t *testing.T, conn *transport, namespace string, engineOptions func(manager.Manager) engine.Options, added ...func(*engine.Engine) error) (stop func()) {
	t.Helper()
	yes := true
	options := cache.Options{DefaultNamespaces: map[string]cache.Config{namespace: {}}}
	if conn.resync > 0 {
		options.SyncPeriod = &conn.resync
	}
	mgr, err := manager.New(conn.wrapConfig(managementCluster.Get(t).ControllersConfig()), manager.Options{
		Scheme: newScheme(), Logger: logr.Discard(),
		Cache:      options,
		Metrics:    server.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: &yes},
	})
	if err != nil {
		t.Fatal(err)
	}
	configured := engineOptions(mgr)
	configured.Indexes = indexes.All()
	e := engine.New(mgr, configured)
	counted := cluster.Controller()
	counted.Plan = func(s cluster.Snapshot) plan.Plan[clusterv1.ClusterStatus] {
		conn.plans.Add(1)
		return cluster.Plan(s)
	}
	for _, err := range []error{engine.Add(e, counted), engine.Add(e, machinedeployment.Controller()), engine.Add(e, machineset.Controller())} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, add := range added {
		if err := add(e); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- mgr.Start(ctx) }()
	var once sync.Once
	stop = func() {
		once.Do(func() {
			cancel()
			if err := <-ended; err != nil {
				t.Errorf("the controllers failed: %v", err)
			}
		})
	}
	t.Cleanup(stop)
	return stop
}

// adminClient returns a client with all permissions.
func adminClient(t *testing.T) client.WithWatch {
	t.Helper()
	config := rest.CopyConfig(managementCluster.Get(t).AdminConfig())
	config.QPS = -1
	c, err := client.NewWithWatch(config, client.Options{Scheme: newScheme()})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
