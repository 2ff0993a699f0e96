// SPDX-License-Identifier: Apache-2.0

package clusterkeys

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const serverTimeout = 5 * time.Second

var allPurposes = append(credentials.Purposes(), credentials.APIServerEtcdClient)

// ClusterOf returns the name of the Cluster whose key a Secret of this name would be; empty for other names.
func ClusterOf(secret string) string {
	suffixes := []string{volumetasks.KeyName("")}
	for _, purpose := range allPurposes {
		suffixes = append(suffixes, credentials.SecretName("", purpose))
	}
	for _, suffix := range suffixes {
		if cluster, found := strings.CutSuffix(secret, suffix); found {
			return cluster
		}
	}
	return ""
}

// Comparison holds the keys of a backup beside the running cluster.
type Comparison struct {
	Inspector
	*running
	// saved is the Cluster in the backup, and may be nil. exists is false if running has that one too, because no other is left.
	saved  *clusterv1.Cluster
	exists bool
	// pairs are the valid ones of the backup.
	pairs   map[credentials.Purpose]credentials.Pair
	trusted map[credentials.Purpose][]credentials.Trust
}

// Compare asks the machines of a cluster for their keys, and its API server if none answers. One of current and saved may be nil.
// secret returns a Secret of the backup, or nil.
func (i Inspector) Compare(ctx context.Context, current, saved *clusterv1.Cluster, secret func(name string) *corev1.Secret) (_ *Comparison, err error) {
	c := &Comparison{Inspector: i, running: &running{cluster: saved}, saved: saved, exists: current != nil}
	c.pairs, c.trusted = map[credentials.Purpose]credentials.Pair{}, map[credentials.Purpose][]credentials.Trust{}
	if c.exists {
		if c.running, err = i.inspect(ctx, current); err != nil {
			return nil, err
		}
	}
	for _, purpose := range allPurposes {
		c.trusted[purpose] = c.trusts(purpose)
		found := secret(credentials.SecretName(c.cluster.Name, purpose))
		if found == nil {
			continue
		}
		if pair, err := credentials.PairFromSecret(found, purpose, i.Now); err == nil {
			c.pairs[purpose] = c.catchUp(pair)
		}
	}
	if len(c.trusted[credentials.ClusterCA]) == 0 {
		err = c.askServer(ctx)
	}
	return c, cmp.Or(err, ctx.Err())
}

// catchUp takes a pair from the middle of a rotation through the stages that the cluster has passed since.
func (c *Comparison) catchUp(pair credentials.Pair) credentials.Pair {
	progress, _ := authorities.ProgressOf(c.cluster) // Fit reports that error
	for c.exists && pair.Stage() != credentials.Single && !progress.Reached(pair.Stage()) {
		pair = pair.Advance()
	}
	return pair
}

// askServer connects with the cluster's kubeconfig, or else with the saved CA. A server that this CA has not signed refuses all keys.
func (c *Comparison) askServer(ctx context.Context) error {
	present, err := c.secret(ctx, c.cluster.Namespace, credentials.KubeconfigSecretName(c.cluster.Name))
	if err != nil {
		return fmt.Errorf("read the kubeconfig of Cluster %s: %w", c.cluster.Name, err)
	}
	if c.exists && present != nil && c.askWith(ctx, present.Data[credentials.KubeconfigKey]) == nil {
		return nil
	}
	endpoint := fixed.Endpoint(c.cluster)
	if !c.exists && hasLeftWithItsNetwork(c.cluster.Spec.InfrastructureRef.Kind, endpoint.Host) {
		return nil
	}
	server := credentials.ServerURL(endpoint.Host, endpoint.Port)
	kubeconfig, err := credentials.NewKubeconfig(c.cluster.Name, server, c.pairs[credentials.ClusterCA], credentials.ECDSAP256, c.Now, rand.Reader)
	if err == nil {
		err = c.askWith(ctx, kubeconfig)
	}
	// A gateway or a proxy can answer for an address that nothing has, which says nothing about the keys.
	failure, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	if unverified && len(failure.UnverifiedCertificates) > 0 && slices.Contains(failure.UnverifiedCertificates[0].DNSNames, "kubernetes.default.svc") {
		c.trusted[credentials.ClusterCA] = []credentials.Trust{{By: "the API server at " + server}}
	}
	return nil
}

// hasLeftWithItsNetwork is true for the endpoint of containers whose network this machine lacks. A request would go to a stranger.
func hasLeftWithItsNetwork(infrastructure, host string) bool {
	address := net.ParseIP(host)
	own, err := net.InterfaceAddrs()
	onContainers := infrastructure == infrav1.DockerClusterKind || infrastructure == infrav1.DevClusterKind
	return onContainers && address != nil && err == nil && !slices.ContainsFunc(own, func(one net.Addr) bool {
		network, isNetwork := one.(*net.IPNet)
		return isNetwork && network.Contains(address)
	})
}

