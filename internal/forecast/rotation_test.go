// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

const rotationRequest = "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo, annotations: {slipway.dev/rotate-authorities: once}}}"

// Authorities close to their expiry are rotated with the fewest replacements, although all statuses are lost in each step.
func TestExpiringAuthoritiesAreRotated(t *testing.T) {
	s := newSimulator(t)
	for _, purpose := range credentials.Purposes() {
		pair, err := credentials.NewPair(purpose, credentials.ECDSAP256, 40*day, s.Now(), rand.Reader)
		if err := errors.Join(err, s.Store.Create(t.Context(), credentials.PairSecret("default", "demo", purpose, pair), client.FieldOwner("user"))); err != nil {
			t.Fatal(err)
		}
	}
	files, _ := filepath.Glob(demoManifests + "[1-5]-*.yaml")
	s.applyFiles(t, files...)
	s.run(t)
	s.now = s.now.Add(39 * day)
	s.run(t)
	if warning := s.certificatesExpiring(t); !strings.Contains(warning.Message, "slipway rotate authorities demo -n default") {
		t.Fatalf("the warning does not name the command: %s", warning.Message)
	}
	s.forceApply(t, rotationRequest)
	for step := range authorities.Steps() {
		s.runUntilStep(t, step+1)
		for _, object := range objectsWithStatus(s) {
			s.removeStatus(t, object)
		}
	}
	s.run(t)
	s.now = s.now.Add(2 * day)
	s.run(t)
	if after, expired := s.certificatesExpiring(t), s.expiredCertificates(t); after.Reason != clusterv1.NotExpiringReason || len(expired) > 0 {
		t.Errorf("after the old authorities have expired: %s %s, expired: %v", after.Reason, after.Message, expired)
	}
	// A host is listed again after it has lost its status.
	hosts := map[client.ObjectKey]bool{}
	for _, host := range s.hosts {
		hosts[host.Machine] = true
	}
	if created := len(hosts) - 4; authorities.Pending(s.clusterObjects()[0]) || created != 3*3+2*1 {
		t.Errorf("%d hosts were created for 3 control-plane machines and a worker; annotations: %v", created, s.clusterObjects()[0].Annotations)
	}
}

// A forecast reads no Secrets, and still predicts the rest of a rotation.
func TestForecastDuringRotation(t *testing.T) {
	s := demoSimulator(t)
	s.forceApply(t, rotationRequest)
	s.runUntilStep(t, 4)
	text, err := json.Marshal(runForecast(t, s, workloadConnections{s}, rotationRequest))
	if err != nil || strings.Contains(string(text), clusterv1.RotationBlockedReason) || !strings.Contains(string(text), "it is outdated: "+machines.OutdatedAuthoritiesMessage) {
		t.Errorf("error %v, forecast: %s", err, text)
	}
}

func (s *Simulator) runUntilStep(t *testing.T, step int) {
	t.Helper()
	for range maxRounds {
		if progress, _ := authorities.ProgressOf(s.clusterObjects()[0]); progress.Step == step && progress.Marked {
			return
		}
		if err := s.round(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.now = s.now.Add(time.Second)
	}
	t.Fatalf("step %d does not begin: %+v", step, conditions.Find(s.clusterObjects()[0].Status.Conditions, clusterv1.RotatingAuthoritiesCondition))
}
