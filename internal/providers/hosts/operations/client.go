// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// readTimeout limits a command that only reads, with its connection.
const readTimeout = 40 * time.Second

// Client is the Reader and the operator for real hosts.
type Client struct {
	// Agent is needed for firewalls and connections.
	Agent access.Agent

	secrets client.Reader
	pool    *remote.Pool
	connect func(remote.Target) cloudconfig.Node
	// slice is how long one Upload sends.
	slice time.Duration
}

// NewClient returns a Client. secrets reads Secrets and Hosts of the management cluster without a cache.
func NewClient(pool *remote.Pool, secrets client.Reader) *Client {
	return &Client{secrets: secrets, pool: pool, connect: func(target remote.Target) cloudconfig.Node { return pool.Node(target) }, slice: 15 * time.Second}
}

// Bundle implements Reader.
func (c *Client) Bundle(version, architecture string) (Bundle, error) {
	found, err := bundles.Find("", version, architecture)
	return describeBundle(found), err
}

func describeBundle(found bundles.Bundle) Bundle {
	return Bundle{
		Agent: describeFile("the agent", found.Agent), Node: describeFile("the binaries of "+found.Version, found.Node),
		Addons: describeFile("the add-on images of "+found.Version, found.Addons),
	}
}

func describeFile(name string, of bundles.File) File {
	return File{Name: name, Path: of.Path, SHA256: of.SHA256, Size: of.Size}
}

// Operate performs one operation.
func (c *Client) Operate(ctx context.Context, operation plan.Operation) error {
	own, ok := operation.(Operation)
	if !ok {
		return fmt.Errorf("perform %T: the provider for hosts does not support this operation", operation)
	}
	on := own.Common()
	node, err := c.node(ctx, on.Ref.Namespace, on)
	if err != nil {
		return err
	}
	switch operation := operation.(type) {
	case Claim:
		return claim(ctx, node, operation)
	case Upload:
		return upload(ctx, node, operation, c.slice)
	case Install:
		return install(ctx, node, operation)
	case ImportImages:
		return runJob(ctx, node, on, "ImportFailed", "images-"+operation.Version, "import", operation.Archive, operation.Version)
	case Keep:
		return keep(ctx, node, operation)
	case StartBootstrap:
		return c.startBootstrap(ctx, node, operation)
	case HandOver:
		return runJob(ctx, node, on, "HandoverFailed", "handover", "handover")
	case RestartServices:
		_, err := run(ctx, node, "RestartFailed", restartScript, nil, on.ClaimID)
		return err
	case SetFirewall:
		return c.tell(ctx, on, "firewall", operation.Rules)
	case SetAPIServers:
		return c.tell(ctx, on, "api", operation.API)
	case SetAddress:
		return c.tell(ctx, on, "address", operation.Address)
	case Stop:
		return release(ctx, node, on, "stop")
	case Clean:
		return release(ctx, node, on, "clean")
	}
	return fmt.Errorf("perform %T: the provider for hosts does not support this operation", operation)
}

func (c *Client) nodeOf(ctx context.Context, host *hostsv1.Host) (cloudconfig.Node, error) {
	return c.node(ctx, host.Namespace, OnHost(plan.Ref{}, host))
}

func (c *Client) node(ctx context.Context, namespace string, on On) (cloudconfig.Node, error) {
	target, err := c.target(ctx, namespace, on)
	if err != nil {
		return nil, err
	}
	return c.connect(target), nil
}

func (c *Client) target(ctx context.Context, namespace string, on On) (target remote.Target, err error) {
	if target.Server, err = c.server(ctx, namespace, on.Server); err == nil && on.Jump != nil {
		target.Jump, err = c.server(ctx, namespace, *on.Jump)
	}
	return target, err
}

func (c *Client) server(ctx context.Context, namespace string, spec hostsv1.SSHServer) (remote.Server, error) {
	secret := &corev1.Secret{}
	err := c.secrets.Get(ctx, client.ObjectKey{Namespace: namespace, Name: spec.KeySecret}, secret)
	if apierrors.IsNotFound(err) || err == nil && secret.Type != corev1.SecretTypeSSHAuth {
		return remote.Server{}, &hosts.Problem{Reason: hostsv1.LoginFailedReason,
			Message: fmt.Sprintf("there is no Secret %s of the type %s", spec.KeySecret, corev1.SecretTypeSSHAuth), Remedy: "store the key with slipway host add --key"}
	}
	if err != nil {
		return remote.Server{}, fmt.Errorf("read the key: %w", err)
	}
	key, certificate := string(secret.Data[corev1.SSHAuthPrivateKey]), string(secret.Data[hostsv1.CertificateKey])
	return remote.Server{Address: spec.Address, Port: spec.Port, User: spec.User, HostKey: spec.HostKey, PrivateKey: key, Certificate: certificate}, nil
}

// failure is an error with a reason for conditions.
type failure struct {
	reason string
	error
}

func (f failure) FailureReason() string { return f.reason }

// run runs a script. If that fails, the error has the reason and the last lines of the script's errors.
func run(ctx context.Context, node cloudconfig.Node, reason, script string, stdin io.Reader, arguments ...string) (string, error) {
	stdout, stderr, code, err := node.Exec(ctx, append([]string{"/bin/sh", "-c", prologue + script, "sh"}, arguments...), stdin)
	if err != nil || code == 0 {
		return string(stdout), err
	}
	if code == exitNotOurs {
		reason = hostsv1.HostLostReason
	}
	text := strings.Join(strings.Fields(cloudconfig.Redact(string(stderr))), " ")
	switch {
	case foreign.DiskFull(text):
		text = "the host's disk is full; free some space in /var/lib and /opt"
	case text == "":
		text = fmt.Sprintf("a script on the host ended with exit code %d", code)
	}
	const longest = 1000
	return "", failure{reason, errors.New(strings.ToValidUTF8(text[max(0, len(text)-longest):], ""))}
}
