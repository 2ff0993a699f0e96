// SPDX-License-Identifier: Apache-2.0

package extensionconfig

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
)

type secretServer struct {
	client.Reader
	authority string
}

func (s *secretServer) Get(_ context.Context, _ engine.Key, into client.Object, _ ...client.GetOption) error {
	into.(*corev1.Secret).Data = map[string][]byte{"ca.crt": []byte(s.authority)}
	return nil
}

type rememberingReader struct {
	engine.Reader
	known *engine.KnownObjects
}

func (r rememberingReader) APIReader() client.Reader { return r.known }

func TestReplacedAuthorityCountsAtOnce(t *testing.T) {
	server, config := &secretServer{}, &runtimev1.ExtensionConfig{}
	config.Annotations = map[string]string{runtimev1.InjectCAFromSecretAnnotation: "test-system/test-cert"}
	reader := rememberingReader{known: engine.NewKnownObjects(server, nil, nil, time.Now)}
	for _, server.authority = range []string{"first", "second"} {
		if got, err := readAuthority(t.Context(), reader, config); err != nil || string(got) != server.authority {
			t.Errorf("got %q, %v; want %q", got, err, server.authority)
		}
	}
}
