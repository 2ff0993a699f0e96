// SPDX-License-Identifier: Apache-2.0

package program

import (
	"os"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const provider = "infrastructure-rack"

func running(t *testing.T, file *File, ports Ports) *appsv1.Deployment {
	t.Helper()
	d := deploymentWith(t, "containers: [{name: manager}]")
	d.UID = types.UID(rune(ports.Webhook))
	must(t, adapt(t, file, d, ports, true))
	return d
}

func TestStoreKeepsCopies(t *testing.T) {
	store := &Store{Dir: t.TempDir() + "/providers", Record: t.TempDir() + "/record"}
	old, next := inspect(t, " -webhook-port old"), inspect(t, " -webhook-port next")
	d, previous := running(t, next, Ports{}), running(t, old, Ports{})
	for _, file := range []*File{old, next} {
		must(t, store.Add(provider, file))
		must(t, os.WriteFile(file.path, []byte("changed"), 0o700))
	}
	expectError(t, store.Add(provider, next), "changed during the installation")
	must(t, store.RemoveExcept(provider, next))
	if checksum, err := checkFile(store.Find(d), ""); checksum != next.key || store.Find(previous) != "" {
		t.Errorf("want only the next program, got %q, %v", checksum, err)
	}

	// A Deployment selects nothing outside the folder of its provider.
	byName, byChecksum := d.DeepCopy(), d.DeepCopy()
	byName.Labels[clusterv1.ProviderNameLabel] = "other/../" + provider
	byChecksum.Spec.Template.Annotations[checksumAnnotation] = "../" + provider + "/" + next.key
	if found := store.Find(byName) + store.Find(byChecksum); found != "" {
		t.Errorf("found %s", found)
	}
	if must(t, store.RemoveExcept(provider)); store.Find(d) != "" {
		t.Error("the program stays after the removal")
	}
}

func TestChoosePorts(t *testing.T) {
	file := inspect(t, " -webhook-port\n -health-addr")
	own, other := running(t, file, Ports{5, 6}), running(t, file, Ports{1, 2})
	store := &Store{
		Others: func() ([]appsv1.Deployment, error) { return []appsv1.Deployment{*other, *own}, nil },
		// A process listens on port 5.
		FreePort: func(port int, taken ...int) (int, error) {
			for port == 0 || port == 5 || slices.Contains(taken, port) {
				port = port%5 + 1
			}
			return port, nil
		},
	}
	available := own.DeepCopy()
	available.Status.AvailableReplicas = 1
	for want, installed := range map[Ports][]appsv1.Deployment{{3, 4}: nil, {5, 6}: {*available}, {3, 6}: {*own}} {
		if got, err := store.ChoosePorts(installed); got != want || err != nil {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
	}
}
