// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	execv1 "k8s.io/client-go/pkg/apis/clientauthentication/v1"
	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/slipway-project/slipway/internal/model/credentials"
)

func newPair(t *testing.T, now time.Time) credentials.Pair {
	t.Helper()
	pair, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, time.Hour, now, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

func TestWhileTheManagementClusterIsOff(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	start, requests, warnings := time.Unix(1e9, 0), 0, 0
	now, pair := start, newPair(t, start)
	p := Plugin{Now: func() time.Time { return now }, Warn: func(string, ...any) { warnings++ }, Management: func() (*rest.Config, error) {
		requests++
		return nil, errors.New("off")
	}}
	p.keep(cacheEntry{Credential: Credential{Certificate: pair.Cert, Key: pair.Key}, Tried: start})
	for _, step := range []struct {
		minute, requests, warnings int
		works                      bool
	}{{14, 0, 0, true}, {15, 1, 1, true}, {16, 1, 1, true}, {58, 2, 2, true}, {59, 3, 2, false}, {59, 3, 2, false}, {60, 4, 2, false}} {
		now = start.Add(time.Duration(step.minute) * time.Minute)
		if _, err := p.Run(t.Context()); (err == nil) != step.works || requests != step.requests || warnings != step.warnings {
			t.Fatalf("%+v: got %d requests, %d warnings, %v", step, requests, warnings, err)
		}
	}
	path, _ := p.cachePath()
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the cache: %v, %v", info, err)
	}
	for _, damaged := range []string{"", "null", "[", "\ufeff{}", `{"certificate":"AAAA","tried":"2001-09-09T02:46:40Z"}`} {
		requests = 0
		if err := os.WriteFile(path, []byte(damaged), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := p.Run(t.Context()); err == nil || requests != 1 {
			t.Errorf("cache %q: %d requests, %v", damaged, requests, err)
		}
	}
}

func TestPluginsDoNotNestWithoutEnd(t *testing.T) {
	p := Plugin{Management: func() (*rest.Config, error) { return &rest.Config{ExecProvider: &clientcmdapi.ExecConfig{}}, nil }}
	for range maxDepth {
		config, err := p.connect()
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv(config.ExecProvider.Env[0].Name, config.ExecProvider.Env[0].Value)
	}
	if _, err := p.connect(); err == nil {
		t.Error("one more plug-in starts")
	}
}

func TestNoticesNewAuthority(t *testing.T) {
	old, next := newPair(t, time.Now()).Cert, newPair(t, time.Now()).Cert
	lacks := func(file, cluster []byte) bool {
		info, _ := json.Marshal(execv1.ExecCredential{Spec: execv1.ExecCredentialSpec{Cluster: &execv1.Cluster{CertificateAuthorityData: file}}})
		return lacksAuthority(string(info), cluster)
	}
	both := slices.Concat(old, next)
	if got := fmt.Sprint(lacks(old, both), lacks(both, slices.Concat(next, old)), lacks(both, next), lacks(nil, next)); got != "true false false false" {
		t.Error(got)
	}
}
