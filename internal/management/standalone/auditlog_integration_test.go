// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
)

// auditedObjects are a kind whose errors quote values, and rights for the controllers.
func auditedObjects() []client.Object {
	strict := kindLike("test.slipway.dev", "gadgets", "Gadget", "v1")
	strict.Spec.Versions[0].Schema.OpenAPIV3Schema.XPreserveUnknownFields = nil
	strict.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties = map[string]apiextensionsv1.JSONSchemaProps{"word": {Type: "string", Pattern: "^[0-9]+$"}}
	controllersAreAdministrators := &rbacv1.ClusterRoleBinding{
		TypeMeta: metav1.TypeMeta{APIVersion: "rbac.authorization.k8s.io/v1", Kind: "ClusterRoleBinding"}, ObjectMeta: metav1.ObjectMeta{Name: "test"},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: pki.ControllersUser}},
	}
	return []client.Object{strict, controllersAreAdministrators}
}

// The log has all changes by users, but only creations and deletions by the controllers. It never has
// contents of objects, also not in error messages.
func testAuditLog(t *testing.T, m *ManagementCluster) {
	home := string(m.home)
	if err := install.Objects(t.Context(), m.AdminConfig(), auditedObjects()); err != nil {
		t.Fatal(err)
	}
	controllers, err := client.New(m.ControllersConfig(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	eventually.NoError(t, "the controllers have their rights", func() error { return controllers.List(t.Context(), &corev1.ConfigMapList{}) })
	for who, c := range map[string]client.Client{"user": clientOf(t, m), "controller": controllers} {
		made := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "of-" + who}, Data: map[string]string{"word": "open-sesame"}}
		if err := c.Create(t.Context(), made); err != nil {
			t.Fatal(err)
		}
		made.Data["more"] = "open-sesame"
		if err := c.Update(t.Context(), made); err != nil {
			t.Fatal(err)
		}
		if err := c.Delete(t.Context(), made); err != nil {
			t.Fatal(err)
		}
	}
	wrong := homes.WriteTemp(t, "apiVersion: test.slipway.dev/v1\nkind: Gadget\nmetadata: {name: wrong, namespace: default}\nword: open-sesame\n")
	if out, err := tryKubectl(t, m, "create", "-f", wrong); err == nil || !strings.Contains(out, "open-sesame") {
		t.Fatalf("the API server does not quote the value, so this test proves less: %s", out)
	}
	if _, err := tryKubectl(t, m, "delete", "secret", "missing", "--as", "mallory"); err == nil {
		t.Fatal("mallory may delete Secrets")
	}
	entries, path, err := auditlog.Read(home, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range entries {
		if e.Namespace == "default" && (strings.HasPrefix(e.Name, "of-") || e.Name == "wrong" || e.Name == "missing") {
			got = append(got, strings.Join([]string{e.User, e.ImpersonatedUser, e.Verb, e.Resource, e.Name, e.Reason}, " "))
		}
	}
	slices.Sort(got)
	want := []string{
		"slipway:admin  create configmaps of-user ", "slipway:admin  create gadgets wrong Invalid", "slipway:admin  delete configmaps of-user ",
		"slipway:admin  update configmaps of-user ", "slipway:admin mallory delete secrets missing Forbidden",
		"slipway:controllers  create configmaps of-controller ", "slipway:controllers  delete configmaps of-controller ",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if written, err := os.ReadFile(path); err != nil || bytes.Contains(written, []byte("open-sesame")) {
		t.Errorf("the log contains values (%v)", err)
	}
	if state, err := Status(t.Context(), home); err != nil || state.AuditLog == nil || state.AuditLog.Path != path || state.AuditLog.Problem != "" {
		t.Errorf("status: %+v %v", state.AuditLog, err)
	}
}

// blockAuditLog replaces the log of a stopped management cluster by a folder.
func blockAuditLog(t *testing.T, home datadir.Dir) {
	t.Helper()
	homes.Remove(t, home.LogPath(datadir.AuditLogName))
	if err := os.Mkdir(home.LogPath(datadir.AuditLogName), 0o700); err != nil {
		t.Fatal(err)
	}
}

func testUnwritableAuditLog(t *testing.T, m *ManagementCluster) {
	home := string(m.home)
	if err := clientOf(t, m).Create(t.Context(), secret("without-log")); err != nil {
		t.Error(err)
	}
	if state := healthyStatus(t, home); state.AuditLog == nil || state.AuditLog.Problem == "" {
		t.Errorf("status: %+v", state)
	}
}

func testWithoutAuditLog(t *testing.T, m *ManagementCluster) {
	home, path := string(m.home), m.home.LogPath(datadir.AuditLogName)
	if err := clientOf(t, m).Create(t.Context(), secret("log-off")); err != nil {
		t.Error(err)
	}
	if state, err := Status(t.Context(), home); err != nil || state.AuditLog != nil || datadir.Exists(path) {
		t.Errorf("status without a log: %+v %v", state.AuditLog, err)
	}
}
