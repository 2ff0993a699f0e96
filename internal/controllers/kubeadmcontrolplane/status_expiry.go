// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

const day = 24 * time.Hour

// expiryNotices are the times before the expiry of a certificate at which a warning begins or becomes more urgent. Each one
// changes the message, and so causes another event.
var expiryNotices = []struct {
	before time.Duration
	text   string
}{
	{day, "within a day"}, {7 * day, "within 7 days"}, {30 * day, "within 30 days"},
}

// renewalLimit is how long a rollout may take to renew certificates before a warning begins.
const renewalLimit = day

// expiringCertificate is a certificate without which the cluster stops, or the certificates of all Machines together.
type expiringCertificate struct {
	// name identifies it in the metric. subject and verb begin a sentence about it.
	name, subject, verb string
	expires             time.Time
	// renewal says when a controller renews it; empty when a user has to follow nextStep.
	renewal, nextStep string
	// recheck is when the renewal begins or counts as overdue; zero for neither.
	recheck time.Time
}

// expiringCertificates returns the certificates with a known expiry, the first to expire first. An unreadable certificate is
// not among them: CertificatesAvailable and the outcome report it.
func expiringCertificates(s *state, outcome plan.Outcome) []expiringCertificate {
	if s.Cluster == nil || s.Cluster.DeletionTimestamp != nil || s.ControlPlane.DeletionTimestamp != nil {
		return nil
	}
	all := append(machineCertificates(s, outcome), authorityCertificates(s)...)
	all = append(all, kubeconfigCertificate(s)...)
	slices.SortStableFunc(all, func(a, b expiringCertificate) int { return a.expires.Compare(b.expires) })
	return all
}

// machineCertificates returns the certificates that kubeadm creates on the Machines. All of a Machine expire together.
func machineCertificates(s *state, outcome plan.Outcome) []expiringCertificate {
	certificates := expiringCertificate{name: "machines", verb: "expire"}
	var names []string
	for _, machine := range s.active {
		expires, known := machineExpiry(s, machine)
		if !known || lastsAsLongAsAuthority(s, expires) {
			continue
		}
		certificates.expires = plan.Earliest(certificates.expires, expires)
		if expiryNotice(s.Now, expires) != "" {
			names = append(names, machine.Name)
		}
	}
	if certificates.expires.IsZero() {
		return nil
	}
	certificates.subject = "the certificates of Machine " + plan.JoinFirst(names, 3, ", ")
	if len(names) > 1 {
		certificates.subject = "the certificates of Machines " + plan.JoinFirst(names, 3, ", ")
	}
	renewMachineCertificates(s, outcome, &certificates)
	return []expiringCertificate{certificates}
}

// renewMachineCertificates decides whether a rollout renews the certificates of the Machines in time.
func renewMachineCertificates(s *state, outcome plan.Outcome, certificates *expiringCertificate) {
	const field = "spec.rollout.before.certificatesExpiryDays"
	days := time.Duration(s.ControlPlane.Spec.Rollout.Before.CertificatesExpiryDays)
	due := certificates.expires.Add(-days * day)
	paused, cause := lifecycle.Paused(s.Cluster, s.ControlPlane)
	strategy, _ := inplace.StrategyOf(s.ControlPlane)
	onHosts := slices.ContainsFunc(s.Machines, repair.OnHost)
	switch {
	case !s.Now.Before(certificates.expires):
		certificates.nextStep = "renew them with slipway repair machine, or on the host with \"kubeadm certs renew all\" and a restart; " +
			"see docs/guides/certificates.md"
	case paused:
		certificates.nextStep = "no rollout renews them while " + cause + "; resume it"
	case s.Certificates[credentials.ClusterCA].KeyMissing:
		certificates.nextStep = "your own CA signs them; put new ones into the files of spec.kubeadmConfigSpec, and " + replaceMachinesStep(s)
	case days == 0 && (strategy != inplace.Replace || onHosts || slices.ContainsFunc(s.Machines, volumes.Held)):
		certificates.nextStep = "set " + field + " to 30, so that a rollout renews them now and in future"
	case days == 0:
		certificates.nextStep = replaceMachinesStep(s) + ", and set " + field + ", so that a rollout renews the next ones"
	case s.Now.Before(due):
		certificates.renewal, certificates.recheck = fmt.Sprintf("a rollout renews them after %s (%s)", due.UTC().Format(time.RFC3339), field), due
	case hostInMaintenance(s) != "":
		certificates.nextStep = "their renewal has to wait: " + hostInMaintenance(s)
	case windows.IsHold(outcome.Reason) && expiryNotice(s.Now, certificates.expires) == "":
		certificates.renewal = "a rollout renews them in the next maintenance window, or 30 days before they expire"
	case slices.ContainsFunc(s.active, s.renewedInVain):
		certificates.nextStep = "their expiry has not changed with an update in place; check them on the host with \"kubeadm certs check-expiration\", " +
			"or remove the annotation " + inplace.RenewedAnnotation + " from the Machine for another update"
	case onHosts && awaitsHost(s) && (outcome.Kind == plan.Blocked || !s.Now.Before(rolloutStart(s).Add(renewalLimit))):
		certificates.nextStep = spareHostStep(s)
	case outcome.Kind == plan.Blocked:
		certificates.nextStep = "the rollout that renews them is blocked: " + outcome.Message
	case s.Now.Before(rolloutStart(s).Add(renewalLimit)):
		certificates.renewal, certificates.recheck = "a rollout renews them now", rolloutStart(s).Add(renewalLimit)
	default:
		certificates.nextStep = fmt.Sprintf("the rollout that renews them has not finished since %s (%s)",
			rolloutStart(s).UTC().Format(time.RFC3339), cmp.Or(s.unreachable, causeMessage(s, outcome)))
	}
}

