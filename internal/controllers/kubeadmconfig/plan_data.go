// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Keys of the Secret with the bootstrap data, by the bootstrap contract of Cluster API.
const (
	dataKey   = "value"
	formatKey = "format"
)

// ignoredAnnotation lists the fields of the KubeadmConfig that have no effect on the bootstrap data. It
// is on the Secret, because only rendering knows them; a condition shows them.
const ignoredAnnotation = "slipway.dev/ignored-fields"

// initialize creates the bootstrap data of the Machine that initializes the control plane.
func initialize(s Snapshot) plan.Decision {
	if locked := acquireLock(s); locked != nil {
		return *locked
	}
	if problem := ensureCertificates(s); problem != nil {
		return *problem
	}
	if s.Config.Spec.ClusterConfiguration.ControlPlaneEndpoint == "" && !s.Cluster.Spec.ControlPlaneEndpoint.IsValid() {
		return plan.Wait("WaitingForControlPlaneEndpoint", fmt.Sprintf("Cluster %s has no spec.controlPlaneEndpoint yet", s.Cluster.Name)).
			RecheckAt(s.Now.Add(recheckSecrets))
	}
	return createDataSecret(s, bootstrap.Init, shortLivedToken(s))
}

func startsRestoredEtcd(s Snapshot) bool {
	return isControlPlane(s) && s.Config.Annotations[clusterv1.RestoredEtcdAnnotation] != ""
}

// initializeRestored needs no lock: the restore ends the hold of one Machine only.
func initializeRestored(s Snapshot) plan.Decision {
	if joinHeld(s) || !controlPlaneInitialized(s.Cluster) {
		return restore.Hold(s.Cluster)
	}
	if problem := ensureCertificates(s); problem != nil {
		return *problem
	}
	return createDataSecret(s, bootstrap.Init, shortLivedToken(s))
}

// shortLivedToken is for kubeadm init, which would otherwise create a token that is valid for a day.
// Nothing uses it.
func shortLivedToken(s Snapshot) credentials.Token {
	if s.FreshTokenSecret == "" || len(s.Config.Spec.InitConfiguration.BootstrapTokens) > 0 {
		return credentials.Token{}
	}
	return credentials.Token{ID: tokenID(s.Config), Secret: s.FreshTokenSecret}
}

// join creates the bootstrap data of a Machine that joins an initialized control plane.
func join(s Snapshot) plan.Decision {
	if problem := ensureCertificates(s); problem != nil {
		return *problem
	}
	token, problem := joinToken(s)
	if problem != nil {
		return *problem
	}
	return createDataSecret(s, joinStepOf(s), token)
}

func joinStepOf(s Snapshot) bootstrap.Step {
	if isControlPlane(s) {
		return bootstrap.JoinControlPlane
	}
	return bootstrap.JoinWorker
}

// joinToken returns the zero token when the user has configured the discovery.
func joinToken(s Snapshot) (credentials.Token, *plan.Decision) {
	if !bootstrap.NeedsToken(s.Config.Spec) {
		return credentials.Token{}, nil
	}
	token, problem := ensureToken(s)
	if problem != nil || s.TokenSigned {
		return token, problem
	}
	age := s.Now.Sub(lifecycle.Created(s.Token.Value).Time)
	if age >= signatureTimeout {
		return token, nil
	}
	if s.ClusterInfo != nil && (signerStarts(s) || age >= signerAbsent && isControlPlane(s)) {
		return token, new(plan.Act("WaitingForTokenSignature", "", signClusterInfo(s, token)))
	}
	return token, new(plan.Wait("WaitingForTokenSignature", fmt.Sprintf("Cluster %s has not signed its public information with the bootstrap token yet", s.Cluster.Name)).
		RecheckAt(s.Now.Add(min(max(age/8, recheckSignature), recheckSoon))))
}

func createDataSecret(s Snapshot, step bootstrap.Step, token credentials.Token) plan.Decision {
	rendered, err := bootstrap.Render(renderInput(s, step, token))
	if err != nil {
		return blockInvalidConfiguration(s, err)
	}
	secret := dataSecret(s, rendered)
	if step != bootstrap.Init && token != (credentials.Token{}) {
		setTokenAnnotation(secret, token)
	}
	return plan.Act("CreatingDataSecret", "", plan.Create{Object: plan.Intent(secretKind, secret), Reason: ownerName(s) + " boots from it"})
}

