// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/operations/access/kubeconfigs"
	"github.com/slipway-project/slipway/test/eventually"
)

// expectKubectl checks a part of the output.
func (u *testUser) expectKubectl(arguments, part string) {
	u.Helper()
	if output, err := u.kubectl("", arguments); !strings.Contains(output, part) {
		u.Errorf("kubectl %s: %v; %q is missing in:\n%s", arguments, err, part, output)
	}
}

// inside returns the user with only a personal kubeconfig in $KUBECONFIG.
func (u *testUser) inside(arguments string, parts ...string) *testUser {
	u.Helper()
	inner, path := *u, filepath.Join(u.TempDir(), "personal")
	u.expect(0, "get kubeconfig --personal --output-file "+path+" "+arguments, parts...)
	inner.environment = append(slices.Clone(u.environment), "KUBECONFIG="+path)
	return &inner
}

func (u *testUser) must(err error) {
	if u.Helper(); err != nil {
		u.Fatal(err)
	}
}

func (u *testUser) forgetCertificates() { u.must(os.RemoveAll(filepath.Join(u.folder, "cache"))) }

func (u *testUser) config(path string) *rest.Config {
	config, err := clientcmd.BuildConfigFromFlags("", filepath.Join(u.folder, path))
	u.must(err)
	config.QPS = -1
	return config
}

// personalTest has the paused Cluster team/self. As after a pivot, it is the management cluster itself, and so has a real API server.
type personalTest struct {
	*testUser
	api       client.Client
	authority credentials.Pair
}

// checkPersonal needs a viewer of namespace team, and the cluster in memory team/one. It returns that user inside team/self.
func checkPersonal(admin, bob *testUser) *testUser {
	read := func(path string) []byte {
		text, err := os.ReadFile(filepath.Join(admin.folder, "home", path))
		admin.must(err)
		return text
	}
	p := personalTest{admin, newTestClient(admin.T, admin.config("home/kubeconfig")), credentials.Pair{Cert: read("pki/ca.crt"), Key: read("pki/ca.key")}}
	foreign := clusterv1.ContractVersionedObjectReference{APIGroup: "controlplane.cluster.x-k8s.io", Kind: "OtherControlPlane", Name: "self"}
	p.must(p.api.Create(p.Context(), &clusterv1.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "self"}, Spec: clusterv1.ClusterSpec{Paused: new(true), ControlPlaneRef: foreign},
	}))
	p.must(p.api.Create(p.Context(), credentials.KubeconfigSecret("team", "self", read("kubeconfig"))))
	p.checkRefusals(bob.config("kubeconfig"))

	bob.expect(2, "get kubeconfig self --personal --output-file kubeconfig", "renewals need")
	viewer := bob.inside("self", "slipway:teammate:bob in the group slipway:viewers:team/self")
	viewer.expectKubectl("get nodes,pods", "No resources found")
	viewer.expectKubectl("get secrets", `"slipway:teammate:bob" cannot list`)
	viewer.expectKubectl("create configmap note", `"slipway:teammate:bob" cannot create`)

	p.checkEndOfAccess(bob.config("kubeconfig"))

	// A restore of etcd can lose the bindings.
	p.must(p.api.Delete(p.Context(), &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "slipway:viewers-cluster"}}))
	// A rotation begins.
	both := p.authority.WithSuccessor(p.newAuthority())
	p.setPair(credentials.ClusterCA, both)
	rotated, err := credentials.WithAuthorities(string(read("kubeconfig")), both.Cert)
	p.must(errors.Join(err, p.api.Update(p.Context(), credentials.KubeconfigSecret("team", "self", []byte(rotated)))))
	viewer.forgetCertificates()
	viewer.expectKubectl("get nodes", "new CA; replace this kubeconfig with: slipway get kubeconfig self -n team --personal\nNo resources found")

	carol := admin.grant("carol --admin team", "become root on the host")
	admin.expect(0, "access list", "ADMIN\n", " team\n")
	carol.expect(1, "get kubeconfig self", "forbidden", "--personal")
	carol.expect(0, "get kubeconfig self --personal --merge", "Context self-personal")
	carol.mustKubectl("", "config use-context self-personal")
	carol.forgetCertificates()
	carol.mustKubectl("", "create configmap note")
	carol.inside("one --context carol@team --role viewer").expectKubectl("get secrets", `"slipway:teammate:carol" is not an administrator`)

	log := admin.expect(0, "audit")
	if !strings.Contains(log, "slipway:teammate:bob") || len(regexp.MustCompile(`clusterrolebindings +slipway:(viewers|admins) `).FindAllString(log, -1)) != 2 {
		p.Errorf("want bob's name, and one write of each binding:\n%s", log)
	}
	return viewer
}

func (p personalTest) newAuthority() credentials.Pair {
	pair, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, time.Now(), rand.Reader)
	p.must(err)
	return pair
}

func (p personalTest) setPair(purpose credentials.Purpose, pair credentials.Pair) {
	secret := credentials.PairSecret("team", "self", purpose, pair)
	p.must(client.IgnoreNotFound(p.api.Delete(p.Context(), secret)))
	p.must(p.api.Create(p.Context(), secret))
}

