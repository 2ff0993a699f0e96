// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"time"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
)

// Step is the kubeadm command that the machine runs when it boots.
type Step string

// Exactly one machine of a cluster runs Init.
const (
	Init             Step = "Init"
	JoinControlPlane Step = "JoinControlPlane"
	JoinWorker       Step = "JoinWorker"
)

// Input contains everything that the user data depends on. Render does not change it.
type Input struct {
	// Spec is the KubeadmConfig's spec. Init uses clusterConfiguration and initConfiguration, the joins use
	// joinConfiguration. Unused parts are ignored.
	Spec        bootstrapv1.KubeadmConfigSpec
	Step        Step
	ClusterName string
	// KubernetesVersion is the Machine's version, such as v1.37.1.
	KubernetesVersion string
	// ControlPlaneVersion is .controlPlane.version in templates of files; empty if the control plane has no
	// version.
	ControlPlaneVersion string
	// ControlPlaneEndpoint is host:port (IPv6 in brackets) of the Cluster's API server; see Endpoint. A
	// controlPlaneEndpoint or apiServerEndpoint in Spec overrides it.
	ControlPlaneEndpoint string
	Network              Network
	// Certificates are written to control planes only.
	Certificates Certificates
	// RotatingAuthorities is true if Certificates.ClusterCA has an old and a new authority. The first one signs.
	RotatingAuthorities bool
	// Discovery is how a joining node finds and trusts the cluster, unless Spec configures it.
	Discovery Discovery
	// Secrets are the contents of MachineSecretKeys.
	Secrets map[SecretKey][]byte
	// OnHost is true if the machine is a Host, for which the safe defaults have more settings.
	OnHost bool
	// TaintUninitialized registers a worker with the taint node.cluster.x-k8s.io/uninitialized:NoSchedule,
	// which keeps Pods away until the Machine controller has set the Node's labels. Set it only if that
	// controller runs.
	TaintUninitialized bool
}

// Network is the Cluster's spec.clusterNetwork. kubeadm's defaults apply to empty fields.
type Network = rules.Network

// KeyPair is PEM text. Key is empty if it is stored elsewhere.
type KeyPair struct {
	Cert []byte
	Key  []byte
}

// Certificates come from the cluster's Secrets. APIServerEtcdClient is for external etcd only.
type Certificates struct {
	ClusterCA, EtcdCA, FrontProxyCA, ServiceAccount, APIServerEtcdClient KeyPair
}

// Discovery contains the credentials of a joining node.
type Discovery struct {
	// Token is a bootstrap token "<id>.<secret>". It is optional for Init, but kubeadm init then creates a
	// token itself, prints it, and keeps it for a day. So set one with a short TokenTTL.
	Token string
	// TokenTTL applies to Init only, in whole seconds. For joins, the caller has stored the token with an
	// expiration.
	TokenTTL     time.Duration
	CACertHashes []string // public key pins of the cluster's CA, "sha256:<hex>"
	CACert       []byte   // PEM; for a discovery kubeconfig without CA
}

// SecretKey is a key of a Secret in the KubeadmConfig's namespace.
type SecretKey struct {
	Name, Key string
}

// String returns "<secret name>/<key>".
func (k SecretKey) String() string { return k.Name + "/" + k.Key }

// Output is the user data.
type Output struct {
	// Data contains secrets. It ends with a line feed.
	Data []byte
	// Format is the value of the data Secret's key "format".
	Format string
	// Ignored has a sentence, starting with the field's path, for each field that kubeadm of this Kubernetes
	// version or the format does not support. Report these fields, but do not fail.
	Ignored []string
}

