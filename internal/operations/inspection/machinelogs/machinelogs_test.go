// SPDX-License-Identifier: Apache-2.0

package machinelogs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

var key = client.ObjectKey{Namespace: "team", Name: "worker"}

// folder is a machine whose scripts run here.
type folder string

func (f folder) Connect(context.Context, *clusterv1.Machine) (access.Node, error) {
	return access.Node{Inspect: func(_ context.Context, argv []string, _ io.Reader, stdout io.Writer) ([]byte, int, error) {
		command := exec.Command(argv[0], argv[1:]...)
		command.Env, command.Stdout = append(os.Environ(), "SLIPWAY_ROOT="+string(f)), stdout
		return nil, 0, command.Run()
	}}, nil
}

func (f folder) write(text string) error {
	dir := filepath.Join(string(f), cloudconfig.StateDirectory)
	return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "output"), []byte(text), 0o600))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withControllers runs a test with two processes for DockerMachines and a simulated clock. No Secret may remain.
func withControllers(t *testing.T, kind string, test func(*testing.T, client.Client, folder)) {
	synctest.Test(t, func(t *testing.T) {
		known, node := runtime.NewScheme(), folder(t.TempDir())
		must(t, errors.Join(corev1.AddToScheme(known), clusterv1.AddToScheme(known)))
		machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
		machine.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: clustertree.DockerMachineKind.Group, Kind: kind, Name: key.Name}
		c := fake.NewClientBuilder().WithScheme(known).WithObjects(machine).Build()
		for range 2 {
			go func() {
				_ = (&nodelogs.Responder{Client: c, Machines: node, Kinds: []string{"DockerMachine"}}).Start(t.Context())
			}()
		}
		synctest.Wait()
		test(t, c, node)
		left := &corev1.SecretList{}
		if must(t, c.List(t.Context(), left)); len(left.Items) > 0 {
			t.Errorf("Secret %s remains", left.Items[0].Name)
		}
		time.Sleep(time.Minute) // the responder notices that its client has left
	})
}

func readBootstrap(t *testing.T, c client.Client, tail int) (got Log, err error) {
	err = Read(t.Context(), c, key, Options{Sources: []string{nodelogs.Bootstrap}, Tail: tail}, func(log Log) error {
		got = log
		return nil
	})
	return got, err
}

func TestRead(t *testing.T) {
	withControllers(t, "DockerMachine", func(t *testing.T, c client.Client, node folder) {
		if got, err := readBootstrap(t, c, 2); err != nil || got != (Log{Source: nodelogs.Bootstrap}) {
			t.Errorf("before the bootstrap: %+v, %v", got, err)
		}
		must(t, node.write(strings.Repeat("x", 2<<20)+"\n\x1b[1mjoin abcdef.0123456789abcdef\nContinue?"))
		for tail, cut := range map[int]bool{2: false, 3: true} {
			if got, err := readBootstrap(t, c, tail); err != nil || got.Text != "join [redacted]\nContinue?\n" || got.Cut != cut {
				t.Errorf("%d lines: %.100q, cut: %t, %v", tail, got.Text, got.Cut, err)
			}
		}
	})
}

func TestFollowShowsEachLineOnce(t *testing.T) {
	withControllers(t, "DockerMachine", func(t *testing.T, c client.Client, node folder) {
		// The long line ends the first request, and the token is written in two parts.
		long := strings.Repeat("x ", 20<<10)
		written, next, got := "old\n", []string{"one\nabcdef.01234", "56789abcdef\n" + long + "\n", "last\n"}, ""
		must(t, node.write(written))
		err := Read(t.Context(), c, key, Options{Sources: []string{nodelogs.Bootstrap}, Follow: true}, func(log Log) error {
			if got += log.Text; len(next) == 0 {
				return io.EOF
			}
			written, next = written+next[0], next[1:]
			return node.write(written)
		})
		if got = strings.Replace(got, long, "long", 1); !errors.Is(err, io.EOF) || got != "one\n[redacted]\nlong\nlast\n" {
			t.Errorf("got %.100q, %v", got, err)
		}
	})
}

func TestMachinesWithoutLogs(t *testing.T) {
	for kind, want := range map[string]string{"AWSMachine": "cloud-init-output.log", "DevMachine": "the controllers do not answer"} {
		withControllers(t, kind, func(t *testing.T, c client.Client, _ folder) {
			if _, err := readBootstrap(t, c, 1); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s: %v", kind, err)
			}
		})
	}
}

func TestControllersRemoveOnlyLeftoverRequests(t *testing.T) {
	withControllers(t, "DockerMachine", func(t *testing.T, c client.Client, _ folder) {
		for name, kind := range map[string]corev1.SecretType{"killed": nodelogs.RequestLabel, "authority": clusterv1.ClusterSecretType} {
			meta := metav1.ObjectMeta{Namespace: key.Namespace, Name: name, Labels: map[string]string{nodelogs.RequestLabel: "true"}}
			must(t, errors.Join(c.Create(t.Context(), &corev1.Secret{ObjectMeta: meta, Type: kind}), c.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: meta})))
		}
		time.Sleep(4 * time.Minute)
		must(t, c.Delete(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: "authority"}}))
	})
}