// awaitsHost reports whether the successor of an outdated Machine has not got as far as its bootstrap.
func awaitsHost(s *state) bool {
	return len(s.outdated) > 0 && slices.ContainsFunc(s.active, func(machine *machineState) bool { return !hasHost(machine.Machine) })
}

// spareHostStep offers the strategy only if it would keep the Machines.
func spareHostStep(s *state) string {
	const step = "their new Machine has not started: if no Host is free, add one with \"slipway host add\""
	if slices.ContainsFunc(s.outdated, func(machine *machineState) bool { return routeOf(s, machine).Obstacle != "" }) {
		return step
	}
	return fmt.Sprintf("%s, or update the Machines of KubeadmControlPlane %s in place with %s",
		step, s.ControlPlane.Name, inplace.HowToChoose(s.ControlPlane, inplace.IfPossible))
}

// renewedInVain allows some time to read the new expiry.
func (s *state) renewedInVain(machine *machineState) bool {
	_, due := certificatesDue(s, machine)
	renewed := renewedSince(s, machine, due)
	return !due.IsZero() && !renewed.IsZero() && s.Now.Sub(renewed) > time.Hour
}

// rolloutStart returns when the rollout in progress began, which may be now.
func rolloutStart(s *state) time.Time {
	rolling := conditions.Find(s.ControlPlane.Status.Conditions, clusterv1.RollingOutCondition)
	if rolling == nil || rolling.Status != metav1.ConditionTrue {
		return s.Now
	}
	return rolling.LastTransitionTime.Time
}

func replaceMachinesStep(s *state) string {
	return fmt.Sprintf("replace the Machines with \"slipway rollout restart kubeadmcontrolplane/%s -n %s\"", s.ControlPlane.Name, s.ControlPlane.Namespace)
}

// authorityCertificates returns the certificate authorities, and the user's client certificate for an external etcd.
func authorityCertificates(s *state) []expiringCertificate {
	var all []expiringCertificate
	for _, purpose := range requiredPurposes(s.ControlPlane) {
		certificate := s.Certificates[purpose]
		if certificate.Expires.IsZero() {
			continue
		}
		subject, nextStep := "the certificate authority in ", authorityStep(s, certificate)
		switch {
		case purpose == credentials.APIServerEtcdClient:
			subject, nextStep = "the client certificate for the external etcd in ", "put a new one into the Secret, and "+replaceMachinesStep(s)
		case credentials.SuppliedByUser(s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration, purpose):
			nextStep = "put the new CA of the external etcd into the Secret, and " + replaceMachinesStep(s)
		case certificate.KeyMissing:
			nextStep = fmt.Sprintf("its key is kept elsewhere: sign a new certificate for the same key there, put it into the Secret as %s, and %s", credentials.CertKey, replaceMachinesStep(s))
		}
		all = append(all, expiringCertificate{
			name: string(purpose), subject: subject + certificateSecretName(s.Snapshot, purpose), verb: "expires", expires: certificate.Expires, nextStep: nextStep,
		})
	}
	return all
}

// authorityStep explains how to replace an authority whose key is in the management cluster.
func authorityStep(s *state, certificate Certificate) string {
	if !s.stackedEtcd || !s.Now.Before(certificate.Expires) {
		// A rotation would be refused.
		return "sign a new certificate for the same key, as docs/guides/certificates.md describes"
	}
	return fmt.Sprintf("replace the CAs with \"slipway rotate authorities %s -n %s\"", s.Cluster.Name, s.Cluster.Namespace)
}

// lastsAsLongAsAuthority reports whether only a new authority can renew a certificate. Another one of the same authority would
// expire no later.
func lastsAsLongAsAuthority(s *state, expires time.Time) bool {
	authority := s.Certificates[credentials.ClusterCA].Expires
	return !authority.IsZero() && !expires.Before(authority)
}

