// SPDX-License-Identifier: Apache-2.0

package extensionconfig

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now    time.Time
	Config *runtimev1.ExtensionConfig
	// Authority is the caBundle that the spec should have.
	Authority plan.Known[string]
	// Discovery is asked when the spec has it.
	Discovery   hooks.Answer[hooks.DiscoveryResponse]
	LastFailure *plan.Failure
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, config := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}, &runtimev1.ExtensionConfig{}
	if err := reader.Get(ctx, key, config); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Config = config
	if paused, _ := lifecycle.Paused(nil, config); paused {
		return s, nil
	}
	authority, err := readAuthority(ctx, reader, config)
	s.Authority = plan.Observed(string(authority), err, s.Now)
	if err == nil && bytes.Equal(authority, config.Spec.ClientConfig.CABundle) {
		discovery := runtimev1.ExtensionHandler{Name: config.Name, RequestHook: runtimev1.GroupVersionHook{Hook: string(hooks.Discovery)}}
		s.Discovery = extensions.Ask[hooks.DiscoveryResponse](reader, hooks.HandlerOf(config, discovery), nil)
	}
	return s, nil
}

func readAuthority(ctx context.Context, reader engine.Reader, config *runtimev1.ExtensionConfig) ([]byte, error) {
	current, from := config.Spec.ClientConfig.CABundle, config.Annotations[runtimev1.InjectCAFromSecretAnnotation]
	if from == "" {
		return current, nil
	}
	namespace, name, _ := strings.Cut(from, "/")
	if namespace == "" || name == "" {
		return nil, errors.New("write it as NAMESPACE/NAME")
	}
	// An extension that is installed again has a new authority under the same name.
	secret := &corev1.Secret{}
	switch err := reader.APIReader().Get(ctx, engine.Key{Namespace: namespace, Name: name}, secret, engine.Fresh()); {
	case apierrors.IsForbidden(err) && len(current) > 0: // the controllers are limited to other namespaces
		return current, nil
	case err != nil:
		return nil, fmt.Errorf("%w; create the Secret, or set spec.clientConfig.caBundle instead", err)
	case len(secret.Data["ca.crt"]) == 0:
		return nil, fmt.Errorf("Secret %s has no ca.crt: add it", from)
	}
	return secret.Data["ca.crt"], nil
}
