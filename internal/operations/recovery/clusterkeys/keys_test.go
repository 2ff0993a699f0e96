// SPDX-License-Identifier: Apache-2.0

package clusterkeys

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/providers/access"
)

const ca, sa = credentials.ClusterCA, credentials.ServiceAccount

type keySet map[credentials.Purpose]credentials.Pair

func newKeys(t *testing.T) keySet {
	config := bootstrapv1.ClusterConfiguration{EncryptionAlgorithm: bootstrapv1.EncryptionAlgorithmECDSAP256}
	pairs, err := credentials.NewPairs(&metav1.ObjectMeta{}, config, credentials.Purposes(), time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return pairs
}

// towards returns the keys after some stages of a rotation.
func (k keySet) towards(next keySet, stages int) keySet {
	changed := keySet{}
	for purpose, pair := range k {
		pair = pair.WithSuccessor(next[purpose])
		for range stages - 1 {
			pair = pair.Advance()
		}
		changed[purpose] = pair
	}
	return changed
}

func (k keySet) secret(name string) *corev1.Secret {
	for purpose, pair := range k {
		if secret := credentials.PairSecret("default", "demo", purpose, pair); secret.Name == name {
			if purpose == sa {
				secret.Data[hardening.Entry] = hardening.Placeholder(hardening.WithKey)
			}
			return secret
		}
	}
	return nil
}

// site is a cluster whose machines are folders.
type site struct {
	*testing.T
	Inspector
	root    string
	cluster *clusterv1.Cluster
	lock    sync.Mutex
	asked   []string
}

// newSite has a machine for each keySet. One without keys does not answer.
func newSite(t *testing.T, secrets keySet, machines ...keySet) *site {
	s := &site{T: t, root: t.TempDir(), cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", UID: "demo"}}}
	s.cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{Kind: controlplanev1.KubeadmControlPlaneKind, Name: "cp"}
	controlPlane := &controlplanev1.KubeadmControlPlane{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "cp", UID: "cp"}}
	config := &controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration
	config.CertificatesDir = "own pki" // relative, so that it is in the machine's folder
	objects := []client.Object{s.cluster, controlPlane}
	for purpose := range secrets {
		objects = append(objects, secrets.secret(credentials.SecretName("demo", purpose)))
	}
	for i, keys := range machines {
		name := fmt.Sprint("m", i)
		objects = append(objects, &clusterv1.Machine{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}},
			Spec:       clusterv1.MachineSpec{ClusterName: "demo"},
		})
		for purpose, pair := range keys {
			cert, key := credentials.FilesOnMachines(purpose, *config)
			s.write(name, cert, pair.Cert)
			s.write(name, key, pair.Key)
			s.write(name, hardening.EntryFile(*config), hardening.Placeholder(hardening.WithKey))
		}
	}
	scheme := runtime.NewScheme()
	s.must(errors.Join(corev1.AddToScheme(scheme), clusterv1.AddToScheme(scheme), controlplanev1.AddToScheme(scheme)))
	s.Inspector = Inspector{
		Client: fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build(), Machines: s, Now: time.Now(),
		Config: func(context.Context, client.ObjectKey, []byte) (*rest.Config, error) {
			return nil, errors.New("no route")
		},
	}
	return s
}

func (s *site) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func (s *site) write(machine, path string, content []byte) {
	path = filepath.Join(s.root, machine, path)
	s.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)))
}

func (s *site) Connect(_ context.Context, machine *clusterv1.Machine) (access.Node, error) {
	folder := filepath.Join(s.root, machine.Name)
	_, err := os.Stat(folder)
	return access.Node{Stream: func(ctx context.Context, argv []string, _ io.Reader, stdout io.Writer) ([]byte, int, error) {
		s.lock.Lock()
		s.asked = append(s.asked, argv[4:]...)
		s.lock.Unlock()
		fmt.Fprint(stdout, "Welcome: a line of the login shell")
		command := exec.CommandContext(ctx, argv[0], argv[1:]...)
		command.Dir, command.Stdout = folder, stdout
		return nil, 0, command.Run()
	}}, err
}

func (s *site) rotating(progress authorities.Progress) {
	s.cluster.Annotations = map[string]string{clusterv1.AuthorityRotationAnnotation: records.Encode(progress), clusterv1.RotateAuthoritiesAnnotation: "1"}
	s.must(s.Client.Update(s.Context(), s.cluster))
}

func (s *site) repair(overwrite bool) (*Repair, error) {
	repair, err := s.PlanRepair(s.Context(), s.cluster, overwrite)
	if err != nil {
		return nil, err
	}
	return repair, repair.Apply(s.Context())
}

