// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Purpose identifies a key pair of a cluster. Its value is the suffix of the Secret's name.
type Purpose string

// The key pairs of a cluster. The suffixes are part of the contract: users supply their own CAs under these
// names.
const (
	// ClusterCA signs the certificates of the API server, the kubelets and the admin. Joining nodes pin its
	// public key.
	ClusterCA Purpose = "ca"
	// EtcdCA signs the certificates of stacked etcd. For external etcd it holds only that etcd's CA
	// certificate.
	EtcdCA Purpose = "etcd"
	// FrontProxyCA signs the client certificate of the aggregation layer.
	FrontProxyCA Purpose = "proxy"
	// ServiceAccount signs service account tokens. tls.crt holds a PEM public key, not a certificate.
	ServiceAccount Purpose = "sa"
	// APIServerEtcdClient is the client certificate for an external etcd. The user always supplies it.
	APIServerEtcdClient Purpose = "apiserver-etcd-client"
)

// Purposes returns the key pairs of each cluster with stacked etcd, in the order in which they are generated.
func Purposes() []Purpose { return []Purpose{ClusterCA, EtcdCA, FrontProxyCA, ServiceAccount} }

const (
	// SecretType is the type of all Secrets of the contract except bootstrap tokens.
	SecretType = clusterv1.ClusterSecretType
	// ClusterNameLabel names the owning Cluster; caches select Secrets by it.
	ClusterNameLabel = clusterv1.ClusterNameLabel
	// CertKey and KeyKey are the data keys of a pair.
	CertKey = corev1.TLSCertKey
	KeyKey  = corev1.TLSPrivateKeyKey
	// NextCertKey and NextKeyKey are the data keys of its successor during a rotation.
	NextCertKey = "next.crt"
	NextKeyKey  = "next.key"
	// KubeconfigKey is the data key of a kubeconfig Secret.
	KubeconfigKey = "value"
)

// SecretName returns the name of the Secret with the key pair.
func SecretName(cluster string, purpose Purpose) string { return cluster + "-" + string(purpose) }

// KubeconfigSecretName returns the name of the Secret with the cluster's admin kubeconfig.
func KubeconfigSecretName(cluster string) string { return cluster + "-kubeconfig" }

// commonName returns kubeadm's name for the CA; tools that print certificates show it.
func (p Purpose) commonName() string {
	switch p {
	case ClusterCA:
		return "kubernetes"
	case EtcdCA:
		return "etcd-ca"
	case FrontProxyCA:
		return "front-proxy-ca"
	}
	return string(p)
}

// isAuthority reports whether the pair signs certificates.
func (p Purpose) isAuthority() bool {
	return p == ClusterCA || p == EtcdCA || p == FrontProxyCA
}

// keyMayBeMissing reports whether the certificate alone is a valid setup: a CA whose key is stored elsewhere.
func (p Purpose) keyMayBeMissing() bool { return p.isAuthority() }

// PairSecret returns the Secret of the contract for a pair. The caller adds the owner reference. An empty key
// is left out of the data; this is how an external CA is recognized.
func PairSecret(namespace, cluster string, purpose Purpose, pair Pair) *corev1.Secret {
	secret := contractSecret(namespace, cluster, SecretName(cluster, purpose))
	secret.Data[CertKey] = pair.Cert
	for key, value := range map[string][]byte{KeyKey: pair.Key, NextCertKey: pair.NextCert, NextKeyKey: pair.NextKey} {
		if len(value) > 0 {
			secret.Data[key] = value
		}
	}
	return secret
}

// KubeconfigSecret returns the Secret for a kubeconfig. The caller adds the owner reference.
func KubeconfigSecret(namespace, cluster string, kubeconfig []byte) *corev1.Secret {
	secret := contractSecret(namespace, cluster, KubeconfigSecretName(cluster))
	secret.Data[KubeconfigKey] = kubeconfig
	return secret
}

func contractSecret(namespace, cluster, name string) *corev1.Secret {
	return &corev1.Secret{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{ClusterNameLabel: cluster}},
		Type:       SecretType,
		Data:       map[string][]byte{},
	}
}
