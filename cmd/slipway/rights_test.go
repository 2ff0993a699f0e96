// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/servers"
)

// TestRightsInOneNamespace starts the controllers with rights in namespace team only. A cluster in memory becomes Available there,
// and the credentials of the controllers give no access to other Secrets. A second namespace without a RoleBinding is reported.
func TestRightsInOneNamespace(t *testing.T) {
	t.Parallel()
	server := servers.StartManagement(t, append([]client.Object{
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "team"}}, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "late"}},
	}, installedObjects(t, cli.Installation{Namespaces: []string{"team"}})...)...)
	p := newProcesses(t, server)

	t.Run("DockerPolicy", func(t *testing.T) { testDockerPolicy(t, p.client) })
	t.Run("DockerPolicyMistakes", func(t *testing.T) { testDockerPolicyMistakes(t, p.client) })
	t.Run("DockerPolicyKinds", func(t *testing.T) {
		testDockerPolicyKinds(t, p.client, newTestClient(t, server.ControllersConfig()))
	})

	outside := p.startController("controllers --in-memory-clusters --namespaces late")
	_ = outside.command.Wait()
	for _, want := range []string{"system:serviceaccount:kube-system:slipway-controllers may not", "in namespace late", "kubectl create rolebinding slipway-controllers --namespace=late --clusterrole=slipway-controllers --serviceaccount=kube-system:slipway-controllers"} {
		if text := outside.readOutput(); !strings.Contains(text, want) {
			t.Errorf("without any rights, the process does not print %q:\n%s", want, text)
		}
	}

	running := p.startController("controllers --in-memory-clusters --namespaces team,late")
	f := p.inNamespace("team")
	f.applyExample()
	f.waitUntil("Available with rights in one namespace", func() string {
		cluster := &clusterv1.Cluster{}
		if err := p.client.Get(t.Context(), client.ObjectKey{Namespace: "team", Name: "memory"}, cluster); err != nil {
			return err.Error()
		}
		if available := conditions.Find(cluster.Status.Conditions, clusterv1.AvailableCondition); available == nil || available.Status != metav1.ConditionTrue {
			return fmt.Sprintf("the Cluster is not Available: %+v", cluster.Status.Conditions)
		}
		return ""
	})
	if text := running.readOutput(); !strings.Contains(text, "leaving out a namespace without rights") {
		t.Errorf("the process does not report namespace late:\n%s", text)
	}
	checkLimitedAccess(t, p.client, newTestClient(t, server.ControllersConfig()))
	checkPersonalRoles(t, server.AdminConfig(), newTestClient(t, server.ControllersConfig()))
	testMoveProbe(f, "team")
	testDeletionProtection(f, "team", "late")
	testNamespaceKeepsSSHKey(f)

	// The process ends when the namespace gets its RoleBinding, so that the next one includes it.
	for _, object := range roleBindings("late") {
		if err := p.client.Create(t.Context(), object.(*rbacv1.RoleBinding)); err != nil {
			t.Fatal(err)
		}
	}
	_ = running.command.Wait()
	if text := running.readOutput(); !strings.Contains(text, "have rights in namespace late now") {
		t.Errorf("the process ended without naming the namespace:\n%s", text)
	}
	t.Run("ClassPolicy", func(t *testing.T) { testClassPolicy(t, server.AdminConfig()) }) // last, because it waits for the server
}

// checkLimitedAccess tries what stolen credentials of the controllers could be used for.
func checkLimitedAccess(t *testing.T, admin, controllers client.Client) {
	t.Helper()
	secret := func(namespace, name string, kind corev1.SecretType) *corev1.Secret {
		return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Annotations: map[string]string{corev1.ServiceAccountNameKey: "default"}}, Type: kind}
	}
	for _, namespace := range []string{"default", "kube-system"} {
		foreign := secret(namespace, "foreign", corev1.SecretTypeOpaque)
		if err := admin.Create(t.Context(), foreign); err != nil {
			t.Fatal(err)
		}
		if err := controllers.Get(t.Context(), client.ObjectKeyFromObject(foreign), foreign); !apierrors.IsForbidden(err) {
			t.Errorf("read a Secret in %s: %v", namespace, err)
		}
	}
	if err := controllers.Get(t.Context(), client.ObjectKey{Namespace: "team", Name: "memory-kubeconfig"}, &corev1.Secret{}); err != nil {
		t.Errorf("read a Secret of the cluster: %v", err)
	}
	configMap := func(namespace, name string) *corev1.ConfigMap {
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	}
	for what, object := range map[string]client.Object{
		"a token of a service account": secret("team", "token", corev1.SecretTypeServiceAccountToken),
		"a Secret of another type":     secret("team", "opaque", corev1.SecretTypeOpaque),
		"a ConfigMap":                  configMap("team", "foreign"),
		"a ConfigMap in kube-system":   configMap("kube-system", "kubeadm-config"),
		"the policy for containers":    configMap("kube-system", "slipway-docker-policy"),
		"a Role":                       &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "more"}},
	} {
		if err := controllers.Create(t.Context(), object); !apierrors.IsForbidden(err) {
			t.Errorf("create %s: %v", what, err)
		}
	}
}
