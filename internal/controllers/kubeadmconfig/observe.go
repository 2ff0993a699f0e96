// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Snapshot holds everything that a plan for a KubeadmConfig depends on. It includes secrets, because
// the bootstrap data contains them.
type Snapshot struct {
	Now    time.Time
	Config *bootstrapv1.KubeadmConfig
	// Owner is nil when no object has claimed the KubeadmConfig.
	Owner *Owner
	// Machine is nil when the owner does not exist or is of another kind.
	Machine *clusterv1.Machine
	// Pool is set instead of Machine when the owner is a MachinePool.
	Pool *clusterv1.MachinePool
	// Cluster is nil when it does not exist.
	Cluster *clusterv1.Cluster
	// ControlPlaneVersion is the lowest version in the control plane. It is read only for file
	// templates.
	ControlPlaneVersion string

	// The following fields are read uncached, and only when a plan needs them.

	// Lock is the ConfigMap that names the Machine that initializes the control plane.
	Lock *Lock
	// Certificates are the key pairs for the bootstrap data.
	Certificates map[credentials.Purpose]Certificate
	// FreshPairs are generated key pairs for certificates that are missing and that this controller
	// creates.
	FreshPairs map[credentials.Purpose]credentials.Pair
	// Contents are the data of the Secrets that the spec refers to, by name. Missing Secrets have no
	// entry.
	Contents map[string]map[string][]byte
	// DataSecret is the Secret with the bootstrap data; nil when there is none.
	DataSecret *corev1.Secret
	// Token is the Secret with the bootstrap token in the workload cluster; its value is nil when there
	// is none.
	Token plan.Known[*corev1.Secret]
	// Connecting is true while there is no connection to the workload cluster. An event follows when
	// there is one.
	Connecting bool
	// TokenSigned is true when the workload cluster has signed its public information with the token.
	// It is read only until the bootstrap data exists.
	TokenSigned bool
	// ClusterInfo is that information while the signature is missing; nil if it cannot be read.
	ClusterInfo *corev1.ConfigMap
	// FreshTokenSecret is a generated secret for a token that does not exist yet.
	FreshTokenSecret string
	LastFailure      *plan.Failure
}

// Owner identifies the owner of a KubeadmConfig.
type Owner struct {
	Kind, Name string
	UID        types.UID
}

// Lock is the lock for the initialization of a control plane.
type Lock struct {
	UID types.UID
	// OwnedByCluster is false for an unrelated ConfigMap with the name of the lock.
	OwnedByCluster bool
	// StaleOwner is the owner of a lock that an earlier cluster with the same name left behind, as for
	// a Certificate.
	StaleOwner string
	// Machine is the name of the Machine that holds the lock; empty when it cannot be parsed.
	Machine string
	// MachineExists is true while a Machine with that name exists.
	MachineExists bool
}

// Certificate is one of the cluster's key pairs, as read from its Secret.
type Certificate struct {
	Missing bool
	// StaleOwner is the owner of a Secret that an earlier cluster with the same name left behind. The
	// garbage collector deletes that Secret. Empty for all others.
	StaleOwner string
	Pair       credentials.Pair
	// Problem explains why the pair cannot be used; empty when it can.
	Problem string
	// Hashes are kubeadm's hashes of the cluster's CA, which joining hosts verify.
	Hashes []string
}

// observer remembers the KubeadmConfigs whose token or lock is known to be gone, so that a settled
// KubeadmConfig causes no requests. A new process checks each of them once more.
type observer struct {
	withoutToken, withoutLock configSet
}

// configSet has the UIDs of KubeadmConfigs by key.
type configSet struct{ uids sync.Map }

func (c *configSet) has(config *bootstrapv1.KubeadmConfig) bool {
	uid, _ := c.uids.Load(client.ObjectKeyFromObject(config))
	return uid == config.UID
}

func (c *configSet) add(config *bootstrapv1.KubeadmConfig) {
	c.uids.Store(client.ObjectKeyFromObject(config), config.UID)
}

