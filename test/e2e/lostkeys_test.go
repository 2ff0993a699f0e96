// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/rand"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// testLostKeys runs the commands that slipway why prints. Its caller adds a worker afterwards.
func (r *restoreTest) testLostKeys(t *testing.T) {
	read := func(name string) *corev1.Secret {
		secret := &corev1.Secret{}
		if err := r.api.Get(t.Context(), keyOf(name), secret); err != nil {
			t.Fatal(err)
		}
		return secret
	}
	advice := func(pattern string) (command string) {
		eventually(t, 3*time.Minute, "why prints "+pattern, func() string {
			got := r.slipway("why", "cluster/demo")
			found := regexp.MustCompile(`(?m)\$ slipway (` + pattern + `)$`).FindStringSubmatch(got.stdout)
			if found == nil {
				return got.String()
			}
			command = found[1]
			return ""
		})
		return command
	}
	expectBack := func(before *corev1.Secret) {
		if after := read(before.Name); !reflect.DeepEqual(after.Data, before.Data) || !reflect.DeepEqual(after.OwnerReferences, before.OwnerReferences) {
			t.Fatalf("Secret %s has other data, or the owners %v in place of %v", before.Name, after.OwnerReferences, before.OwnerReferences)
		}
		eventually(t, 3*time.Minute, "why accepts "+before.Name, func() string {
			if got := r.slipway("why", "cluster/demo"); got.stdout == "" || strings.Contains(got.stdout, before.Name) {
				return got.String()
			}
			return ""
		})
	}
	ca, sa, backup := read("demo-ca"), read("demo-sa"), filepath.Join(t.TempDir(), "keys.age")
	r.mustSlipway("backup", backup)

	r.mustKubectl("", "delete", "secret", ca.Name)
	fromBackup := strings.NewReplacer("KEY-FILE", r.keyFile, "FILE", backup).Replace(advice("restore FILE .*secret/demo-ca"))
	t.Log(r.mustSlipway(strings.Fields(fromBackup + " --yes")...))
	expectBack(ca)

	r.mustKubectl("", "delete", "secret", sa.Name)
	advice("restore FILE .*secret/demo-sa")
	other, err := credentials.NewPair(credentials.ServiceAccount, credentials.ECDSAP256, 0, time.Now(), rand.Reader)
	if err == nil {
		wrong := credentials.PairSecret(sa.Namespace, "demo", credentials.ServiceAccount, other)
		wrong.OwnerReferences, wrong.Data[hardening.Entry] = sa.OwnerReferences, sa.Data[hardening.Entry]
		err = r.api.Create(t.Context(), wrong)
	}
	if err != nil {
		t.Fatal(err)
	}
	overwrite := advice("repair keys demo --overwrite")
	expectParts(t, strings.Join(strings.Fields(r.slipway("why", "cluster/demo").stdout), " "), "another key than the running cluster")
	t.Log(r.mustSlipway(strings.Fields(overwrite + " --yes")...))
	expectBack(sa)

	r.mustKubectl("", "delete", "secret", ca.Name)
	t.Log(r.mustSlipway(strings.Fields(advice("repair keys demo"))...))
	expectBack(ca)
}
