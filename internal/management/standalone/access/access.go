// SPDX-License-Identifier: Apache-2.0

// Package access gives further users limited rights in the management cluster of slipway up. A user is a ServiceAccount
// in Namespace, with a RoleBinding in each of its namespaces; the deletion of the account ends its tokens. The cluster
// autoscaler gets an account too, in any management cluster.
// docs/adr/0038-services-and-teammates.md has the reasons.
package access

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
)

const (
	// Namespace has the accounts. No user gets rights in it.
	Namespace = personal.TeammatesNamespace
	// userLabel marks the account and the RoleBindings of a user.
	userLabel = "slipway.dev/user"

	// The API server issues no shorter tokens.
	minLifetime = 10 * time.Minute
	maxLifetime = 366 * 24 * time.Hour
)

// ErrExists means that the name of a new user is taken.
var ErrExists = errors.New("already has access")

// User has rights in some namespaces.
type User struct {
	Name string `json:"name"`
	// Edit, Admin and View are namespaces.
	Edit  []string `json:"edit,omitempty"`
	Admin []string `json:"admin,omitempty"`
	View  []string `json:"view,omitempty"`
	// Scales is NAMESPACE/NAME of the Cluster of an autoscaler.
	Scales  string    `json:"scales,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
}

func (u User) namespaces() []string { return slices.Concat(u.Edit, u.Admin, u.View) }

// Request asks for a new user.
type Request struct {
	Name              string
	Edit, Admin, View []string
	Lifetime          time.Duration
}

// Check finds the mistakes that need no management cluster.
func (r Request) Check() error {
	if err := CheckName(r.Name); err != nil {
		return err
	}
	if err := CheckLifetime(r.Lifetime); err != nil {
		return err
	}
	seen := map[string]bool{}
	for _, namespace := range slices.Concat(r.Edit, r.Admin, r.View) {
		switch {
		case len(validation.IsDNS1123Label(namespace)) > 0:
			return fmt.Errorf("%q is not the name of a namespace; separate several names with commas", namespace)
		case namespace == Namespace || strings.HasPrefix(namespace, "kube-"):
			return fmt.Errorf("namespace %s belongs to the management cluster itself; choose one for clusters", namespace)
		case seen[namespace]:
			return fmt.Errorf("namespace %s is named twice; name it once, with --edit, --admin or --view", namespace)
		}
		seen[namespace] = true
	}
	if len(seen) == 0 {
		return errors.New("name at least one namespace, with --edit, --admin or --view")
	}
	return nil
}

// CheckLifetime accepts the lifetimes of tokens.
func CheckLifetime(lifetime time.Duration) error {
	if lifetime < minLifetime || lifetime > maxLifetime {
		return fmt.Errorf("--expires must be between 10m and %.0fh, such as 720h for 30 days", maxLifetime.Hours())
	}
	return nil
}

// CheckName accepts names that fit both a ServiceAccount and a label.
func CheckName(name string) error {
	if len(validation.IsDNS1123Subdomain(name))+len(validation.IsValidLabelValue(name)) > 0 {
		return fmt.Errorf("%q is not a name for a user: use up to 63 lower-case letters, digits, dots and hyphens, such as alice.smith", name)
	}
	return nil
}

// Manager manages users as the administrator of a management cluster.
type Manager struct {
	Config *rest.Config
	Client client.Client
}

// Grant creates a user, and passes it to deliver with its token. After an error, also one of deliver, the user does not
// exist. A process that is killed leaves a user without a token, which Revoke removes.
func (m Manager) Grant(ctx context.Context, request Request, deliver func(user User, token string) error) error {
	if err := request.Check(); err != nil {
		return err
	}
	user := User{Name: request.Name, Edit: request.Edit, Admin: request.Admin, View: request.View}
	for _, namespace := range user.namespaces() {
		if err := m.checkNamespace(ctx, namespace); err != nil {
			return err
		}
	}
	if err := installRoles(ctx, m.Config, true); err != nil {
		return err
	}
	// The account comes first, so that only one of two requests for a name continues.
	account := newAccount(user.Name)
	if err := m.Client.Create(ctx, account); apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("%s %w", user.Name, ErrExists)
	} else if err != nil {
		return fmt.Errorf("create the account of %s: %w", user.Name, err)
	}
	token, err := m.complete(ctx, &user, account, request.Lifetime)
	if err == nil {
		err = deliver(user, token)
	}
	if err != nil {
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_, revokeErr := m.Revoke(cleanup, user.Name)
		return errors.Join(err, revokeErr)
	}
	return nil
}

// UpdateRoles installs the roles of this version. Without users it writes nothing.
func UpdateRoles(ctx context.Context, config *rest.Config) error {
	return installRoles(ctx, config, false)
}

func installRoles(ctx context.Context, config *rest.Config, create bool) error {
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	switch earlier, err := api.RbacV1().ClusterRoles().Get(ctx, earlierViewRole, metav1.GetOptions{}); {
	case err == nil:
		return install.Objects(ctx, config, sharedObjects(earlier.Rules))
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("read ClusterRole %s: %w", earlierViewRole, err)
	case create:
		return install.Objects(ctx, config, sharedObjects([]rbacv1.PolicyRule{personal.Viewer.Rule()}))
	}
	return nil
}

// checkNamespace refuses the namespaces of providers, whose Secrets configure programs on the host.
func (m Manager) checkNamespace(ctx context.Context, name string) error {
	namespace, deployments := &corev1.Namespace{}, &appsv1.DeploymentList{}
	if err := m.Client.Get(ctx, client.ObjectKey{Name: name}, namespace); apierrors.IsNotFound(err) {
		return fmt.Errorf("namespace %s does not exist; create it with: kubectl create namespace %[1]s", name)
	} else if err != nil {
		return fmt.Errorf("read namespace %s: %w", name, err)
	}
	if err := m.Client.List(ctx, deployments, client.InNamespace(name), client.HasLabels{clusterv1.ProviderNameLabel}); err != nil {
		return fmt.Errorf("list the Deployments in namespace %s: %w", name, err)
	}
	if namespace.Labels[clusterv1.ProviderNameLabel] != "" || len(deployments.Items) > 0 {
		return fmt.Errorf("namespace %s belongs to a provider, and has its credentials and settings; choose one for clusters", name)
	}
	return nil
}

// complete gives a new account its rights and its token.
func (m Manager) complete(ctx context.Context, user *User, account *corev1.ServiceAccount, lifetime time.Duration) (token string, err error) {
	// RoleBindings name an account, so an earlier user of this name would pass its rights on.
	if _, err := m.deleteBindings(ctx, user.Name); err != nil {
		return "", err
	}
	for role, namespaces := range map[string][]string{
		editRole: user.Edit, adminRole: user.Admin, viewRole: user.View, addedEditRole: user.Edit, addedViewRole: slices.Concat(user.Admin, user.View),
	} {
		for _, namespace := range namespaces {
			if err := m.Client.Create(ctx, newBinding(user.Name, role, namespace)); err != nil {
				return "", fmt.Errorf("give %s rights in namespace %s: %w", user.Name, namespace, err)
			}
		}
	}
	if token, user.Expires, err = m.newToken(ctx, account, lifetime); err != nil {
		return "", fmt.Errorf("create the token of %s: %w", user.Name, err)
	}
	metav1.SetMetaDataAnnotation(&account.ObjectMeta, personal.ExpiresAnnotation, user.Expires.Format(time.RFC3339))
	if err := m.Client.Update(ctx, account); err != nil {
		return "", fmt.Errorf("record the expiry of %s: %w", user.Name, err)
	}
	return token, nil
}

func (m Manager) newToken(ctx context.Context, account *corev1.ServiceAccount, lifetime time.Duration) (token string, expires time.Time, err error) {
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(lifetime.Seconds()))}}
	err = m.Client.SubResource("token").Create(ctx, account, request)
	return request.Status.Token, request.Status.ExpirationTimestamp.UTC(), err
}

// expiryOf is zero after an interrupted grant.
func expiryOf(account *corev1.ServiceAccount) time.Time {
	expires, _ := time.Parse(time.RFC3339, account.Annotations[personal.ExpiresAnnotation])
	return expires
}

// Revoke removes a user, and reports whether it existed. It can be repeated after an interruption.
func (m Manager) Revoke(ctx context.Context, name string) (existed bool, err error) {
	if cluster, ok := ClusterOfAutoscaler(name); ok {
		return m.revokeAutoscaler(ctx, cluster)
	}
	// The rights end first: the API server keeps accepting a token for some seconds.
	if existed, err = m.deleteBindings(ctx, name); err != nil {
		return existed, err
	}
	err = m.Client.Delete(ctx, newAccount(name))
	if client.IgnoreNotFound(err) != nil {
		return existed, fmt.Errorf("delete the account of %s: %w", name, err)
	}
	return existed || err == nil, nil
}

func (m Manager) deleteBindings(ctx context.Context, name string) (found bool, err error) {
	bindings := &rbacv1.RoleBindingList{}
	if err := m.Client.List(ctx, bindings, client.MatchingLabels{userLabel: name}); err != nil {
		return false, fmt.Errorf("list the rights of %s: %w", name, err)
	}
	for i := range bindings.Items {
		if err := m.Client.Delete(ctx, &bindings.Items[i]); client.IgnoreNotFound(err) != nil {
			return true, fmt.Errorf("delete the rights of %s in namespace %s: %w", name, bindings.Items[i].Namespace, err)
		}
	}
	return len(bindings.Items) > 0, nil
}

// List returns the users by name, and then the autoscalers, also expired ones.
func (m Manager) List(ctx context.Context) ([]User, error) {
	accounts, bindings := &corev1.ServiceAccountList{}, &rbacv1.RoleBindingList{}
	if err := m.Client.List(ctx, accounts, client.InNamespace(Namespace), client.HasLabels{userLabel}); err != nil {
		return nil, fmt.Errorf("list accounts: %w", err)
	}
	if err := m.Client.List(ctx, bindings, client.HasLabels{userLabel}); err != nil {
		return nil, fmt.Errorf("list RoleBindings: %w", err)
	}
	byName := map[string]*User{}
	for _, account := range accounts.Items {
		byName[account.Name] = &User{Name: account.Name, Expires: expiryOf(&account)}
	}
	for _, binding := range bindings.Items {
		switch user := byName[binding.Labels[userLabel]]; {
		case user != nil && binding.RoleRef.Name == editRole:
			user.Edit = append(user.Edit, binding.Namespace)
		case user != nil && binding.RoleRef.Name == adminRole:
			user.Admin = append(user.Admin, binding.Namespace)
		case user != nil && (binding.RoleRef.Name == viewRole || binding.RoleRef.Name == earlierViewRole):
			user.View = append(user.View, binding.Namespace)
		}
	}
	users := []User{}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		users = append(users, *byName[name])
	}
	autoscalers, err := m.Autoscalers(ctx)
	return append(users, autoscalers...), err
}