func (o *observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	config := &bootstrapv1.KubeadmConfig{}
	if err := reader.Get(ctx, key, config); err != nil {
		o.withoutToken.uids.Delete(key)
		o.withoutLock.uids.Delete(key)
		return s, client.IgnoreNotFound(err)
	}
	s.Config = config
	if err := observeOwners(ctx, reader, &s); err != nil {
		return s, err
	}
	if s.Machine == nil {
		var err error
		if ownedByPool(s) {
			err = observePool(ctx, reader, &s)
		}
		if err == nil && s.Pool == nil {
			s.Cluster, err = engine.PausedCluster(ctx, reader, config)
		}
		return s, err
	}
	reads := requiredObjects(s)
	if reads.data {
		if err := observeData(ctx, reader, &s); err != nil {
			return s, err
		}
	}
	if reads.lock && !(controlPlaneInitialized(s.Cluster) && o.withoutLock.has(config)) {
		if err := observeLock(ctx, reader, &s); err != nil {
			return s, err
		}
		if controlPlaneInitialized(s.Cluster) && s.Lock == nil {
			o.withoutLock.add(config)
		}
	}
	token := needsToken(s) && !(tokenObsolete(s) && o.withoutToken.has(config))
	if token {
		if err := observeToken(ctx, reader, &s); err != nil {
			return s, err
		}
		if tokenObsolete(s) && s.Token.OK() && (s.Token.Value == nil || !isOurToken(config, s.Token.Value)) {
			o.withoutToken.add(config)
		}
	}
	if !reads.data || !needsRendering(s) {
		return s, nil
	}
	if !token {
		// kubeadm init always creates a token, so it gets one too.
		if err := generateTokenSecret(&s); err != nil {
			return s, err
		}
	}
	return s, observeRenderInputs(ctx, reader, &s)
}

// observeOwners reads the Machine and the Cluster.
func observeOwners(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	s.Owner = ownerOf(s.Config)
	if s.Owner == nil || s.Owner.Kind != machineKind.Kind {
		return nil
	}
	machine := &clusterv1.Machine{}
	err := reader.Get(ctx, engine.Key{Namespace: s.Config.Namespace, Name: s.Owner.Name}, machine)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read Machine: %w", err)
	}
	if machine.UID != s.Owner.UID {
		// Another Machine reuses the name. It gets a KubeadmConfig of its own.
		return nil
	}
	s.Machine = machine
	cluster := &clusterv1.Cluster{}
	err = reader.Get(ctx, engine.Key{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}, cluster)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read Cluster: %w", err)
	}
	s.Cluster = cluster
	return nil
}

// getUncached reads an object from the API server; found is false when it does not exist.
func getUncached(ctx context.Context, reader engine.Reader, key engine.Key, object client.Object, options ...client.GetOption) (found bool, err error) {
	err = reader.APIReader().Get(ctx, key, object, options...)
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read %T %s: %w", object, key, err)
	}
	return true, nil
}

// observeData reads the bootstrap data. Only the API server can show that recorded data is lost.
func observeData(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	var options []client.GetOption
	if !dataSecretCreated(*s) {
		options = append(options, engine.Watched())
	}
	data := &corev1.Secret{}
	found, err := getUncached(ctx, reader, client.ObjectKeyFromObject(s.Config), data, options...)
	if found {
		s.DataSecret = data
	}
	return err
}

// observeLock asks the API server if the lock would permit data for kubeadm init. Any other stale answer is harmless:
// only one create succeeds, and a delete names the UID.
func observeLock(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	err := readLock(ctx, reader, s, engine.Watched())
	if err != nil || s.Lock == nil || s.DataSecret != nil || controlPlaneInitialized(s.Cluster) {
		return err
	}
	s.Lock = nil
	return readLock(ctx, reader, s, engine.Fresh())
}

