// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/slipway-project/slipway/internal/model/credentials"
)

func TestTargetConfig(t *testing.T) {
	const own = `{apiVersion: v1, kind: Config, current-context: a, contexts: [{name: a, context: {cluster: a, user: a}}],
  clusters: [{name: a, cluster: {server: "https://home.invalid"}}], users: [{name: a, user: {token: b}}]}`
	for name, test := range map[string]struct{ secret, saved, problem string }{
		"first run":               {secret: own},
		"before the move":         {secret: own, saved: own},
		"after the move":          {saved: own},
		"no kubeconfig":           {problem: ErrNoKubeconfig.Error()},
		"file of another cluster": {own, strings.Replace(own, "home", "other", 1), "choose another file"},
		"other file":              {own, "notes", "choose another file"},
		"user with a program":     {strings.Replace(own, "token: b", "exec: {command: login, apiVersion: v1, interactiveMode: Never}", 1), "", "cannot be used"},
	} {
		source, file := fake.NewClientBuilder(), filepath.Join(t.TempDir(), "kubeconfig")
		if test.secret != "" {
			source.WithObjects(credentials.KubeconfigSecret("default", "home", []byte(test.secret)))
		}
		if err := os.WriteFile(file, []byte(test.saved), 0o600); err != nil {
			t.Fatal(err)
		}
		_, text, err := TargetConfig(t.Context(), source.Build(), client.ObjectKey{Namespace: "default", Name: "home"}, file)
		if !strings.Contains(fmt.Sprint(err), cmp.Or(test.problem, "<nil>")) || err == nil && string(text) != test.secret {
			t.Errorf("%s: got %q, %v", name, text, err)
		}
	}
}