// updateDataSecret renders the bootstrap data again with a new token, after the old one expired.
func updateDataSecret(s Snapshot) plan.Decision {
	if problem := ensureCertificates(s); problem != nil {
		return *problem
	}
	token, problem := ensureToken(s)
	if problem != nil {
		return *problem
	}
	rendered, err := bootstrap.Render(renderInput(s, joinStepOf(s), token))
	if err != nil {
		return blockInvalidConfiguration(s, err)
	}
	secret := dataSecret(s, rendered)
	setTokenAnnotation(secret, token)
	intent := plan.Intent(secretKind, secret)
	intent.SetUID(s.DataSecret.UID)
	if !plan.ObjectNeedsApply(secretKind, s.DataSecret, intent, plan.FieldManager(name), "") {
		return plan.Converge("DataSecretAvailable")
	}
	return plan.Act("RewritingDataSecret", "", plan.Apply{Object: intent, Reason: "the bootstrap token in it expired before the Machine joined"})
}

// settingsProblem reports settings that kubeadm would refuse, before the Machine has to wait for anything. It returns nil for
// Machines that have their data.
func settingsProblem(s Snapshot) error {
	if dataSecretCreated(s) || s.DataSecret != nil || hasHost(s.Machine) {
		return nil
	}
	step := joinStepOf(s)
	if isControlPlane(s) && !controlPlaneInitialized(s.Cluster) && canInitialize(s.Config.Spec) || startsRestoredEtcd(s) {
		step = bootstrap.Init
	}
	return bootstrap.Check("spec", renderInput(s, step, credentials.Token{}))
}

// blockInvalidConfiguration rechecks when the error may be in a Secret or in a version that the
// configuration refers to.
func blockInvalidConfiguration(s Snapshot, err error) plan.Decision {
	decision := plan.Block("InvalidConfiguration", plan.RedactText(err.Error(), plan.LiveObject(kind, s.Config)))
	hasOutsideInput := len(bootstrap.SecretKeys(s.Config.Spec)) > 0 || usesTemplates(s.Config.Spec) ||
		s.Contents[hardening.SecretName(s.Cluster.Name)][hardening.Entry] != nil
	if hasOutsideInput {
		decision = decision.RecheckAt(s.Now.Add(recheckSecrets))
	}
	return decision
}

func renderInput(s Snapshot, step bootstrap.Step, token credentials.Token) bootstrap.Input {
	endpoint := fixed.Endpoint(s.Cluster)
	network := fixed.Network(s.Cluster)
	in := bootstrap.Input{
		Spec: s.Config.Spec, Step: step, ClusterName: s.Cluster.Name, KubernetesVersion: kubernetesVersion(s),
		ControlPlaneVersion: s.ControlPlaneVersion, ControlPlaneEndpoint: bootstrap.Endpoint(endpoint.Host, endpoint.Port),
		Network: bootstrap.Network{
			PodCIDRs: network.Pods.CIDRBlocks, ServiceCIDRs: network.Services.CIDRBlocks, ServiceDomain: network.ServiceDomain,
		},
		Certificates: bootstrap.Certificates{
			ClusterCA: keyPair(s, credentials.ClusterCA), EtcdCA: keyPair(s, credentials.EtcdCA),
			FrontProxyCA: keyPair(s, credentials.FrontProxyCA), ServiceAccount: keyPair(s, credentials.ServiceAccount),
			APIServerEtcdClient: keyPair(s, credentials.APIServerEtcdClient),
		},
		RotatingAuthorities: s.Certificates[credentials.ClusterCA].Pair.Stage() != credentials.Single,

		Discovery: bootstrap.Discovery{CACertHashes: s.Certificates[credentials.ClusterCA].Hashes, CACert: s.Certificates[credentials.ClusterCA].Pair.Cert},
		Secrets:   map[bootstrap.SecretKey][]byte{},
		OnHost:    hardening.OnHosts(s.Cluster),
		// The Machine controller removes the taint when the Node has its labels.
		TaintUninitialized: true,
	}
	if token != (credentials.Token{}) {
		in.Discovery.Token, in.Discovery.TokenTTL = token.Value(), initTokenTTL
	}
	for _, key := range bootstrap.MachineSecretKeys(s.Config.Spec, s.Cluster, isControlPlane(s)) {
		if content, ok := s.Contents[key.Name][key.Key]; ok {
			in.Secrets[key] = content
		}
	}
	if startsRestoredEtcd(s) {
		in.Spec = restore.InitSpec(in.Spec)
	}
	if port := network.APIServerPort; port != 0 {
		in.Spec = *in.Spec.DeepCopy()
		setBindPort(&in.Spec, step, port)
	}
	return in
}