func readLock(ctx context.Context, reader engine.Reader, s *Snapshot, option client.GetOption) error {
	configMap := &corev1.ConfigMap{}
	found, err := getUncached(ctx, reader, engine.Key{Namespace: s.Cluster.Namespace, Name: lockName(s.Cluster)}, configMap, option)
	if err != nil || !found {
		return err
	}
	s.Lock = &Lock{UID: configMap.UID, OwnedByCluster: isOwner(configMap, s.Cluster.UID), Machine: lockHolder(configMap)}
	if earlier := credentials.StaleOwner(configMap, s.Cluster.UID); earlier != nil {
		s.Lock.StaleOwner = fmt.Sprintf("%s %s with UID %s", earlier.Kind, earlier.Name, earlier.UID)
	}
	if s.Lock.Machine == "" {
		return nil
	}
	key := engine.Key{Namespace: s.Cluster.Namespace, Name: s.Lock.Machine}
	err = reader.Get(ctx, key, &clusterv1.Machine{})
	switch {
	case err == nil:
		s.Lock.MachineExists = true
	case apierrors.IsNotFound(err):
		// The cache may be stale, and a wrong answer would let a second Machine initialize.
		s.Lock.MachineExists, err = getUncached(ctx, reader, key, &clusterv1.Machine{})
	}
	if err != nil {
		return fmt.Errorf("read Machine that holds the init lock: %w", err)
	}
	return nil
}

// observeToken reads the token of this KubeadmConfig, or generates the secret for a new one. The
// generated secret counts only once the workload cluster has stored it.
func observeToken(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	now := reader.Now()
	if reader.Workloads() == nil {
		s.Token, s.Connecting = plan.Unknown[*corev1.Secret](engine.ErrNotConnected, now), true
		return nil
	}
	workload, err := reader.Workloads().Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		s.Token, s.Connecting = plan.Unknown[*corev1.Secret](err, now), errors.Is(err, engine.ErrNotConnected)
		return nil
	}
	secret := &corev1.Secret{}
	err = workload.Get(ctx, tokenKey(currentTokenID(*s)), secret)
	switch {
	case err == nil:
		s.Token = plan.KnownValue(secret, now)
		s.TokenSigned = tokenInUse(*s)
		if !s.TokenSigned {
			observeSignature(ctx, workload, s)
		}
		return nil
	case !apierrors.IsNotFound(err):
		s.Token = plan.Unknown[*corev1.Secret](err, now)
		return nil
	}
	s.Token = plan.KnownValue[*corev1.Secret](nil, now)
	return generateTokenSecret(s)
}

func generateTokenSecret(s *Snapshot) error {
	token, err := credentials.NewToken(rand.Reader)
	if err != nil {
		return err
	}
	s.FreshTokenSecret = token.Secret
	return nil
}

// observeSignature reads whether the workload cluster has signed its public information with the token,
// so that a joining host can trust it. An error counts as "not yet"; a later reconcile reads it again.
func observeSignature(ctx context.Context, workload client.Reader, s *Snapshot) {
	information := &corev1.ConfigMap{}
	key := client.ObjectKey{Namespace: metav1.NamespacePublic, Name: "cluster-info"}
	if err := workload.Get(ctx, key, information); err != nil {
		return
	}
	_, s.TokenSigned = information.Data[credentials.Token{ID: currentTokenID(*s)}.SignatureKey()]
	if !s.TokenSigned {
		s.ClusterInfo = information
	}
}

// observeRenderInputs reads the certificates, files and versions for the bootstrap data.
func observeRenderInputs(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	controlPlane, err := controlPlaneUID(ctx, reader, *s)
	if err != nil {
		return err
	}
	s.Certificates, s.Contents = map[credentials.Purpose]Certificate{}, map[string]map[string][]byte{}
	for _, purpose := range requiredPurposes(*s) {
		certificate, err := observeCertificate(ctx, reader, *s, purpose, controlPlane)
		if err != nil {
			return err
		}
		s.Certificates[purpose] = certificate
	}
	if err := generateMissingPairs(s); err != nil {
		return err
	}
	for _, secretKey := range bootstrap.MachineSecretKeys(s.Config.Spec, s.Cluster, isControlPlane(*s)) {
		if _, read := s.Contents[secretKey.Name]; read {
			continue
		}
		secret := &corev1.Secret{}
		found, err := getUncached(ctx, reader, engine.Key{Namespace: s.Config.Namespace, Name: secretKey.Name}, secret)
		if err != nil {
			return err
		}
		if found {
			s.Contents[secretKey.Name] = secret.Data
		}
	}
	return observeControlPlaneVersion(ctx, reader, s)
}

