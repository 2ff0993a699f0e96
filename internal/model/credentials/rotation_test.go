// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto/rand"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
)

// rotationStages returns an authority before, in both stages of, and after a rotation.
func rotationStages(t *testing.T) []Pair {
	t.Helper()
	old, oldErr := NewPair(ClusterCA, ECDSAP384, time.Hour, time.Now(), rand.Reader)
	next, nextErr := NewPair(ClusterCA, ECDSAP256, 0, time.Now(), rand.Reader)
	if err := errors.Join(oldErr, nextErr); err != nil {
		t.Fatal(err)
	}
	both := old.WithSuccessor(next)
	return []Pair{old, both, both.Advance(), both.Advance().Advance()}
}

func TestKubeconfigsDuringRotation(t *testing.T) {
	const server = "https://demo.invalid"
	stages := rotationStages(t)
	// Rows are the stages of the kubeconfig, columns the stages of the API server.
	for i, accepted := range [][]bool{{true, true, true, false}, {true, true, true, true}, {false, true, true, true}, {false, true, true, true}} {
		text, err := NewKubeconfig("demo", server, stages[i], ECDSAP256, time.Now(), rand.Reader)
		parsed, parseErr := ParseKubeconfig(text)
		config, loadErr := clientcmd.Load(text)
		if err := errors.Join(err, parseErr, loadErr); err != nil {
			t.Fatal(err)
		}
		for j, stage := range stages {
			options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
			options.Roots.AppendCertsFromPEM(stage.Cert)
			options.Intermediates.AppendCertsFromPEM(config.AuthInfos["demo-admin"].ClientCertificateData)
			if _, err := parsed.ClientCertificate.Verify(options); (err == nil) != accepted[j] {
				t.Errorf("kubeconfig %d at server %d: error %v, want accepted %t", i, j, err, accepted[j])
			}
			if renew, _, err := NeedsRenewal(parsed, server, stage, time.Now()); err != nil || renew != (i != j) {
				t.Errorf("kubeconfig %d in stage %d: renewal %t, error %v", i, j, renew, err)
			}
		}
	}
}

func TestOverwrittenRotationIsReported(t *testing.T) {
	stages := rotationStages(t)
	for _, pair := range stages[1:3] {
		secret := PairSecret("default", "demo", ClusterCA, pair)
		if read, err := PairFromSecret(secret, ClusterCA, time.Now()); err != nil || read.Stage() != pair.Stage() {
			t.Errorf("%s is read as %s, error %v", pair.Stage(), read.Stage(), err)
		}
		secret.Data[CertKey], secret.Data[KeyKey] = stages[0].Cert, stages[0].Key
		if _, err := PairFromSecret(secret, ClusterCA, time.Now()); err == nil {
			t.Errorf("%s: the old pair is accepted in place of the bundle", pair.Stage())
		}
	}
}