// setBindPort sets the port of the API server from the Cluster, unless the KubeadmConfig sets it.
func setBindPort(spec *bootstrapv1.KubeadmConfigSpec, step bootstrap.Step, port int32) {
	switch step {
	case bootstrap.Init:
		if spec.InitConfiguration.LocalAPIEndpoint.BindPort == 0 {
			spec.InitConfiguration.LocalAPIEndpoint.BindPort = port
		}
	case bootstrap.JoinControlPlane:
		if spec.JoinConfiguration.ControlPlane == nil {
			spec.JoinConfiguration.ControlPlane = &bootstrapv1.JoinControlPlane{}
		}
		if spec.JoinConfiguration.ControlPlane.LocalAPIEndpoint.BindPort == 0 {
			spec.JoinConfiguration.ControlPlane.LocalAPIEndpoint.BindPort = port
		}
	}
}

func keyPair(s Snapshot, purpose credentials.Purpose) bootstrap.KeyPair {
	pair := s.Certificates[purpose].Pair
	return bootstrap.KeyPair{Cert: pair.Cert, Key: pair.Key}
}

func dataSecret(s Snapshot, rendered bootstrap.Output) *corev1.Secret {
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.Config.Namespace, Name: s.Config.Name,
			Labels:          map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name},
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.Config, true)},
		},
		Type: clusterv1.ClusterSecretType,
		Data: map[string][]byte{dataKey: rendered.Data, formatKey: []byte(rendered.Format)},
	}
	if len(rendered.Ignored) > 0 {
		secret.Annotations = map[string]string{ignoredAnnotation: strings.Join(rendered.Ignored, "; ")}
	}
	return secret
}

func ownsSecret(s Snapshot, secret *corev1.Secret) bool {
	return metav1.IsControlledBy(secret, s.Config)
}

// maintainDataSecret keeps the token in existing bootstrap data valid, and reports a Secret of another
// owner.
func maintainDataSecret(s Snapshot) plan.Decision {
	if ownsSecret(s, s.DataSecret) {
		kept := maintainToken(s)
		if len(kept.Actions) == 0 && !hasHost(s.Machine) {
			// A user may delete the Secret before the host has read it, and Secrets are not watched.
			kept = kept.RecheckAt(plan.Earliest(kept.Recheck, s.Now.Add(recheckSecrets)))
		}
		return kept
	}
	where := fmt.Sprintf("Secret %s/%s", s.DataSecret.Namespace, s.DataSecret.Name)
	if owner := metav1.GetControllerOf(s.DataSecret); owner != nil && owner.Kind == kind.Kind && owner.Name == s.Config.Name {
		return plan.Wait("WaitingForOldDataSecret", where+" belongs to an earlier KubeadmConfig with this name and is being deleted").RecheckAt(s.Now.Add(recheckSoon))
	}
	return plan.Block("NameTaken", where+" exists already and does not belong to this KubeadmConfig, whose bootstrap data needs that name; rename or delete it").
		For(secretKind.Kind, s.DataSecret.Name).RecheckAt(s.Now.Add(recheckSecrets))
}

// requiredPurposes returns the key pairs for the bootstrap data. Workers need only the cluster's CA.
func requiredPurposes(s Snapshot) []credentials.Purpose {
	if !isControlPlane(s) {
		return []credentials.Purpose{credentials.ClusterCA}
	}
	return credentials.Required(s.Config.Spec.ClusterConfiguration)
}

