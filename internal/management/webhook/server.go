// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/credentials"
)

const (
	// secretType is the type of the Secret in kube-system with the certificate authorities of Slipway's webhooks.
	secretType corev1.SecretType = "slipway.dev/webhook-authority"
	// syncInterval limits how long v1beta1 fails after the Secret was deleted, or an installation removed the bundle.
	syncInterval = 10 * time.Second
)

// Server serves the webhooks for a management cluster that slipway up does not run. Any number of processes can run it.
type Server struct {
	// Config connects to the management cluster.
	Config *rest.Config
	// Listener accepts the connections of the API server.
	Listener net.Listener
	// URL is that of the Endpoint.
	URL  string
	CRDs []*apiextensionsv1.CustomResourceDefinition
	Log  logr.Logger

	client      client.Client
	installed   *InstalledCRDs
	signer      []byte
	certificate atomic.Pointer[tls.Certificate]
	// published has the last generation and bundle of each CRD that needed no change, because CRDs are large.
	published map[string]string
	synced    atomic.Bool
}

// NeedLeaderElection is false, because the Service also selects processes that stand by.
func (s *Server) NeedLeaderElection() bool { return false }

// Ready is a readiness check. It waits for the bundle in all CRDs, so that v1beta1 can be applied once an installation is ready.
func (s *Server) Ready(*http.Request) error {
	if _, err := s.servingCertificate(nil); err != nil {
		return err
	}
	if !s.synced.Load() {
		return errors.New("the conversion webhook is publishing its certificate")
	}
	return nil
}

func (s *Server) servingCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if certificate := s.certificate.Load(); certificate != nil {
		return certificate, nil
	}
	return nil, errors.New("the conversion webhook has no certificate yet")
}

// Start serves until the context ends.
func (s *Server) Start(ctx context.Context) error {
	scheme := runtime.NewScheme()
	err := errors.Join(corev1.AddToScheme(scheme), admissionv1.AddToScheme(scheme), apiextensionsv1.AddToScheme(scheme))
	if err != nil {
		return err
	}
	config := rest.CopyConfig(s.Config)
	config.QPS = -1
	if s.client, err = client.New(config, client.Options{Scheme: scheme}); err != nil {
		return fmt.Errorf("connect for the conversion webhook: %w", err)
	}
	if s.installed, err = WatchCRDs(ctx, config); err != nil {
		return err
	}
	s.published = map[string]string{}
	server := &http.Server{
		Handler: Handler(s.CRDs, s.installed.Version), ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, WriteTimeout: time.Minute,
		TLSConfig: &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: s.servingCertificate},
		// The API server retries each kind every second until the bundle is published.
		ErrorLog: slog.NewLogLogger(logr.ToSlogHandler(s.Log), slog.LevelDebug),
	}
	failed := make(chan error, 1)
	go func() { failed <- server.ServeTLS(s.Listener, "", "") }()
	for {
		pause := syncInterval
		if err := s.sync(ctx, time.Now()); apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) {
			pause = 200 * time.Millisecond // another process was faster
		} else {
			// One CRD that cannot be patched must not take the server of the others out of the Service.
			s.synced.Store(s.certificate.Load() != nil)
			if err != nil && ctx.Err() == nil {
				s.Log.Error(err, "cannot publish the certificate of the conversion webhook; requests in v1beta1 may fail")
			}
		}
		select {
		case err := <-failed:
			return fmt.Errorf("serve the conversion webhook: %w", err)
		case <-ctx.Done():
			stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
			defer cancel()
			return server.Shutdown(stopping)
		case <-time.After(pause):
		}
	}
}

// sync renews the authority if that is due, serves a certificate of it, and publishes it.
func (s *Server) sync(ctx context.Context, now time.Time) error {
	all, err := s.ensureAuthorities(ctx, now)
	if err != nil {
		return err
	}
	if !bytes.Equal(s.signer, all.current.Cert) {
		host := Name + "." + metav1.NamespaceSystem + ".svc"
		if address, err := url.Parse(s.URL); err == nil && s.URL != "" {
			host = address.Hostname()
		}
		pair, err := credentials.NewServingCertificate(all.current, []string{host}, rand.Reader)
		if err != nil {
			return err
		}
		certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
		if err != nil {
			return err
		}
		s.signer = all.current.Cert
		s.certificate.Store(&certificate)
	}
	problems := []error{s.publishInConfiguration(ctx, all.bundle())}
	for _, crd := range s.CRDs {
		problems = append(problems, s.publishInCRD(ctx, crd.Name, all.bundle()))
	}
	return errors.Join(problems...)
}

func (s *Server) ensureAuthorities(ctx context.Context, now time.Time) (authorities, error) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: Name}, Type: secretType}
	if err := s.client.Get(ctx, client.ObjectKeyFromObject(secret), secret); client.IgnoreNotFound(err) != nil {
		return authorities{}, fmt.Errorf("read Secret %s: %w", Name, err)
	}
	all, err := authoritiesFrom(secret.Data).renewed(now)
	if err != nil || reflect.DeepEqual(all.data(), secret.Data) {
		return all, err
	}
	secret.Data = all.data()
	if secret.ResourceVersion == "" {
		err = s.client.Create(ctx, secret)
	} else {
		err = s.client.Update(ctx, secret)
	}
	if err != nil {
		return authorities{}, fmt.Errorf("write Secret %s: %w", Name, err)
	}
	return all, nil
}

// serves reports whether a webhook's address is that of this server, and not of another implementation of the kind.
func (s *Server) serves(address *string, service, path string) bool {
	if s.URL == "" {
		return service == Name
	}
	return address != nil && *address == s.URL+path
}

func (s *Server) publishInConfiguration(ctx context.Context, bundle []byte) error {
	configuration := &admissionv1.ValidatingWebhookConfiguration{}
	if err := s.client.Get(ctx, client.ObjectKey{Name: Name}, configuration); err != nil {
		return client.IgnoreNotFound(err)
	}
	before := configuration.DeepCopy()
	for i, hook := range configuration.Webhooks {
		service := ""
		if hook.ClientConfig.Service != nil {
			service = hook.ClientConfig.Service.Name
		}
		if s.serves(hook.ClientConfig.URL, service, validatePath) {
			configuration.Webhooks[i].ClientConfig.CABundle = bundle
		}
	}
	if reflect.DeepEqual(before, configuration) {
		return nil
	}
	return s.client.Patch(ctx, configuration, client.StrategicMergeFrom(before), client.FieldOwner(Name))
}

func (s *Server) publishInCRD(ctx context.Context, name string, bundle []byte) error {
	cached := s.installed.get(name)
	if cached == nil {
		return nil
	}
	state := fmt.Sprint(cached.UID, cached.Generation, string(bundle))
	if s.published[name] == state {
		return nil
	}
	crd := &apiextensionsv1.CustomResourceDefinition{}
	if err := s.client.Get(ctx, client.ObjectKey{Name: name}, crd); err != nil {
		return client.IgnoreNotFound(err)
	}
	if conversion := crd.Spec.Conversion; conversion != nil && conversion.Webhook != nil && conversion.Webhook.ClientConfig != nil {
		target, service := conversion.Webhook.ClientConfig, ""
		if target.Service != nil {
			service = target.Service.Name
		}
		if s.serves(target.URL, service, convertPath) && !bytes.Equal(target.CABundle, bundle) {
			before := crd.DeepCopy()
			target.CABundle = bundle
			return s.client.Patch(ctx, crd, client.MergeFrom(before), client.FieldOwner(Name))
		}
	}
	s.published[name] = state
	return nil
}