// Endpoint joins host and port as for Input.ControlPlaneEndpoint. host is an IPv6 address without brackets, if
// any. The result is empty while the cluster has no endpoint.
func Endpoint(host string, port int32) string {
	if host == "" || port == 0 {
		return ""
	}
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

// SecretKeys lists the keys that the caller must read into Input.Secrets, without duplicates.
func SecretKeys(spec bootstrapv1.KubeadmConfigSpec) []SecretKey {
	var keys []SecretKey
	seen := map[SecretKey]bool{}
	add := func(key SecretKey) {
		if key.Name != "" && !seen[key] {
			seen[key] = true
			keys = append(keys, key)
		}
	}
	for _, file := range spec.Files {
		add(SecretKey{file.ContentFrom.Secret.Name, file.ContentFrom.Secret.Key})
	}
	for _, user := range spec.Users {
		add(SecretKey{user.PasswdFrom.Secret.Name, user.PasswdFrom.Secret.Key})
	}
	return keys
}

// NeedsToken reports whether a join with this configuration needs a bootstrap token from Discovery: the user
// configured neither a token nor a discovery file.
func NeedsToken(spec bootstrapv1.KubeadmConfigSpec) bool {
	discovery := spec.JoinConfiguration.Discovery
	return discovery.BootstrapToken.Token == "" && discovery.File.KubeConfigPath == ""
}

// Render returns the user data. All errors are about the Input: they start with the path of the invalid field
// (of the KubeadmConfig unless stated otherwise) and state the fix. Retrying does not help, so report the error
// and wait for a change. Errors never contain tokens or content of Secrets.
func Render(in Input) (Output, error) {
	if in.Spec.Format != "" && in.Spec.Format != bootstrapv1.CloudConfig && !isIgnition(in.Spec) {
		return Output{}, fmt.Errorf("spec.format: %q is unknown; use %s or %s", in.Spec.Format, bootstrapv1.CloudConfig, bootstrapv1.Ignition)
	}
	dialect, err := newKubeadmFormat(in.KubernetesVersion)
	if err != nil {
		return Output{}, err
	}
	if err := checkInput(in); err != nil {
		return Output{}, err
	}
	if in.Spec, err = in.defaults().Apply(in.Spec); err != nil {
		return Output{}, err
	}
	config := dataParts{spec: in.Spec}
	if in.Step != JoinWorker {
		if config.files, err = certificateFiles(in); err != nil {
			return Output{}, err
		}
	}
	userFiles, err := userFiles(in)
	if err != nil {
		return Output{}, err
	}
	config.files = append(config.files, userFiles...)
	kubeadmFiles, err := kubeadmFiles(in, dialect)
	if err != nil {
		return Output{}, err
	}
	if err := checkPaths(config.files, kubeadmFiles); err != nil {
		return Output{}, err
	}
	if !isIgnition(in.Spec) {
		arrangeFiles(config.files, in.Spec.Users)
	}
	config.files = append(config.files, kubeadmFiles...)
	if config.users, err = resolveUsers(in); err != nil {
		return Output{}, err
	}
	if config.kubeadm, err = kubeadmCommand(in); err != nil {
		return Output{}, err
	}
	if isIgnition(in.Spec) {
		data, ignored, err := config.ignition("spec")
		return Output{Data: data, Format: string(bootstrapv1.Ignition), Ignored: append(dialect.ignored, ignored...)}, err
	}
	text, err := config.cloudConfig()
	if err != nil {
		return Output{}, err
	}
	return Output{Data: []byte(text), Format: string(bootstrapv1.CloudConfig), Ignored: dialect.ignored}, nil
}

func checkInput(in Input) error {
	switch in.Step {
	case Init, JoinControlPlane, JoinWorker:
	default:
		return fmt.Errorf("render bootstrap data: step %q is not one of %s, %s, %s", in.Step, Init, JoinControlPlane, JoinWorker)
	}
	if in.ClusterName == "" {
		return errors.New("render bootstrap data: the cluster's name is missing")
	}
	if in.ControlPlaneEndpoint != "" {
		if err := checkEndpoint("the Cluster's spec.controlPlaneEndpoint", in.ControlPlaneEndpoint); err != nil {
			return err
		}
	}
	return Check("spec", in)
}

// hostnamePattern matches the characters of DNS names.
var hostnamePattern = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

func checkEndpoint(path, endpoint string) error {
	host, port, err := net.SplitHostPort(endpoint)
	number, numberErr := strconv.ParseUint(port, 10, 16)
	if err != nil || numberErr != nil || host == "" || number == 0 {
		return fmt.Errorf("%s: %q is not host:port; give it like 192.0.2.1:6443 or [2001:db8::1]:6443", path, endpoint)
	}
	if _, err := netip.ParseAddr(host); err != nil && !hostnamePattern.MatchString(host) {
		return fmt.Errorf("%s: host %q is neither a DNS name nor an IP address; omit everything else, such as https:// and a second port", path, host)
	}
	return nil
}
