// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The expiry is read from the Secrets, also while the control plane is paused and when a certificate has already expired.
func TestExpiryIsReadFromSecrets(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	yes := true
	controlPlane.Status.Initialization.ControlPlaneInitialized = &yes
	there := append(certificateSecrets(t, controlPlane), controlPlane, cluster, template)
	for purpose, validity := range map[credentials.Purpose]time.Duration{credentials.FrontProxyCA: 20 * day, credentials.EtcdCA: day} {
		pair, err := credentials.NewPair(purpose, credentials.ECDSAP256, validity, testTime.Add(-2*day), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		at := slices.IndexFunc(there, func(o client.Object) bool { return o.GetName() == credentials.SecretName("demo", purpose) })
		there[at] = credentials.PairSecret("default", "demo", purpose, pair)
	}
	for _, paused := range []bool{false, true} {
		if paused {
			cluster.Spec.Paused = &yes
		}
		planned := Plan(mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)}))
		expiring := conditions.Find(planned.Status.Conditions, clusterv1.CertificatesExpiringCondition)
		if expiring == nil || expiring.Status != metav1.ConditionTrue || expiring.Reason != clusterv1.CertificatesExpiredReason {
			t.Fatalf("paused %t: the condition is %+v", paused, expiring)
		}
		for _, part := range []string{"Secret default/demo-etcd expired at 2026-01-01T03:04:05Z", "Secret default/demo-proxy expires within 30 days, at 2026-01-20T03:04:05Z"} {
			if !strings.Contains(expiring.Message, part) {
				t.Errorf("paused %t: the message does not contain %q: %s", paused, part, expiring.Message)
			}
		}
		if want := (plan.Warning{Reason: expiring.Reason, Message: expiring.Message, Key: "etcd expired, proxy within 30 days"}); planned.Warning != want {
			t.Errorf("paused %t: the warning is %+v", paused, planned.Warning)
		}
	}
}

// Each notice is due at the recheck of the plan before it.
func TestNoticesFollowRechecks(t *testing.T) {
	controlPlane, cluster, _ := newTestObjects()
	yes := true
	cluster.Spec.Paused = &yes
	s := Snapshot{Now: testTime, ControlPlane: controlPlane, Cluster: cluster, Certificates: map[credentials.Purpose]Certificate{
		credentials.ClusterCA: {Expires: testTime.Add(100 * day)},
	}}
	var notices []string
	for {
		planned := Plan(s)
		message := conditions.Find(planned.Status.Conditions, clusterv1.CertificatesExpiringCondition).Message
		if _, notice, found := strings.Cut(message, "demo-ca "); found {
			message, _, _ = strings.Cut(notice, " at ")
		}
		notices = append(notices, message)
		if planned.Recheck.IsZero() {
			break
		}
		s.Now = planned.Recheck
	}
	if diff := cmp.Diff([]string{"", "expires within 30 days,", "expires within 7 days,", "expires within a day,", "expired"}, notices); diff != "" {
		t.Errorf("notices (-want +got):\n%s", diff)
	}
}

func TestCertificateExpiryMetric(t *testing.T) {
	controlPlane, cluster, _ := newTestObjects()
	ends := testTime.Add(100 * day)
	s := Snapshot{Now: testTime, ControlPlane: controlPlane, Cluster: cluster, Kubeconfig: Kubeconfig{Managed: true, Expires: ends}, Certificates: map[credentials.Purpose]Certificate{
		credentials.ClusterCA: {Expires: testTime.Add(200 * day)},
	}}
	var series []string
	for _, sample := range certificateExpiryGauge.Samples(s, plan.Outcome{}) {
		series = append(series, strings.Join(sample.Labels, " ")+" "+time.Unix(int64(sample.Value), 0).UTC().Format(time.DateOnly))
	}
	if diff := cmp.Diff([]string{"default demo kubeconfig automatic 2026-04-12", "default demo ca manual 2026-07-21"}, series); diff != "" {
		t.Errorf("series (-want +got):\n%s", diff)
	}
}

// expiringMachine has the strategy InPlaceOnly, and certificates that are due for ten days.
func expiringMachine() Snapshot {
	s := upgradedControlPlane()
	s.ControlPlane.Annotations = map[string]string{inplace.StrategyAnnotation: string(inplace.Only)}
	s.ControlPlane.Spec.Rollout.Before.CertificatesExpiryDays = 30
	s.Machines[0].Annotations = map[string]string{clusterv1.MachineCertificatesExpiryDateAnnotation: testTime.Add(20 * day).Format(time.RFC3339)}
	return s
}

func TestOneRenewalForEachExpiry(t *testing.T) {
	for _, test := range []struct {
		strategy   inplace.Strategy
		ago        time.Duration
		due, warns bool
	}{
		{inplace.Only, 335 * day, true, false},
		{inplace.Only, time.Minute, false, false},
		{inplace.IfPossible, day, false, true},
		{inplace.Replace, day, true, false},
	} {
		snapshot := expiringMachine()
		snapshot.ControlPlane.Annotations[inplace.StrategyAnnotation] = string(test.strategy)
		snapshot.Machines[0].Annotations[inplace.RenewedAnnotation] = testTime.Add(-test.ago).Format(time.RFC3339)
		s := newState(snapshot)
		if due, step := s.all[0].differs, machineCertificates(s, plan.Outcome{})[0].nextStep; due != test.due || (step != "") != test.warns {
			t.Errorf("%+v: due is %t, and the next step %q", test, due, step)
		}
	}
}

// InPlaceOnly refuses slipway rollout restart.
func TestWarningKeepsMachinesInPlace(t *testing.T) {
	s := expiringMachine()
	s.ControlPlane.Spec.Rollout.Before.CertificatesExpiryDays = 0
	if step := machineCertificates(newState(s), plan.Outcome{})[0].nextStep; !strings.HasPrefix(step, "set spec.rollout.before") {
		t.Errorf("the next step is %q", step)
	}
}

func TestOwnAuthorityPreventsRenewalInPlace(t *testing.T) {
	snapshot := expiringMachine()
	snapshot.Certificates = map[credentials.Purpose]Certificate{credentials.ClusterCA: {KeyMissing: true}}
	if s := newState(snapshot); !strings.Contains(routeOf(s, s.all[0]).Obstacle, "your own CA") {
		t.Errorf("the way is: %s", routeOf(s, s.all[0]).Way())
	}
}

// A rollback restores the old certificates, and the recorded expiry never moves back.
func TestExpiryIsReadAfterAnUpdate(t *testing.T) {
	for record, want := range map[string]int{`{"id":"a","change":"b","step":"Verifying"}`: 0, `{"id":"a","change":"b","step":"Failed","damaged":true}`: 0, "": 1} {
		s := expiringMachine()
		s.Machines[0].Annotations[inplace.RecordAnnotation], s.Machines[0].Annotations[inplace.RenewedAnnotation] = record, testTime.Format(time.RFC3339)
		s.Workload = plan.KnownValue(Workload{Pods: map[string]*corev1.PodStatus{
			"kube-apiserver-n1": {Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
		}}, testTime)
		if got := len(machinesToInspect(s)); got != want {
			t.Errorf("with the record %q, %d certificates are read", record, got)
		}
	}
}
