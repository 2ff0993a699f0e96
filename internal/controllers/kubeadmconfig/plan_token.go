// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// tokenAnnotation on a Secret with bootstrap data holds the ID of the bootstrap token in it. Data for the
// initialization has none.
const tokenAnnotation = "slipway.dev/bootstrap-token"

func hasTokenAnnotation(data *corev1.Secret) bool {
	_, ok := data.Annotations[tokenAnnotation]
	return ok
}

func setTokenAnnotation(data *corev1.Secret, token credentials.Token) {
	metav1.SetMetaDataAnnotation(&data.ObjectMeta, tokenAnnotation, token.ID)
}

// tokenObsolete reports whether the Machine needs no token any more.
func tokenObsolete(s Snapshot) bool { return isDeleting(s) || hasNode(s) }

// needsToken reports whether a plan depends on the token. It uses the bootstrap data, so that has to be
// read before. No object records which tokens exist, so an obsolete token is looked up until it is
// known to be deleted.
func needsToken(s Snapshot) bool {
	if s.Machine == nil || s.Cluster == nil || !controlPlaneInitialized(s.Cluster) {
		return false
	}
	paused, _ := lifecycle.Paused(s.Cluster, s.Config)
	switch {
	case paused:
		return false
	case tokenObsolete(s):
		return s.Cluster.DeletionTimestamp == nil && bootstrap.NeedsToken(s.Config.Spec)
	case s.DataSecret != nil:
		return hasTokenAnnotation(s.DataSecret)
	default:
		return needsRendering(s) && bootstrap.NeedsToken(s.Config.Spec) && !startsRestoredEtcd(s)
	}
}

// tokenID derives the public half of the token from the first UID, so that a repeated attempt finds the token
// of the first one.
func tokenID(config *bootstrapv1.KubeadmConfig) string {
	return deriveTokenID(string(lifecycle.FirstUID(config)))
}

// currentTokenID returns the ID of the token for a join.
func currentTokenID(s Snapshot) string {
	if s.Pool != nil {
		return deriveTokenID(fmt.Sprintf("%s/%d", lifecycle.FirstUID(s.Config), poolTokenExpiry(s).Unix()))
	}
	return tokenID(s.Config)
}

// tokenInUse reports whether bootstrap data with the current token was created.
func tokenInUse(s Snapshot) bool {
	if s.Pool != nil {
		return s.DataSecret != nil && s.DataSecret.Annotations[tokenAnnotation] == currentTokenID(s)
	}
	return statusHasData(s.Config)
}

func deriveTokenID(seed string) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789"
	sum := sha256.Sum256([]byte("bootstrap-token\x00" + seed))
	id := make([]byte, 6)
	for i := range id {
		id[i] = alphabet[int(sum[i])%len(alphabet)]
	}
	return string(id)
}

func tokenKey(id string) types.NamespacedName {
	return types.NamespacedName{Namespace: credentials.TokenNamespace, Name: credentials.Token{ID: id}.SecretName()}
}

func clusterKey(s Snapshot) types.NamespacedName {
	return types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}
}

// tokenDescription is stored in the token, and identifies the tokens of this controller. The text must
// not change.
func tokenDescription(config *bootstrapv1.KubeadmConfig) string {
	return fmt.Sprintf("Slipway made this for KubeadmConfig %s/%s (%s), until its node has joined", config.Namespace, config.Name, lifecycle.FirstUID(config))
}

func isOurToken(config *bootstrapv1.KubeadmConfig, secret *corev1.Secret) bool {
	return string(secret.Data["description"]) == tokenDescription(config)
}

// ensureToken returns the token for the join once the workload cluster has stored it, and otherwise the
// next step towards that.
func ensureToken(s Snapshot) (credentials.Token, *plan.Decision) {
	if !s.Token.OK() {
		decision := plan.Wait("WaitingForWorkloadCluster", fmt.Sprintf("cannot create a bootstrap token in Cluster %s: %s", s.Cluster.Name, s.Token.Err))
		if s.Connecting { // an event reports the connection, but none a change of the Secrets
			return credentials.Token{}, new(decision.RecheckAt(s.Now.Add(recheckSecrets)))
		}
		return credentials.Token{}, new(decision.RecheckAt(s.Now.Add(recheckInterval(s))))
	}
	if s.Token.Value == nil {
		return credentials.Token{}, new(plan.Act("CreatingBootstrapToken", "", createToken(s)))
	}
	token, _, err := credentials.TokenFromSecret(s.Token.Value)
	if err == nil && !isOurToken(s.Config, s.Token.Value) {
		err = fmt.Errorf("Secret %s/%s does not belong to this KubeadmConfig", s.Token.Value.Namespace, s.Token.Value.Name)
	}
	if err != nil {
		return credentials.Token{}, new(plan.Block("BootstrapTokenTaken", fmt.Sprintf("in Cluster %s: %s; delete the Secret there, and a new token is created", s.Cluster.Name, err)).
			RecheckAt(s.Now.Add(recheckSecrets)))
	}
	return token, nil
}

// createToken creates the token in the workload cluster. The next plan reads it back and renders the
// data.
func createToken(s Snapshot) plan.Action {
	token := credentials.Token{ID: currentTokenID(s), Secret: s.FreshTokenSecret}
	if secret := tokenSecretInData(s, token.ID); secret != "" {
		// The host may have read its data already, so the new token gets the same secret.
		token.Secret = secret
	}
	expires := s.Now.Add(credentials.DefaultTokenTTL)
	if s.Pool != nil {
		expires = poolTokenExpiry(s)
	}
	secret := credentials.TokenSecret(token, expires, tokenDescription(s.Config))
	return plan.Create{
		Object: plan.Intent(secretKind, secret), Cluster: clusterKey(s),
		Reason: ownerName(s) + " joins with it",
	}
}