func (s *site) expectSecret(want *corev1.Secret) *corev1.Secret {
	s.Helper()
	got, err := s.secret(s.Context(), "default", want.Name)
	if err != nil || got == nil || !reflect.DeepEqual(got.Data, want.Data) {
		s.Fatalf("Secret %s is missing or has other data: %v", want.Name, err)
	}
	return got
}

func expectError(t *testing.T, err error, part string) {
	if t.Helper(); (err == nil) != (part == "") || !strings.Contains(fmt.Sprint(err), part) {
		t.Errorf("got the error %v, want %q", err, part)
	}
}

func TestRepair(t *testing.T) {
	keys, other := newKeys(t), newKeys(t)
	without := func(purpose credentials.Purpose) keySet {
		rest := keySet{}
		for _, kept := range slices.DeleteFunc(credentials.Purposes(), func(p credentials.Purpose) bool { return p == purpose }) {
			rest[kept] = keys[kept]
		}
		return rest
	}
	for _, purpose := range credentials.Purposes() {
		name := credentials.SecretName("demo", purpose)
		t.Run("lost "+name, func(t *testing.T) {
			s := newSite(t, without(purpose), nil, without(purpose), keys)
			repair, err := s.repair(false)
			s.must(err)
			if owner := metav1.GetControllerOf(s.expectSecret(keys.secret(name))); owner == nil || owner.UID != "cp" || !repair.Harmless() {
				t.Errorf("the owner is %v, and the repair harmless: %t", owner, repair.Harmless())
			}
			_, needed := credentials.FilesOnMachines(purpose, bootstrapv1.ClusterConfiguration{CertificatesDir: "own pki"})
			if slices.ContainsFunc(s.asked, func(path string) bool { return strings.HasSuffix(path, ".key") && path != needed }) {
				t.Errorf("it has read %v", s.asked)
			}
			if again, err := s.repair(false); err != nil || len(again.Changes) > 0 {
				t.Errorf("the repetition has changes or fails: %v", err)
			}
		})
		t.Run("wrong "+name, func(t *testing.T) {
			secrets := without(purpose)
			secrets[purpose] = other[purpose]
			s := newSite(t, secrets, keys)
			_, err := s.repair(false)
			expectError(t, err, "add --overwrite")
			s.expectSecret(other.secret(name))
			_, err = s.repair(true)
			s.must(err)
			s.expectSecret(keys.secret(name))
		})
	}
	t.Run("beside a CA whose key is kept elsewhere", func(t *testing.T) {
		external := without(ca)
		external[ca] = credentials.Pair{Cert: keys[ca].Cert}
		secrets := maps.Clone(external)
		secrets[sa] = other[sa]
		s := newSite(t, secrets, external, nil)
		_, err := s.repair(true)
		s.must(err)
		s.expectSecret(keys.secret("demo-sa"))
	})
	t.Run("lost entry", func(t *testing.T) {
		s := newSite(t, keys, keys)
		secret := s.expectSecret(keys.secret("demo-sa"))
		delete(secret.Data, hardening.Entry)
		s.must(s.Client.Update(t.Context(), secret))
		_, err := s.repair(false)
		s.must(err)
		s.expectSecret(keys.secret("demo-sa"))
	})
	t.Run("no usable copy", func(t *testing.T) {
		mixed := without(ca)
		mixed[ca] = credentials.Pair{Cert: keys[ca].Cert, Key: other[ca].Key}
		for want, machines := range map[string][]keySet{"no control-plane machine answers": {nil}, "has another": {keys, other}, "damaged": {mixed}} {
			_, err := newSite(t, without(ca), machines...).repair(false)
			expectError(t, err, want)
			expectError(t, err, "slipway restore FILE")
		}
	})
	t.Run("in a rotation", func(t *testing.T) {
		both := keys.towards(other, 1)
		secrets := keys.towards(other, 1)
		delete(secrets, ca)
		s := newSite(t, secrets, both, keys)
		s.rotating(authorities.Progress{Request: "1", Step: 1, Marked: true})
		repair, err := s.repair(false)
		s.must(err)
		s.must(s.Client.Get(t.Context(), client.ObjectKeyFromObject(s.cluster), s.cluster))
		if progress, err := authorities.ProgressOf(s.cluster); err != nil || progress.Step != 0 || !authorities.Pending(s.cluster) || repair.Harmless() {
			t.Errorf("the rotation does not start again after a question: %+v, %v", progress, err)
		}
		s.expectSecret(keySet{ca: {Cert: both[ca].Cert, Key: keys[ca].Key}}.secret("demo-ca"))
		s.expectSecret(both.secret("demo-sa"))
	})
}