func (p personalTest) checkRefusals(viewer *rest.Config) {
	self := client.ObjectKey{Namespace: "team", Name: "self"}
	expectPersonal(p.T, viewer, client.ObjectKey{Namespace: "private", Name: "none"}, "", "lacks the verb view-workload")
	expectPersonal(p.T, viewer, self, personal.Admin, "lacks the verb administer-workload")
	p.setPair(credentials.ClusterCA, credentials.Pair{Cert: p.authority.Cert})
	expectPersonal(p.T, viewer, self, "", "external CA")
	p.setPair(credentials.ClusterCA, p.newAuthority())
	expectPersonal(p.T, viewer, self, "", "rejects client certificates")
	p.setPair(credentials.ClusterCA, p.authority)
	p.setPair(credentials.EtcdCA, p.authority)
	expectPersonal(p.T, viewer, self, "", "self-etcd would accept")
	p.setPair(credentials.EtcdCA, p.newAuthority())

	_, key, _ := ed25519.GenerateKey(nil)
	spec, err := personal.Request{Cluster: self, Lifetime: time.Hour}.Spec("slipway:admin", key, rand.Reader)
	p.must(err)
	spec.Username, spec.Groups = "slipway:admin", []string{"system:masters"}
	other := &certificatesv1.CertificateSigningRequest{ObjectMeta: metav1.ObjectMeta{Name: "other-name"}, Spec: spec}
	p.must(newTestClient(p.T, viewer).Create(p.Context(), other))
	eventually.True(p.T, "a request in another name is refused", func() bool {
		p.must(p.api.Get(p.Context(), client.ObjectKeyFromObject(other), other))
		return strings.Contains(fmt.Sprint(personal.Refusal(other)), "name of the sender") && len(other.Status.Certificate) == 0
	})
	p.expectKubectl("get clusterrolebinding slipway:viewers", "NotFound")
}

// checkEndOfAccess needs bob, whose access lasts one hour.
func (p personalTest) checkEndOfAccess(bob *rest.Config) {
	self := client.ObjectKey{Namespace: "team", Name: "self"}
	credential, err := kubeconfigs.Obtain(p.Context(), bob, personal.Request{Cluster: self, Lifetime: personal.MaxLifetime})
	if left := time.Until(credential.Leaf().NotAfter); err != nil || left > time.Hour+time.Minute {
		p.Errorf("the certificate lasts %s: %v", left, err)
	}
	// A request that has waited while the name was revoked and granted again has this sender.
	earlier := p.config("home/kubeconfig")
	earlier.Impersonate = rest.ImpersonationConfig{UserName: "system:serviceaccount:slipway-users:bob", UID: "earlier"}
	expectPersonal(p.T, earlier, self, "", "your access was revoked")

	const annotate = "annotate -n slipway-users serviceaccount bob --overwrite " + personal.ExpiresAnnotation
	p.mustKubectl("", annotate+"=2020-01-01T00:00:00Z")
	expectPersonal(p.T, bob, self, "", "your access has expired")
	p.mustKubectl("", annotate+"-")
}

// expectPersonal checks a part of the certificate's subject, or of the error. It repeats the request, because new rights take a moment.
func expectPersonal(t *testing.T, user *rest.Config, cluster client.ObjectKey, role personal.Role, part string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	eventually.NoProblem(t, "the answer has "+part, func() string {
		credential, err := kubeconfigs.Obtain(ctx, user, personal.Request{Cluster: cluster, Role: role, Lifetime: time.Hour})
		if got := fmt.Sprint(credential.Leaf().Subject, err); !strings.Contains(got, part) {
			return got
		}
		return ""
	})
}

// checkPersonalRoles binds the installed roles to a group, as on any Kubernetes. It needs the cluster team/memory.
func checkPersonalRoles(t *testing.T, admin *rest.Config, controllers client.Client) {
	api, user, cluster := newTestClient(t, admin), rest.CopyConfig(admin), client.ObjectKey{Namespace: "team", Name: "memory"}
	user.Impersonate = rest.ImpersonationConfig{UserName: "system:node:a", Groups: []string{"developers"}}
	expectPersonal(t, user, cluster, "", "ClusterRole slipway-personal-requests")
	requests := clusterRoleBinding("slipway-personal-requests")
	requests.Subjects = []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: "developers"}}
	role := &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "developers"}, Subjects: requests.Subjects}
	role.RoleRef = rbacv1.RoleRef{Kind: "ClusterRole", Name: "slipway-personal-admin"}
	if err := errors.Join(api.Create(t.Context(), requests), api.Create(t.Context(), role)); err != nil {
		t.Fatal(err)
	}
	expectPersonal(t, user, cluster, "", "CN=slipway:user:system:node:a,O=slipway:admins:team/memory")

	list := &certificatesv1.CertificateSigningRequestList{}
	if err := api.List(t.Context(), list); err != nil {
		t.Fatal(err)
	}
	foreign := &certificatesv1.CertificateSigningRequest{ObjectMeta: metav1.ObjectMeta{Name: "foreign"}, Spec: list.Items[0].Spec}
	foreign.Spec.SignerName = "example.com/other"
	if err := errors.Join(api.Create(t.Context(), foreign), controllers.Delete(t.Context(), &list.Items[0])); err != nil {
		t.Fatal(err)
	}
	if err := controllers.Delete(t.Context(), foreign); !apierrors.IsForbidden(err) {
		t.Errorf("the controllers delete a request for another signer: %v", err)
	}
}
