// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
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

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/defaultnetwork"
	"github.com/slipway-project/slipway/internal/controllers/machinedeployment"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/providers/hosts/host"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostcluster"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostmachine"
)

// binariesVariable is the environment variable for the folder with etcd and the Kubernetes binaries.
const binariesVariable = "SLIPWAY_TEST_BINARIES"

// managementCluster is shared by all tests; nil without binaries.
var managementCluster *standalone.ManagementCluster

func TestMain(m *testing.M) {
	log.SetLogger(logr.Discard())
	os.Exit(runWithServer(m))
}

func runWithServer(m *testing.M) int {
	folder := os.Getenv(binariesVariable)
	if folder == "" {
		return m.Run()
	}
	home, err := os.MkdirTemp("", "slipway-wiring-")
	if err != nil {
		return fail(err)
	}
	defer os.RemoveAll(home)
	objects, err := installedObjects()
	if err != nil {
		return fail(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	managementCluster, err = standalone.Start(ctx, standalone.Options{Home: filepath.Join(home, "home"), BinariesDir: folder, Objects: objects, Log: logr.Discard()})
	if err != nil {
		return fail(err)
	}
	code := m.Run()
	if err := managementCluster.Stop(context.Background()); err != nil {
		return fail(err)
	}
	return code
}

func fail(err error) int {
	fmt.Fprintln(os.Stderr, "start the management cluster of the tests:", err)
	return 1
}

func newScheme() *runtime.Scheme {
	s := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{scheme.AddToScheme, clusterv1.AddToScheme, hostsv1.AddToScheme, apiextensionsv1.AddToScheme} {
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
			Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: standalone.ControllersUser}},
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
	mgr, err := manager.New(conn.wrapConfig(managementCluster.ControllersConfig()), manager.Options{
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
	for _, err := range []error{engine.Add(e, cluster.Controller()), engine.Add(e, machinedeployment.Controller()), engine.Add(e, machineset.Controller())} {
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
	if os.Getenv(binariesVariable) == "" { // Go's test cache does not see the variables that TestMain reads
		t.Skipf("set %s to a folder with etcd and the Kubernetes binaries", binariesVariable)
	}
	config := rest.CopyConfig(managementCluster.AdminConfig())
	config.QPS = -1
	c, err := client.NewWithWatch(config, client.Options{Scheme: newScheme()})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func newNamespace(t *testing.T, c client.Client) string {
	t.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "wiring-"}}
	if err := c.Create(t.Context(), namespace); err != nil {
		t.Fatal(err)
	}
	return namespace.Name
}

// eventually polls until check returns "", and fails with its last result.
func eventually(t *testing.T, limit time.Duration, check func() string) {
	t.Helper()
	for deadline := time.Now().Add(limit); ; time.Sleep(50 * time.Millisecond) {
		problem := check()
		if problem == "" {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("not within %s: %s", limit, problem)
		}
	}
}