func (c *Comparison) askWith(ctx context.Context, kubeconfig []byte) error {
	parsed, err := credentials.ParseKubeconfig(kubeconfig)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 3*serverTimeout)
	defer cancel()
	config, err := c.Config(ctx, client.ObjectKeyFromObject(c.cluster), kubeconfig)
	if err != nil {
		return err
	}
	config.Timeout = serverTimeout
	connection, err := rest.HTTPClientFor(config)
	if err != nil {
		return err
	}
	defer connection.CloseIdleConnections()
	if _, err := fetch(ctx, connection, config.Host, "/version"); err != nil {
		return err
	}
	c.trusted[credentials.ClusterCA] = []credentials.Trust{credentials.TrustIn(parsed.CAData, "the API server")}
	for _, purpose := range allPurposes {
		trust, known := credentials.TrustOfServer(purpose, c.spec, func(path string) []byte {
			body, _ := fetch(ctx, connection, config.Host, path)
			return body
		})
		if known {
			c.trusted[purpose] = append(c.trusted[purpose], trust)
		}
	}
	return nil
}

// fetch returns the body of any answer.
func fetch(ctx context.Context, connection *http.Client, server, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(server, "/")+path, nil)
	if err != nil {
		return nil, err
	}
	response, err := connection.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(io.LimitReader(response.Body, maxAnswerBytes))
}

// Fit returns a Secret of the backup as the cluster needs it now, or the reason why it must not return. present may be nil.
func (c *Comparison) Fit(ctx context.Context, saved, present *corev1.Secret) (*corev1.Secret, error) {
	at := slices.IndexFunc(allPurposes, func(purpose credentials.Purpose) bool {
		return saved.Name == credentials.SecretName(c.cluster.Name, purpose)
	})
	if at < 0 { // no node has the key of volume backups, and no rotation changes it
		if !c.exists || c.isSameCluster() {
			return saved, nil
		}
		return saved, c.checkAll()
	}
	purpose := allPurposes[at]
	pair, valid := c.pairs[purpose]
	if !valid {
		_, err := credentials.PairFromSecret(saved, purpose, c.Now)
		return nil, fmt.Errorf("the copy in the backup is invalid: %w", err)
	}
	if err := c.checkPair(purpose, pair); err != nil {
		return nil, err
	}
	fitted := withPair(saved, purpose, pair)
	if purpose != credentials.ServiceAccount {
		return fitted, nil
	}
	if len(fitted.Data[hardening.Entry]) == 0 && present != nil && len(present.Data[hardening.Entry]) > 0 {
		fitted.Data[hardening.Entry] = present.Data[hardening.Entry]
	}
	machine, entry, err := c.fetchEntry(ctx)
	if err == nil && machine != "" && !bytes.Equal(bytes.TrimSpace(entry), bytes.TrimSpace(fitted.Data[hardening.Entry])) {
		err = c.refusal("Machine " + machine + " encrypts Secrets with another key")
	}
	return fitted, err
}

func (c *Comparison) checkPair(purpose credentials.Purpose, pair credentials.Pair) error {
	progress, err := authorities.ProgressOf(c.cluster)
	rotates := c.exists && progress.Step > 0 && !credentials.SuppliedByUser(c.spec.ClusterConfiguration, purpose)
	switch other := refuser(c.trusted[purpose], pair.Cert); {
	case err != nil && c.exists:
		return err
	case rotates && !progress.Reached(pair.Stage()) && !progress.Advances(pair.Stage()):
		return c.refusal("the backup is from before the rotation of the CAs that is in progress")
	case other != "":
		return c.refusedBy(other)
	case len(c.trusts(purpose)) > 0:
		return nil
	}
	return c.checkAll()
}

// checkAll judges a key that no machine has shown by the others in the backup, because a rotation replaces all of them. If nothing answers,
// the records of the two Clusters show whether there was one.
func (c *Comparison) checkAll() error {
	confirmed := false
	for _, purpose := range credentials.Purposes() {
		pair, saved := c.pairs[purpose]
		if other := refuser(c.trusted[purpose], pair.Cert); saved && other != "" {
			return c.refusedBy(other)
		}
		confirmed = confirmed || saved && len(c.trusted[purpose]) > 0
	}
	if confirmed || !c.exists {
		return nil
	}
	if !c.isSameCluster() {
		return c.refusal("the backup is of another cluster with this name, and no node answers that could show the same keys")
	}
	then, _ := authorities.ProgressOf(c.saved)
	if now, _ := authorities.ProgressOf(c.cluster); now.Request != then.Request {
		return c.refusal("the backup is from before a rotation of the CAs")
	}
	return nil
}

func (c *Comparison) isSameCluster() bool {
	return c.saved != nil && lifecycle.FirstUID(c.saved) == lifecycle.FirstUID(c.cluster)
}

func (c *Comparison) refusedBy(part string) error {
	return c.refusal(part + " has other keys, so the backup is from before a rotation of the CAs, or of another cluster with this name")
}

func (c *Comparison) refusal(cause string) error {
	if !c.exists {
		return errors.New(cause + "; use a later backup, or free that address")
	}
	return errors.New(cause + "; use a later backup, or fetch the keys from the machines with " + credentials.RepairCommand(c.cluster))
}
