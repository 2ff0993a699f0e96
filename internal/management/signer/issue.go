// SPDX-License-Identifier: Apache-2.0

package signer

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// issue takes only the key from the user's request into the certificate. Users without a right to read Secrets see its errors.
func (s *Signer) issue(ctx context.Context, sender certificatesv1.CertificateSigningRequestSpec, request personal.Request, key crypto.PublicKey,
) (chain []byte, none personal.Endpoint, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	role, err := s.authorize(ctx, sender, request)
	if err != nil {
		return nil, none, err
	}
	limit, err := s.longestLifetime(ctx, sender)
	if err != nil {
		return nil, none, err
	}
	request.Lifetime = min(request.Lifetime, limit)
	cluster, err := s.readCluster(ctx, request.Cluster)
	if err != nil {
		return nil, none, err
	}
	user := personal.UserName(sender.Username)
	if chain, err = cluster.sign(user, role, key, request.Lifetime); err != nil {
		return nil, none, err
	}
	if err := s.checkOtherTrust(ctx, cluster, chain); err != nil {
		return nil, none, err
	}
	if err := cluster.admit(ctx, role); err != nil {
		return nil, none, err
	}
	s.Log.Info("signed a personal certificate", "cluster", request.Cluster.String(), "user", user, "role", role, "lifetime", request.Lifetime.String())
	return chain, cluster.endpoint(), nil
}

// authorize comes first, so that strangers do not learn which clusters exist.
func (s *Signer) authorize(ctx context.Context, sender certificatesv1.CertificateSigningRequestSpec, request personal.Request) (role personal.Role, _ error) {
	extra := map[string]authorizationv1.ExtraValue{}
	for name, values := range sender.Extra {
		extra[name] = authorizationv1.ExtraValue(values)
	}
	for _, role = range request.Role.Candidates() {
		review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
			User: sender.Username, UID: sender.UID, Groups: sender.Groups, Extra: extra,
			ResourceAttributes: &authorizationv1.ResourceAttributes{
				Verb: role.Verb(), Group: clusterv1.GroupVersion.Group, Resource: "clusters", Namespace: request.Cluster.Namespace, Name: request.Cluster.Name,
			},
		}}
		if err := s.Client.Create(ctx, review); err != nil {
			return "", fmt.Errorf("the controllers cannot check your rights: %w", err)
		}
		if review.Status.Allowed {
			return role, nil
		}
	}
	return "", fmt.Errorf("%s lacks the verb %s on this Cluster; an administrator gives it with slipway access grant, or with a RoleBinding of ClusterRole %s",
		sender.Username, role.Verb(), rolePrefix+string(role))
}

// longestLifetime must follow authorize: if the account is still the sender's, the rights were too.
func (s *Signer) longestLifetime(ctx context.Context, sender certificatesv1.CertificateSigningRequestSpec) (time.Duration, error) {
	name, ok := personal.Teammate(sender.Username)
	if !ok {
		return personal.MaxLifetime, nil
	}
	account := &corev1.ServiceAccount{}
	if err := s.Client.Get(ctx, client.ObjectKey{Namespace: personal.TeammatesNamespace, Name: name}, account); client.IgnoreNotFound(err) != nil {
		return 0, fmt.Errorf("the controllers cannot check your account: %w", err)
	}
	return personal.TeammateLifetime(account, sender.UID, time.Now())
}

func (s *Signer) readCluster(ctx context.Context, key client.ObjectKey) (*workloadCluster, error) {
	object := &clusterv1.Cluster{}
	if err := s.Client.Get(ctx, key, object); apierrors.IsNotFound(err) {
		return nil, errors.New("it is not in this management cluster; after a move or a pivot, get a new personal kubeconfig from the target")
	} else if err != nil {
		return nil, fmt.Errorf("read the Cluster: %w", err)
	}
	kubeconfig, err := s.readSecret(ctx, key.Namespace, credentials.KubeconfigSecretName(key.Name))
	if err != nil {
		return nil, err
	}
	cluster := &workloadCluster{key: key}
	// The parser's error can quote credentials.
	text := kubeconfig.Data[credentials.KubeconfigKey]
	if s.Route != nil {
		text = s.Route(ctx, key, text)
	}
	if cluster.config, err = s.WorkloadConfig(text); err != nil {
		return nil, fmt.Errorf("Secret %s has no usable kubeconfig; see: %s", kubeconfig.Name, cluster.why())
	}
	if reference := object.Spec.InfrastructureRef; reference.Kind == hostsv1.HostClusterKind {
		infrastructure := &hostsv1.HostCluster{}
		_ = s.Client.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: reference.Name}, infrastructure) // without it, the user gets only the name
		cluster.servers = hosts.ServersBehind(infrastructure, cluster.config.Host)
	}
	authority, err := s.readSecret(ctx, key.Namespace, credentials.SecretName(key.Name, credentials.ClusterCA))
	if err != nil {
		return nil, err
	}
	if len(authority.Data[credentials.KeyKey]) == 0 {
		return nil, fmt.Errorf("the key of its CA is not in Secret %s, as with an external CA or a managed control plane; get credentials from there", authority.Name)
	}
	cluster.authority, err = credentials.PairFromSecret(authority, credentials.ClusterCA, time.Now())
	return cluster, err
}

// readSecret returns an empty Secret for a missing one.
func (s *Signer) readSecret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	if err := s.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Secret %s: %w", name, err)
	}
	secret.Name = name
	return secret, nil
}

// checkOtherTrust is for users' own authorities. etcd gives every client all data, and a front proxy may name any user.
func (s *Signer) checkOtherTrust(ctx context.Context, cluster *workloadCluster, chain []byte) error {
	for _, purpose := range []credentials.Purpose{credentials.EtcdCA, credentials.FrontProxyCA} {
		other, err := s.readSecret(ctx, cluster.key.Namespace, credentials.SecretName(cluster.key.Name, purpose))
		if err != nil {
			return err
		}
		if credentials.AcceptsClient(other.Data[credentials.CertKey], slices.Concat(chain, cluster.authority.Cert), time.Now()) {
			return fmt.Errorf("the CA in Secret %s would accept the certificate too, which bypasses RBAC; the cluster needs separate CAs", other.Name)
		}
	}
	return nil
}
