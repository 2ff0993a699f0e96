// SPDX-License-Identifier: Apache-2.0

// Package rotation reads whether the certificate authorities of a Cluster can be rotated, for the controller and for the command.
package rotation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// Refusal explains why a rotation of a Cluster's authorities could not succeed; empty if it can start.
func Refusal(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster, now time.Time) (string, error) {
	controlPlane, problem, err := ReadControlPlane(ctx, reader, cluster)
	if controlPlane == nil {
		return problem, err
	}
	if problem := cmp.Or(controlPlaneRefusal(controlPlane.Spec), StrategyRefusal(controlPlane)); problem != "" {
		return fmt.Sprintf("KubeadmControlPlane %s %s", controlPlane.Name, problem), nil
	}
	for _, purpose := range credentials.Purposes() {
		secret, err := ReadSecret(ctx, reader, cluster.Namespace, credentials.SecretName(cluster.Name, purpose))
		if err != nil {
			return "", err
		}
		if _, problem := authorities.RotatablePair(cluster, purpose, secret, now); problem != "" {
			return problem, nil
		}
	}
	kubeconfig, err := ReadSecret(ctx, reader, cluster.Namespace, credentials.KubeconfigSecretName(cluster.Name))
	if err != nil {
		return "", err
	}
	if kubeconfig != nil && !metav1.IsControlledBy(kubeconfig, controlPlane) {
		return fmt.Sprintf("the control plane does not renew your kubeconfig in Secret %s/%s, so the controllers would lose their access; delete the Secret, and one is generated",
			kubeconfig.Namespace, kubeconfig.Name), nil
	}
	return machinesRefusal(ctx, reader, cluster)
}

// ReadControlPlane returns exactly one of its results.
func ReadControlPlane(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) (found *controlplanev1.KubeadmControlPlane, problem string, err error) {
	ref := cluster.Spec.ControlPlaneRef
	if ref.APIGroup != controlplanev1.GroupVersion.Group || ref.Kind != "KubeadmControlPlane" {
		return nil, "spec.controlPlaneRef names no KubeadmControlPlane; rotate the CAs with the tools of your control plane", nil
	}
	found = &controlplanev1.KubeadmControlPlane{}
	switch err := reader.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name}, found); {
	case apierrors.IsNotFound(err):
		return nil, fmt.Sprintf("KubeadmControlPlane %s does not exist; create it", ref.Name), nil
	case err != nil:
		return nil, "", fmt.Errorf("read KubeadmControlPlane %s: %w", ref.Name, err)
	}
	return found, "", nil
}

// ReadSecret returns nil for a missing Secret. The option bypasses the engine's cache of Secrets.
func ReadSecret(ctx context.Context, reader client.Reader, namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	if err := reader.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret, &client.GetOptions{}); err != nil {
		return nil, client.IgnoreNotFound(fmt.Errorf("read Secret %s/%s: %w", namespace, name, err))
	}
	return secret, nil
}

// authorityArguments make a component use other files than the rotated ones.
var authorityArguments = []string{
	"client-ca-file", "requestheader-client-ca-file", "etcd-cafile", "service-account-key-file", "service-account-signing-key-file", "tls-cert-file",
	"cluster-signing-cert-file", "cluster-signing-key-file", "root-ca-file", "service-account-private-key-file", "trusted-ca-file", "peer-trusted-ca-file",
	// The old authority has signed the serving certificates of some kubelets until the last step ends.
	"kubelet-certificate-authority",
}

// authorityFiles are the rotated files, and the certificates that kubeadm signs with them.
var authorityFiles = []string{
	"ca.crt", "etcd/ca.crt", "front-proxy-ca.crt", "sa.pub", "apiserver.crt", "apiserver-kubelet-client.crt", "apiserver-etcd-client.crt", "front-proxy-client.crt",
}

func controlPlaneRefusal(spec controlplanev1.KubeadmControlPlaneSpec) string {
	config := spec.KubeadmConfigSpec.ClusterConfiguration
	if credentials.HasExternalEtcd(config) {
		return "uses an external etcd, whose CA Slipway cannot replace; renew the certificates as docs/guides/certificates.md describes"
	}
	// Kubelets of step 3 may get their certificates from the old authority. In step 5, only their own API server accepts them.
	const gate = "ControlPlaneKubeletLocalMode"
	local, set := config.FeatureGates[gate]
	if parsed, err := version.ParseSemantic(spec.Version); !local && (set || err != nil || parsed.LessThan(version.MajorMinor(1, 33))) {
		return "lacks kubeadm's feature gate " + gate + "; enable it, or upgrade to Kubernetes v1.33 or later, where it is the default"
	}
	for _, argument := range slices.Concat(config.APIServer.ExtraArgs, config.ControllerManager.ExtraArgs, config.Etcd.Local.ExtraArgs) {
		if slices.Contains(authorityArguments, argument.Name) {
			return "sets " + argument.Name + " in extraArgs, which would not follow the rotation; remove it first"
		}
	}
	if slices.ContainsFunc(spec.KubeadmConfigSpec.JoinConfiguration.SkipPhases, func(phase string) bool { return strings.HasPrefix(phase, "control-plane-prepare") }) {
		return "skips kubeadm's phase control-plane-prepare, which creates the new certificates; remove it from skipPhases first"
	}
	return joinRefusal(spec.KubeadmConfigSpec)
}

