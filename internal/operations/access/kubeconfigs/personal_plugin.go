// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	execv1 "k8s.io/client-go/pkg/apis/clientauthentication/v1"
	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/slipway-project/slipway/internal/system/proxies"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// renewAfter is far below the lifetime, so that an outage of the management cluster finds fresh certificates, and a
	// restored cluster soon gets its bindings again.
	renewAfter = 15 * time.Minute
	// margin is the end of a lifetime, in which a certificate is not used any longer.
	margin = time.Minute
	// repeatFailure spares kubectl, which runs a failing plug-in five times, four of the waits.
	repeatFailure = 3 * time.Second
	// shortPatience is for a request beside a valid certificate.
	patience, shortPatience = 30 * time.Second, 5 * time.Second

	// depthVariable has a character for each plug-in that waits for this one. A management cluster may need a personal kubeconfig itself.
	depthVariable = "SLIPWAY_CREDENTIAL_DEPTH"
	maxDepth      = 3
)

// Plugin gets and keeps the certificates of a Profile.
type Plugin struct {
	Profile
	// Management loads the kubeconfig of the Profile. A cached certificate works without it.
	Management func() (*rest.Config, error)
	Now        func() time.Time
	Warn       func(format string, values ...any)
}

// Renew gets a new certificate.
func (p Plugin) Renew(ctx context.Context) (Credential, error) {
	credential, err := p.obtain(ctx, patience)
	if err == nil {
		p.keep(cacheEntry{Credential: credential, Tried: p.Now()})
	}
	return credential, err
}

// Run returns the answer to kubectl.
func (p Plugin) Run(ctx context.Context) (*execv1.ExecCredential, error) {
	cached := p.load()
	valid := p.Now().Add(margin).Before(cached.Leaf().NotAfter)
	switch age := p.Now().Sub(cached.Tried).Abs(); { // the clock may have been set back
	case !valid && cached.Problem != "" && age < repeatFailure:
		return nil, errors.New(cached.Problem)
	case !valid || age >= renewAfter:
		if err := p.refresh(ctx, &cached, valid); err != nil && !valid {
			return nil, err
		} else if err != nil {
			p.Warn("%s. Your present certificate works until %s.", err, cached.Leaf().NotAfter.Local().Format(time.DateTime))
		}
	}
	if lacksAuthority(os.Getenv("KUBERNETES_EXEC_INFO"), cached.Endpoint.Authorities) {
		p.Warn("the cluster has a new CA; replace this kubeconfig with: %s",
			shell.Command("slipway get kubeconfig %s -n %s --personal", p.Cluster.Name, p.Cluster.Namespace))
	}
	return &execv1.ExecCredential{
		TypeMeta: metav1.TypeMeta{APIVersion: execv1.SchemeGroupVersion.String(), Kind: "ExecCredential"},
		Status: &execv1.ExecCredentialStatus{
			ClientCertificateData: string(cached.Certificate), ClientKeyData: string(cached.Key),
			ExpirationTimestamp: &metav1.Time{Time: cached.Leaf().NotAfter.Add(-margin)},
		},
	}, nil
}

// refresh also records a failure, so that not every command waits for a management cluster that is off.
func (p Plugin) refresh(ctx context.Context, cached *cacheEntry, valid bool) error {
	limit := patience
	if valid {
		limit = shortPatience
	}
	credential, err := p.obtain(ctx, limit)
	if err != nil {
		cached.Problem = err.Error()
	} else {
		*cached = cacheEntry{Credential: credential}
	}
	cached.Tried = p.Now()
	p.keep(*cached)
	return err
}

func (p Plugin) keep(cached cacheEntry) {
	if err := p.store(cached); err != nil {
		p.Warn("each command needs a new certificate, because the cache cannot be written: %s", err)
	}
}

func (p Plugin) obtain(ctx context.Context, limit time.Duration) (credential Credential, _ error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	config, err := p.connect()
	if err == nil {
		credential, err = Obtain(ctx, config, p.Request)
	}
	if err != nil {
		return credential, fmt.Errorf("no new certificate for Cluster %s: %w", p.Cluster, err)
	}
	return credential, nil
}

func (p Plugin) connect() (*rest.Config, error) {
	depth := os.Getenv(depthVariable)
	if len(depth) >= maxDepth {
		return nil, fmt.Errorf("context %s needs its own certificate to get one; restore the kubeconfig of the management cluster", p.Context)
	}
	config, err := p.Management()
	if err != nil {
		return nil, err
	}
	if config.ExecProvider != nil {
		config.ExecProvider.Env = append(config.ExecProvider.Env, clientcmdapi.ExecEnvVar{Name: depthVariable, Value: depth + "+"})
	}
	if config.Proxy == nil {
		config.Proxy = proxies.ForServer(config.Host)
	}
	return config, nil
}

// lacksAuthority compares the cluster's authorities with the kubeconfig, which a plug-in can see but not change.
func lacksAuthority(execInfo string, authorities []byte) bool {
	var info execv1.ExecCredential
	if json.Unmarshal([]byte(execInfo), &info) != nil || info.Spec.Cluster == nil || len(info.Spec.Cluster.CertificateAuthorityData) == 0 {
		return false
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(info.Spec.Cluster.CertificateAuthorityData)
	all := trusted.Clone()
	all.AppendCertsFromPEM(authorities)
	return !all.Equal(trusted)
}
