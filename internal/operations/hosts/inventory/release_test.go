// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// hostIn returns a Host whose claim, if it has a phase, has its name as id and machine.
func hostIn(name string, state hostsv1.HostState, phase hostsv1.ClaimPhase) *hostsv1.Host {
	host := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Status: hostsv1.HostStatus{State: state}}
	if phase != "" {
		host.Spec.Claim = &hostsv1.HostClaim{ID: name, Machine: name, Cluster: "demo", Phase: phase}
	}
	if state == hostsv1.HostForeign {
		host.Status.ForeignClaimID = name
	}
	return host
}

func machineOn(namespace, host string) *hostsv1.HostMachine {
	return &hostsv1.HostMachine{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: host},
		Spec:       hostsv1.HostMachineSpec{ProviderID: "x", Claim: &hostsv1.MachineClaim{Host: host, ID: host}},
	}
}

func TestRelease(t *testing.T) {
	b := newBench(t, hostIn("quarantined", hostsv1.HostQuarantined, hostsv1.ClaimQuarantined), hostIn("off", hostsv1.HostQuarantined, hostsv1.ClaimQuarantined),
		hostIn("orphan", hostsv1.HostQuarantined, hostsv1.ClaimActive), hostIn("free", hostsv1.HostAvailable, ""), hostIn("foreign", hostsv1.HostForeign, ""),
		hostIn("used", hostsv1.HostClaimed, hostsv1.ClaimActive), machineOn("default", "used"), hostIn("shared", hostsv1.HostForeign, ""), machineOn("team",
			"shared"))
	var cleaned []string
	b.control = func(host *hostsv1.Host) {
		answerCheck(host)
		switch claim := host.Spec.Claim; {
		case claim == nil || claim.Phase != hostsv1.ClaimReleasing:
		case host.Name == "off":
			claim.Phase, claim.Message = hostsv1.ClaimQuarantined, "it does not answer"
		default:
			cleaned, host.Spec.Claim, host.Status.State = append(cleaned, claim.ID), nil, hostsv1.HostAvailable
		}
	}
	release := func(force bool, names ...string) error {
		_, err := b.Release(t.Context(), names, force)
		return err
	}
	wantError(t, release(true, "quarantined", "used"), "kubectl delete machine used")
	wantError(t, release(true, "shared"), "HostMachine team/shared")
	wantError(t, release(false, "quarantined", "typo"), "does not exist")
	wantError(t, release(false, "foreign"), "another cluster")
	wantError(t, release(false, "orphan"), "another cluster", "--force")
	wantError(t, release(true, "foreign"), "destroys", "--yes")
	b.Confirm = func(string) (bool, error) { return false, nil }
	wantError(t, release(true, "foreign"), "no Host is released")
	wantError(t, release(false, "off"), "quarantined again: it does not answer")
	if len(cleaned) > 0 {
		t.Fatalf("refused commands have cleaned %s", cleaned)
	}
	b.Confirm = func(string) (bool, error) { return true, nil }
	if b.ok(release(true, "quarantined", "orphan", "free", "foreign")); fmt.Sprint(cleaned) != "[foreign orphan quarantined]" {
		t.Errorf("cleaned: %s", cleaned)
	}
	if !strings.Contains(fmt.Sprint(b.reports), "Cleaning Host orphan. That removes its former node with its data") {
		t.Errorf("the reports do not name the loss: %q", b.reports)
	}
}

func TestWritesEndWhenTheSpecChanges(t *testing.T) {
	b := newBench(t, hostIn("a", hostsv1.HostAvailable, ""))
	seen := b.hosts()[0]
	claimed := seen.DeepCopy()
	claimed.Generation, claimed.Spec.Claim = seen.Generation+1, &hostsv1.HostClaim{ID: "new", Phase: hostsv1.ClaimActive}
	b.ok(b.Client.Update(t.Context(), claimed))
	wantError(t, b.whileUnchanged(t.Context(), &seen, func() error { return b.Client.Update(t.Context(), &seen) }), "has changed meanwhile")
}

func TestRemove(t *testing.T) {
	const shared = "ssh-key-0123456789abcdef"
	a, quarantined := hostIn("a", hostsv1.HostAvailable, ""), hostIn("quarantined", hostsv1.HostQuarantined, hostsv1.ClaimQuarantined)
	a.Spec.KeySecret, quarantined.Spec.KeySecret, quarantined.Spec.Jump = shared, "mine", &hostsv1.SSHServer{KeySecret: shared}
	secret := func(name string) *corev1.Secret {
		return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}}
	}
	b := newBench(t, a, quarantined, hostIn("used", hostsv1.HostClaimed, hostsv1.ClaimActive), hostIn("cleaning", hostsv1.HostQuarantined, hostsv1.ClaimReleasing),
		secret(shared), secret("mine"))
	wantError(t, b.Remove(t.Context(), []string{"a", "used"}, true), "serves HostMachine used")
	wantError(t, b.Remove(t.Context(), []string{"cleaning"}, true), "being cleaned")
	wantError(t, b.Remove(t.Context(), []string{"quarantined"}, false), "--force")
	if b.ok(b.Remove(t.Context(), []string{"a"}, false)); len(b.hosts()) != 3 || len(b.secrets()) != 2 {
		t.Fatalf("%d Hosts and %d Secrets remain", len(b.hosts()), len(b.secrets()))
	}
	b.ok(b.Remove(t.Context(), []string{"quarantined"}, true))
	if left := b.secrets(); len(left) != 1 || left[0].Name != "mine" || !strings.Contains(fmt.Sprint(b.reports), "may still run") {
		t.Errorf("%d Secrets remain; reports: %q", len(left), b.reports)
	}
}

func TestCheckWithoutControllers(t *testing.T) {
	b := newBench(t, hostIn("a", hostsv1.HostAvailable, ""))
	must(b.Check(t.Context(), nil))
	b.control, b.Timeout = func(*hostsv1.Host) {}, time.Millisecond
	_, err := b.Check(t.Context(), nil)
	wantError(t, err, "have not checked Host a")
}

func TestChangedHosts(t *testing.T) {
	b := newBench(t, hostIn("same", hostsv1.HostClaimed, hostsv1.ClaimActive), machineOn("default", "same"), hostIn("off", hostsv1.HostClaimed,
		hostsv1.ClaimActive),
		machineOn("default", "off"), hostIn("cleaned", hostsv1.HostClaimed, hostsv1.ClaimActive), machineOn("default", "cleaned"),
		hostIn("taken", hostsv1.HostAvailable, ""), hostIn("free", hostsv1.HostAvailable, ""), hostIn("foreign", hostsv1.HostForeign, ""))
	changed := must(ChangedHosts(t.Context(), b.Client, func(_ context.Context, host *hostsv1.Host) (hosts.Facts, error) {
		switch host.Name {
		case "off":
			return hosts.Facts{}, errors.New("no answer")
		case "cleaned", "free":
			return hosts.Facts{}, nil
		}
		return hosts.Facts{ClaimID: host.Name, ClaimOwner: "Machine default/m of Cluster demo"}, nil
	}))
	if got := fmt.Sprint(changed); got != "map[default/demo:[cleaned taken]]" {
		t.Errorf("changed: %s", got)
	}
}