// controlPlaneUID returns the UID of the KubeadmControlPlane that may own the cluster's certificates;
// empty when there is none. The owner reference of a control-plane Machine is certain, while the
// cached object may be stale.
func controlPlaneUID(ctx context.Context, reader engine.Reader, s Snapshot) (types.UID, error) {
	if owner := metav1.GetControllerOf(ownerObject(s)); owner != nil && owner.Kind == controlPlaneKind {
		return owner.UID, nil
	}
	ref := s.Cluster.Spec.ControlPlaneRef
	if ref.Kind != controlPlaneKind {
		return "", nil
	}
	object, err := reader.Contract(ctx, "ControlPlane", contract.RefFrom(ref), s.Cluster.Namespace)
	switch {
	case err == nil:
		return object.GetUID(), nil
	case apierrors.IsNotFound(err), errors.Is(err, engine.ErrNoProvider):
		return "", nil
	default:
		return "", fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
	}
}

func observeCertificate(ctx context.Context, reader engine.Reader, s Snapshot, purpose credentials.Purpose, controlPlane types.UID) (Certificate, error) {
	secret := &corev1.Secret{}
	key := engine.Key{Namespace: s.Cluster.Namespace, Name: credentials.SecretName(s.Cluster.Name, purpose)}
	var options []client.GetOption
	if authorities.Pending(s.Cluster) {
		// An option bypasses the engine's cache of Secrets, which misses the writes of other processes and writes that arrive
		// after their timeout. A Machine with the keys of an earlier step would count as replaced.
		options = append(options, &client.GetOptions{})
	}
	found, err := getUncached(ctx, reader, key, secret, options...)
	if err != nil {
		return Certificate{}, err
	}
	if !found {
		return Certificate{Missing: true}, nil
	}
	if earlier := credentials.StaleOwner(secret, s.Cluster.UID, controlPlane); earlier != nil {
		return Certificate{StaleOwner: fmt.Sprintf("%s %s with UID %s", earlier.Kind, earlier.Name, earlier.UID)}, nil
	}
	pair, err := credentials.PairFromSecret(secret, purpose, s.Now)
	if err != nil {
		return Certificate{Problem: err.Error()}, nil
	}
	if purpose == credentials.ServiceAccount && s.Contents != nil {
		s.Contents[key.Name] = secret.Data // it has the safe defaults too, which a second read could miss
	}
	certificate := Certificate{Pair: pair}
	if purpose == credentials.ClusterCA {
		if certificate.Hashes, err = credentials.CACertHashes(pair.Cert); err != nil {
			certificate.Problem = err.Error()
		}
	}
	return certificate, nil
}

// generateMissingPairs generates keys for the missing certificates that this controller creates. It
// generates none while another certificate is unusable, because keys are expensive and the plan could
// not use them.
func generateMissingPairs(s *Snapshot) error {
	if !createsCertificates(*s) || unusableCertificate(*s) != nil {
		return nil
	}
	missing := slices.DeleteFunc(requiredPurposes(*s), func(purpose credentials.Purpose) bool { return !s.Certificates[purpose].Missing })
	var err error
	s.FreshPairs, err = credentials.NewPairs(s.Config, s.Config.Spec.ClusterConfiguration, missing, s.Now, rand.Reader)
	return err
}

// observeControlPlaneVersion reads the version of the control plane for file templates. If the control
// plane cannot be read, the version stays empty and rendering reports the problem.
func observeControlPlaneVersion(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if !usesTemplates(s.Config.Spec) || !s.Cluster.Spec.ControlPlaneRef.IsDefined() {
		return nil
	}
	object, err := reader.Contract(ctx, "ControlPlane", contract.RefFrom(s.Cluster.Spec.ControlPlaneRef), s.Cluster.Namespace)
	if apierrors.IsNotFound(err) || errors.Is(err, engine.ErrNoProvider) || errors.Is(err, engine.ErrNotListed) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read control plane: %w", err)
	}
	s.ControlPlaneVersion = machines.LowestVersion(object.RunningVersions())
	if s.ControlPlaneVersion == "" {
		s.ControlPlaneVersion = object.DesiredVersion()
	}
	return nil
}