// tokenSecretInData finds the secret half of the token in existing bootstrap data; empty when there is
// none, or when its file is encoded.
func tokenSecretInData(s Snapshot, id string) string {
	if s.DataSecret == nil {
		return ""
	}
	match := regexp.MustCompile(`\b` + id + `\.([a-z0-9]{16})\b`).FindSubmatch(s.DataSecret.Data[dataKey])
	if match == nil {
		return ""
	}
	return string(match[1])
}

// dataHasOldToken reports whether the bootstrap data holds another token than the workload cluster.
func dataHasOldToken(s Snapshot) bool {
	if !hasTokenAnnotation(s.DataSecret) || !s.Token.OK() || s.Token.Value == nil || !ownsSecret(s, s.DataSecret) {
		return false
	}
	token, _, err := credentials.TokenFromSecret(s.Token.Value)
	return err == nil && !containsText(s.DataSecret.Data[dataKey], token.Value())
}

// containsText finds text in bootstrap data. Files that YAML would alter are encoded as base64.
func containsText(data []byte, text string) bool {
	if bytes.Contains(data, []byte(text)) {
		return true
	}
	for line := range strings.Lines(string(data)) {
		for _, word := range strings.Fields(line) {
			decoded, err := base64.StdEncoding.DecodeString(strings.Trim(word, `"'`))
			if err == nil && bytes.Contains(decoded, []byte(text)) {
				return true
			}
		}
	}
	return false
}

// maintainToken refreshes the token until the Machine has a Node, because the host may take long to
// boot.
func maintainToken(s Snapshot) plan.Decision {
	settled := plan.Converge("DataSecretAvailable")
	if !hasTokenAnnotation(s.DataSecret) {
		return settled.RecheckAt(s.Now.Add(recheckSecrets)) // no event reports that a lost annotation is back
	}
	if s.Token.OK() && s.Token.Value == nil && nodeStateUnknown(s.Machine) {
		return waitForMachine(s)
	}
	if _, problem := ensureToken(s); problem != nil {
		return *problem
	}
	if dataHasOldToken(s) {
		return updateDataSecret(s)
	}
	_, expires, err := credentials.TokenFromSecret(s.Token.Value)
	if err != nil || expires.IsZero() {
		return settled.RecheckAt(s.Now.Add(recheckSecrets)) // no refresh is due that would notice its deletion
	}
	if credentials.TokenNeedsRefresh(expires, credentials.DefaultTokenTTL, s.Now) {
		return plan.Act("RefreshingBootstrapToken", "", refreshToken(s))
	}
	return settled.RecheckAt(refreshTime(expires))
}

// refreshTime is just after the moment at which a token needs a refresh.
func refreshTime(expires time.Time) time.Time {
	return expires.Add(-credentials.DefaultTokenTTL * 5 / 6).Add(time.Second)
}

func refreshToken(s Snapshot) plan.Action {
	intent := plan.IntentFor(secretKind, s.Token.Value)
	expires := s.Now.Add(credentials.DefaultTokenTTL).UTC().Format(time.RFC3339)
	intent.Object["data"] = map[string]any{"expiration": base64.StdEncoding.EncodeToString([]byte(expires))}
	return plan.Apply{Object: intent, Cluster: clusterKey(s), Reason: "Machine " + s.Machine.Name + " has not joined yet"}
}

// removeToken deletes an obsolete token. It returns otherwise when there is none.
func removeToken(s Snapshot, otherwise plan.Decision) plan.Decision {
	if !s.Token.OK() {
		ttl := credentials.DefaultTokenTTL
		if s.Pool != nil {
			ttl = poolTokenPeriod + poolTokenOverlap
		}
		decision := plan.Wait("WaitingForWorkloadCluster", fmt.Sprintf("cannot delete the bootstrap token from Cluster %s, where it expires within %s: %s",
			s.Cluster.Name, ttl, s.Token.Err))
		if !s.Connecting {
			decision = decision.RecheckAt(s.Now.Add(recheckSecrets))
		}
		return decision
	}
	if s.Token.Value == nil || !isOurToken(s.Config, s.Token.Value) {
		return otherwise
	}
	ref := plan.RefTo(secretKind, s.Token.Value)
	ref.Cluster = clusterKey(s)
	return plan.Act("RemovingBootstrapToken", "", plan.Delete{Ref: ref, Takes: plan.Nothing, Reason: ownerName(s) + " does not need it any more"})
}

// signClusterInfo adds the signature that kube-controller-manager would add. If the kubeconfig in the ConfigMap has changed
// meanwhile, that program corrects the signature.
func signClusterInfo(s Snapshot, token credentials.Token) plan.Action {
	ref := plan.RefTo(configMapKind, s.ClusterInfo)
	ref.Cluster = clusterKey(s)
	return plan.Patch{Ref: ref, Reason: "no kube-controller-manager has signed it with the token", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.ClusterInfo.UID)},
		{Op: "add", Path: "/data/" + token.SignatureKey(), Value: token.Sign(s.ClusterInfo.Data["kubeconfig"]), Secret: true},
	}}
}

// signerStarts reports whether the token is nearly as old as the cluster. kube-controller-manager then needs a few more seconds, in which
// a machine can run kubeadm and start its kubelet.
func signerStarts(s Snapshot) bool {
	initialized := lifecycle.Created(s.ClusterInfo)
	return !initialized.IsZero() && lifecycle.Created(s.Token.Value).Sub(initialized.Time) < 5*time.Second
}