// createsCertificates reports whether this controller creates the missing certificates. A control-plane
// object creates them if there is one. Otherwise the Machine with the lock does, so that two Machines
// never do at the same time.
func createsCertificates(s Snapshot) bool {
	return !s.Cluster.Spec.ControlPlaneRef.IsDefined() && !controlPlaneInitialized(s.Cluster) && holdsLock(s)
}

// ensureCertificates creates the missing certificates, or explains why one cannot be used; nil when all
// can.
func ensureCertificates(s Snapshot) *plan.Decision {
	if problem := unusableCertificate(s); problem != nil {
		return problem
	}
	var creates []plan.Action
	for _, purpose := range requiredPurposes(s) {
		switch {
		case !s.Certificates[purpose].Missing:
		case len(s.FreshPairs[purpose].Cert) > 0:
			creates = append(creates, createCertificate(s, purpose))
		case s.Cluster.Spec.ControlPlaneRef.IsDefined() && !controlPlaneInitialized(s.Cluster):
			return new(plan.Wait("WaitingForCertificates", fmt.Sprintf("%s does not exist yet; %s %s creates it",
				certificateSecretName(s, purpose), s.Cluster.Spec.ControlPlaneRef.Kind, s.Cluster.Spec.ControlPlaneRef.Name)).
				For(secretKind.Kind, credentials.SecretName(s.Cluster.Name, purpose)).RecheckAt(s.Now.Add(recheckInterval(s))))
		default:
			return blockOnCertificate(s, purpose, "CertificateMissing",
				certificateSecretName(s, purpose)+" does not exist any more, and the control plane depends on it; "+
					credentials.HowToRestore(s.Cluster, purpose))
		}
	}
	if len(creates) == 0 {
		return nil
	}
	return new(plan.Act("CreatingCertificates", "", creates...))
}

func blockOnCertificate(s Snapshot, purpose credentials.Purpose, reason, message string) *plan.Decision {
	return new(plan.Block(reason, message).For(secretKind.Kind, credentials.SecretName(s.Cluster.Name, purpose)).RecheckAt(s.Now.Add(recheckSecrets)))
}

// certificateSecretName names the Secret of a pair in messages.
func certificateSecretName(s Snapshot, purpose credentials.Purpose) string {
	return fmt.Sprintf("Secret %s/%s", s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, purpose))
}

// unusableCertificate explains why a certificate cannot be used and cannot be created here either; nil
// when there is none such.
func unusableCertificate(s Snapshot) *plan.Decision {
	for _, purpose := range requiredPurposes(s) {
		certificate := s.Certificates[purpose]
		switch {
		case certificate.Problem != "":
			return blockOnCertificate(s, purpose, "InvalidCertificate", certificate.Problem)
		case certificate.StaleOwner != "":
			return new(plan.Wait("WaitingForOldCertificates", fmt.Sprintf("%s belongs to an earlier cluster with this name (%s) and is deleted with that owner; delete the owner if it still exists",
				certificateSecretName(s, purpose), certificate.StaleOwner)).RecheckAt(s.Now.Add(recheckInterval(s))))
		case certificate.Missing && credentials.SuppliedByUser(s.Config.Spec.ClusterConfiguration, purpose):
			return blockOnCertificate(s, purpose, "CertificateMissing", fmt.Sprintf("%s does not exist; create it with %s and %s of the external etcd",
				certificateSecretName(s, purpose), credentials.CertKey, credentials.KeyKey))
		}
	}
	return nil
}

func createCertificate(s Snapshot, purpose credentials.Purpose) plan.Action {
	secret := credentials.PairSecret(s.Cluster.Namespace, s.Cluster.Name, purpose, s.FreshPairs[purpose])
	secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(clusterKind, s.Cluster, false)}
	return plan.Create{Object: plan.Intent(secretKind, secret), Reason: "the control plane needs it, and no control-plane object creates it"}
}

func usesTemplates(spec bootstrapv1.KubeadmConfigSpec) bool {
	return slices.ContainsFunc(spec.Files, func(f bootstrapv1.File) bool { return f.ContentFormat == bootstrapv1.FileContentFormatTemplate })
}