func TestKeysOfABackupFit(t *testing.T) {
	old, next := newKeys(t), newKeys(t)
	trustsBoth, signsNew := old.towards(next, 1), old.towards(next, 2)
	for name, c := range map[string]struct {
		saved, machine, want keySet
		progress             authorities.Progress
		otherCluster         bool
		refusal              string
	}{
		"same":                              {saved: old, machine: old, want: old},
		"another cluster":                   {saved: next, machine: old, otherCluster: true, refusal: "Machine m0 has other keys"},
		"another Cluster with the keys":     {saved: old, machine: old, otherCluster: true, want: old},
		"before a rotation":                 {saved: old, machine: next, progress: authorities.Progress{Request: "1"}, refusal: "Machine m0 has other keys"},
		"before the rotation in progress":   {saved: old, machine: old, progress: authorities.Progress{Request: "1", Step: 2}, refusal: "in progress"},
		"before the last step":              {saved: old, machine: signsNew, progress: authorities.Progress{Request: "1", Step: 5}, refusal: "other keys"},
		"earlier in the rotation":           {saved: trustsBoth, machine: trustsBoth, progress: authorities.Progress{Request: "1", Step: 3}, want: signsNew},
		"in the finished rotation":          {saved: trustsBoth, machine: next, progress: authorities.Progress{Request: "1"}, want: next},
		"nothing answers":                   {saved: old, want: old},
		"nothing answers, another cluster":  {saved: next, otherCluster: true, refusal: "another cluster"},
		"nothing answers, after a rotation": {saved: old, progress: authorities.Progress{Request: "1"}, refusal: "before a rotation"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, nil, c.machine)
			saved := s.cluster.DeepCopy()
			if c.otherCluster {
				saved.UID = "other"
			}
			if c.progress.Request != "" {
				s.rotating(c.progress)
			}
			comparison, err := s.Compare(t.Context(), s.cluster, saved, c.saved.secret)
			s.must(err)
			for _, purpose := range credentials.Purposes() {
				name := credentials.SecretName("demo", purpose)
				got, err := comparison.Fit(t.Context(), c.saved.secret(name), nil)
				if expectError(t, err, c.refusal); err == nil && c.refusal == "" && !reflect.DeepEqual(got.Data, c.want.secret(name).Data) {
					t.Errorf("%s is not in the stage of the cluster", name)
				}
			}
		})
	}
	t.Run("another key for Secrets", func(t *testing.T) {
		s := newSite(t, nil, old)
		comparison, err := s.Compare(t.Context(), s.cluster, s.cluster, old.secret)
		s.must(err)
		saved := old.secret("demo-sa")
		saved.Data[hardening.Entry] = bytes.Replace(saved.Data[hardening.Entry], []byte("placeholder"), []byte("earlier"), 1)
		_, err = comparison.Fit(t.Context(), saved, nil)
		expectError(t, err, "encrypts Secrets with another key")
	})
}

func TestEndpointOfADeletedCluster(t *testing.T) {
	keys := newKeys(t)
	for name, c := range map[string]struct {
		infrastructure, certificate, refusal string
		asked                                bool
	}{
		"another cluster has it":     {"HostCluster", "kubernetes.default.svc", "free that address", true},
		"a gateway answers":          {"HostCluster", "gateway.example", "", true},
		"its Docker network is gone": {"DockerCluster", "kubernetes.default.svc", "", false},
	} {
		s, asked := newSite(t, nil), false
		s.cluster.Spec.InfrastructureRef.Kind, s.cluster.Spec.ControlPlaneEndpoint = c.infrastructure, clusterv1.APIEndpoint{Host: "203.0.113.1", Port: 6443}
		s.Config = func(context.Context, client.ObjectKey, []byte) (*rest.Config, error) {
			asked = true
			return nil, &tls.CertificateVerificationError{UnverifiedCertificates: []*x509.Certificate{{DNSNames: []string{c.certificate}}}}
		}
		comparison, err := s.Compare(t.Context(), nil, s.cluster, keys.secret)
		s.must(err)
		_, err = comparison.Fit(t.Context(), keys.secret("demo-ca"), nil)
		if expectError(t, err, c.refusal); asked != c.asked {
			t.Errorf("%s: it has asked the endpoint: %t", name, asked)
		}
	}
}
