// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	certificatesv1 "k8s.io/api/certificates/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/keyutil"

	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/operations"
)

// Credential is a certificate with its key, both in PEM, and the server that accepts it.
type Credential struct {
	Certificate []byte            `json:"certificate"`
	Key         []byte            `json:"key"`
	Endpoint    personal.Endpoint `json:"endpoint"`
}

// Leaf returns the parsed certificate; an expired one if it is missing or damaged, or belongs to another key.
func (c Credential) Leaf() *x509.Certificate {
	pair, err := tls.X509KeyPair(c.Certificate, c.Key)
	if err != nil {
		return &x509.Certificate{}
	}
	return pair.Leaf
}

// CheckPersonal finds the mistakes in flags.
func CheckPersonal(request personal.Request) error {
	if request.Role.Candidates() == nil {
		return operations.UsageErrorf("--role must be viewer or admin, not %q", request.Role)
	}
	if request.Lifetime < personal.MinLifetime || request.Lifetime > personal.MaxLifetime {
		return operations.UsageErrorf("--expires must be between 10m and %.0fh", personal.MaxLifetime.Hours())
	}
	return nil
}

// Obtain creates a key, and waits for its certificate until the context ends.
func Obtain(ctx context.Context, management *rest.Config, request personal.Request) (Credential, error) {
	api, err := kubernetes.NewForConfig(management)
	if err != nil {
		return Credential{}, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Credential{}, err
	}
	answered, err := send(ctx, api, request, key)
	var unreachable *url.Error
	switch {
	case apierrors.IsUnauthorized(err):
		return Credential{}, errors.New("the management cluster rejects your credentials, which have expired or were revoked; ask its administrator")
	case apierrors.IsForbidden(err):
		return Credential{}, fmt.Errorf("%s; you need a ClusterRoleBinding of ClusterRole slipway-personal-requests in the management cluster", err.Error())
	case errors.As(err, &unreachable):
		return Credential{}, fmt.Errorf("the management cluster does not answer at %s (%s); "+
			"if the cluster has moved, get a new personal kubeconfig from the target", management.Host, operations.InnermostText(err))
	case err != nil:
		return Credential{}, err
	}
	credential := Credential{Certificate: answered.Status.Certificate}
	credential.Key, err = keyutil.MarshalPrivateKeyToPEM(key)
	for _, condition := range answered.Status.Conditions {
		if condition.Type == personal.EndpointCondition {
			err = errors.Join(err, json.Unmarshal([]byte(condition.Message), &credential.Endpoint))
		}
	}
	if err != nil || credential.Endpoint.Server == "" || credential.Leaf().NotAfter.IsZero() {
		return Credential{}, fmt.Errorf("CertificateSigningRequest %s has an invalid answer", answered.Name)
	}
	return credential, nil
}

func send(ctx context.Context, api kubernetes.Interface, request personal.Request, key crypto.Signer) (*certificatesv1.CertificateSigningRequest, error) {
	self, err := api.AuthenticationV1().SelfSubjectReviews().Create(ctx, &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}
	// Audit logs show only the name.
	name := fmt.Sprintf("%s.%.100s-%s", request.Cluster.Namespace, request.Cluster.Name, strings.ToLower(rand.Text()))
	requests, object := api.CertificatesV1().CertificateSigningRequests(), &certificatesv1.CertificateSigningRequest{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if object.Spec, err = request.Spec(self.Status.UserInfo.Username, key, rand.Reader); err != nil {
		return nil, err
	}
	if _, err := requests.Create(ctx, object, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	// An outage must show before the caller's deadline, which blames the controllers.
	wait := operations.Wait{Limit: operations.Forever, Interval: 200 * time.Millisecond, Outage: shortPatience / 2}
	err = wait.Until(ctx, func(ctx context.Context) (pending string, err error) {
		if object, err = requests.Get(ctx, name, metav1.GetOptions{}); err != nil {
			return "", err
		} else if len(object.Status.Certificate) == 0 {
			pending = "not signed"
		}
		return pending, personal.Refusal(object)
	})
	if apierrors.IsNotFound(err) {
		return nil, errors.New("the request was deleted as too old; compare the clocks of the controllers and the management cluster's API server")
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, fmt.Errorf("the controllers have not answered; they must run for namespace %s, in a version with personal kubeconfigs and with its RBAC rules",
			request.Cluster.Namespace)
	}
	return object, err
}
