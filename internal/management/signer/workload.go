// SPDX-License-Identifier: Apache-2.0

package signer

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509/pkix"
	"fmt"
	"net/url"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/keyutil"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// trialUser is the name of the certificates that the signer tries. No user can get it.
const trialUser = "slipway:signer"

type workloadCluster struct {
	key types.NamespacedName
	// config is the administrator's.
	config    *rest.Config
	authority credentials.Pair
	servers   []hostsv1.APIServer
}

func (w *workloadCluster) why() string {
	return shell.Command("slipway why cluster %s -n %s", w.key.Name, w.key.Namespace)
}

func (w *workloadCluster) sign(user string, role personal.Role, key crypto.PublicKey, lifetime time.Duration) ([]byte, error) {
	return credentials.SignClient(w.authority, pkix.Name{CommonName: user, Organization: []string{role.Group(w.key)}}, key, lifetime, time.Now(), rand.Reader)
}

// endpoint omits the proxy, which is for the controllers and may have a password.
func (w *workloadCluster) endpoint() personal.Endpoint {
	endpoint := personal.Endpoint{TLSServerName: w.config.ServerName, Authorities: w.config.CAData, Servers: w.servers}
	if server, err := url.Parse(w.config.Host); err == nil {
		server.User = nil
		endpoint.Server = server.String()
	}
	if w.config.Insecure {
		endpoint.Authorities = w.authority.Cert
	}
	return endpoint
}

// admit returns when a certificate of the role works. It writes nothing to a cluster that rejects the authority.
func (w *workloadCluster) admit(ctx context.Context, role personal.Role) error {
	config, err := w.trialConfig(role)
	if err != nil {
		return err
	}
	return withClient(config, func(trial kubernetes.Interface) error {
		try := func() error {
			_, err := trial.CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 1})
			return err
		}
		if err := try(); apierrors.IsUnauthorized(err) {
			return fmt.Errorf("its API server rejects client certificates of the CA in Secret %s; get credentials from the provider of its control plane",
				credentials.SecretName(w.key.Name, credentials.ClusterCA))
		} else if err != nil && !apierrors.IsForbidden(err) {
			return fmt.Errorf("the controllers get no answer from its API server (%w); see: %s", err, w.why())
		}
		if err := withClient(w.config, func(admin kubernetes.Interface) error { return w.bind(ctx, admin, role) }); err != nil {
			return fmt.Errorf("bind the role in the cluster: %w", err)
		}
		if err := retry.OnError(wait.Backoff{Steps: 100, Duration: 100 * time.Millisecond}, apierrors.IsForbidden, try); err != nil {
			return fmt.Errorf("the cluster does not let group %s list its Nodes: %w", role.Group(w.key), err)
		}
		return nil
	})
}

// trialConfig has a certificate like the user's, whose key the signer does not have.
func (w *workloadCluster) trialConfig(role personal.Role) (*rest.Config, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	config := rest.AnonymousClientConfig(w.config)
	if config.KeyData, err = keyutil.MarshalPrivateKeyToPEM(key); err != nil {
		return nil, err
	}
	config.CertData, err = w.sign(trialUser, role, key.Public(), personal.MinLifetime)
	return config, err
}

// bind writes only if an object is missing, or a binding lacks the group, as after a restore from another cluster's snapshot.
func (w *workloadCluster) bind(ctx context.Context, admin kubernetes.Interface, role personal.Role) error {
	roles, bindings := role.WorkloadRBAC(w.key)
	for _, wanted := range roles {
		_, err := admin.RbacV1().ClusterRoles().Get(ctx, wanted.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			_, err = admin.RbacV1().ClusterRoles().Create(ctx, wanted, metav1.CreateOptions{})
		}
		if client.IgnoreAlreadyExists(err) != nil {
			return err
		}
	}
	api := admin.RbacV1().ClusterRoleBindings()
	for _, wanted := range bindings {
		present, err := api.Get(ctx, wanted.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			_, err = api.Create(ctx, wanted, metav1.CreateOptions{})
		} else if err == nil && !slices.Contains(present.Subjects, wanted.Subjects[0]) {
			present.Subjects = wanted.Subjects
			_, err = api.Update(ctx, present, metav1.UpdateOptions{})
		}
		if client.IgnoreAlreadyExists(err) != nil && !apierrors.IsConflict(err) { // another request was faster
			return err
		}
	}
	return nil
}

func withClient(config *rest.Config, use func(kubernetes.Interface) error) error {
	config = rest.CopyConfig(config)
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	connection, err := rest.HTTPClientFor(config)
	if err != nil {
		return err
	}
	defer utilnet.CloseIdleConnectionsFor(connection.Transport)
	api, err := kubernetes.NewForConfigAndClient(config, connection)
	if err != nil {
		return err
	}
	return use(api)
}