// kubeconfigCertificate returns the client certificate of the admin kubeconfig, with which the controllers connect too.
func kubeconfigCertificate(s *state) []expiringCertificate {
	authority := s.Certificates[credentials.ClusterCA]
	if s.Kubeconfig.Expires.IsZero() || lastsAsLongAsAuthority(s, s.Kubeconfig.Expires) {
		return nil
	}
	certificate := expiringCertificate{
		name: "kubeconfig", verb: "expires", expires: s.Kubeconfig.Expires,
		subject: fmt.Sprintf("the client certificate in Secret %s/%s", s.Cluster.Namespace, credentials.KubeconfigSecretName(s.Cluster.Name)),
	}
	paused, cause := lifecycle.Paused(s.Cluster, s.ControlPlane)
	switch {
	case !s.Kubeconfig.Managed || authority.KeyMissing:
		certificate.nextStep = fmt.Sprintf("put a new admin kubeconfig into the Secret under the key %s", credentials.KubeconfigKey)
	case paused:
		certificate.nextStep = "it is not renewed while " + cause + "; resume it"
	default:
		certificate.renewal = "the control plane renews it"
	}
	return []expiringCertificate{certificate}
}

// expiryNotice returns how soon a certificate expires; empty when there is much time left.
func expiryNotice(now, expires time.Time) string {
	for _, notice := range expiryNotices {
		if expires.Before(now.Add(notice.before)) {
			return notice.text
		}
	}
	return ""
}

// message is empty when there is much time left.
func (c expiringCertificate) message(now time.Time) string {
	notice, at := expiryNotice(now, c.expires), c.expires.UTC().Format(time.RFC3339)
	switch {
	case notice == "":
		return ""
	case !now.Before(c.expires):
		return fmt.Sprintf("%s expired at %s; %s%s", c.subject, at, c.renewal, c.nextStep)
	default:
		return fmt.Sprintf("%s %s %s, at %s; %s%s", c.subject, c.verb, notice, at, c.renewal, c.nextStep)
	}
}

// certificatesExpiringCondition warns about certificates that only a user can renew; nil while no expiry is known.
func certificatesExpiringCondition(s *state, outcome plan.Outcome) *metav1.Condition {
	const condition = clusterv1.CertificatesExpiringCondition
	all := expiringCertificates(s, outcome)
	if len(all) == 0 {
		return nil
	}
	var warnings, renewals []string
	for _, certificate := range all {
		switch message := certificate.message(s.Now); {
		case message == "":
		case certificate.renewal != "":
			renewals = append(renewals, message)
		default:
			warnings = append(warnings, message)
		}
	}
	switch {
	case len(warnings) > 0 && slices.ContainsFunc(all, func(c expiringCertificate) bool { return c.renewal == "" && !s.Now.Before(c.expires) }):
		return new(conditions.True(condition, clusterv1.CertificatesExpiredReason, strings.Join(warnings, "\n")))
	case len(warnings) > 0:
		return new(conditions.True(condition, clusterv1.CertificatesExpiringReason, strings.Join(warnings, "\n")))
	case len(renewals) > 0:
		return new(conditions.False(condition, clusterv1.RenewalScheduledReason, strings.Join(renewals, "\n")))
	default:
		return new(conditions.False(condition, clusterv1.NotExpiringReason, ""))
	}
}

// expiryWarning returns the warning for the condition, so that an event has the same words. Its key leaves out the names
// of Machines and the cause of a stalled rollout, which may change in each reconcile.
func expiryWarning(s *state, outcome plan.Outcome, list []metav1.Condition) plan.Warning {
	condition := conditions.Find(list, clusterv1.CertificatesExpiringCondition)
	if condition == nil || condition.Status != metav1.ConditionTrue {
		return plan.Warning{}
	}
	var notices []string
	for _, certificate := range expiringCertificates(s, outcome) {
		notice := expiryNotice(s.Now, certificate.expires)
		if !s.Now.Before(certificate.expires) {
			notice = "expired"
		}
		if notice != "" && certificate.renewal == "" {
			notices = append(notices, certificate.name+" "+notice)
		}
	}
	return plan.Warning{Reason: condition.Reason, Message: condition.Message, Key: strings.Join(notices, ", ")}
}

// nextExpiryNotice returns when the message about a certificate changes without any other event.
func nextExpiryNotice(s *state, outcome plan.Outcome) time.Time {
	var next time.Time
	add := func(at time.Time) {
		if at.After(s.Now) {
			next = plan.Earliest(next, at)
		}
	}
	for _, certificate := range expiringCertificates(s, outcome) {
		add(certificate.recheck)
		add(certificate.expires)
		for _, notice := range expiryNotices {
			// At the exact time the notice does not apply yet.
			add(certificate.expires.Add(time.Second - notice.before))
		}
	}
	return next
}