// StrategyRefusal continues a sentence about an owner that does not replace its Machines; empty if it does.
func StrategyRefusal(owner metav1.Object) string {
	if strategy, _ := inplace.StrategyOf(owner); strategy != inplace.Only {
		return ""
	}
	return "allows only updates in place; if the data on its machines may be lost, first set " + inplace.HowToChoose(owner, inplace.IfPossible)
}

// joinRefusal finds settings with which new Machines would keep the old authorities.
func joinRefusal(spec bootstrapv1.KubeadmConfigSpec) string {
	if discovery := spec.JoinConfiguration.Discovery; discovery.File.KubeConfigPath != "" || len(discovery.BootstrapToken.CACertHashes) > 0 {
		return "sets file or caCertHashes in joinConfiguration.discovery, which would not follow the rotation; remove it first"
	}
	folder := cmp.Or(spec.ClusterConfiguration.CertificatesDir, "/etc/kubernetes/pki")
	for _, file := range spec.Files {
		if slices.ContainsFunc(authorityFiles, func(name string) bool { return path.Join(folder, name) == path.Clean(file.Path) }) {
			return "writes " + file.Path + ", which would not follow the rotation; remove it from files first"
		}
	}
	return ""
}

func machinesRefusal(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) (string, error) {
	deployments, pools, all := &clusterv1.MachineDeploymentList{}, &clusterv1.MachinePoolList{}, &clusterv1.MachineList{}
	for _, list := range []client.ObjectList{deployments, pools, all} {
		if err := reader.List(ctx, list, client.InNamespace(cluster.Namespace)); err != nil {
			return "", fmt.Errorf("list the workers: %w", err)
		}
	}
	if slices.ContainsFunc(all.Items, func(machine clusterv1.Machine) bool { return hosts.IsEndpoint(cluster, &machine) }) {
		return "a rotation replaces all machines, but " + hosts.FixedControlPlane + "; move the workloads to a new cluster instead", nil
	}
	sources := map[string]clusterv1.ContractVersionedObjectReference{}
	for _, deployment := range deployments.Items {
		if deployment.Spec.ClusterName == cluster.Name {
			if problem := StrategyRefusal(&deployment); problem != "" {
				return "MachineDeployment " + deployment.Name + " " + problem, nil
			}
			sources["MachineDeployment "+deployment.Name] = deployment.Spec.Template.Spec.Bootstrap.ConfigRef
		}
	}
	for _, pool := range pools.Items {
		switch {
		case pool.Spec.ClusterName != cluster.Name:
		case len(pool.Spec.ProviderIDList) > 0 && len(authorities.MachinesOfPool(all.Items, &pool)) == 0:
			return fmt.Sprintf("the hosts of MachinePool %s have no Machines, so they cannot be replaced; scale it to 0 for the rotation", pool.Name), nil
		default:
			sources["MachinePool "+pool.Name] = pool.Spec.Template.Spec.Bootstrap.ConfigRef
		}
	}
	for _, owner := range slices.Sorted(maps.Keys(sources)) {
		ref := sources[owner]
		if !ref.IsDefined() {
			return owner + " has fixed bootstrap data, which would not follow the rotation; set bootstrap.configRef in its template first", nil
		}
		spec, err := readKubeadmSpec(ctx, reader, ref.Kind, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name})
		if client.IgnoreNotFound(err) != nil {
			return "", fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
		if problem := joinRefusal(spec); problem != "" {
			return fmt.Sprintf("%s %s %s", ref.Kind, ref.Name, problem), nil
		}
	}
	return "", nil
}

// readKubeadmSpec returns the zero value for the kinds of other bootstrap providers.
func readKubeadmSpec(ctx context.Context, reader client.Reader, kind string, key client.ObjectKey) (bootstrapv1.KubeadmConfigSpec, error) {
	switch kind {
	case "KubeadmConfigTemplate":
		template := &bootstrapv1.KubeadmConfigTemplate{}
		err := reader.Get(ctx, key, template)
		return template.Spec.Template.Spec, err
	case "KubeadmConfig":
		config := &bootstrapv1.KubeadmConfig{}
		err := reader.Get(ctx, key, config)
		return config.Spec, err
	default:
		return bootstrapv1.KubeadmConfigSpec{}, nil
	}
}
