// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Getter reads a Secret or ConfigMap of the management cluster.
type Getter func(key types.NamespacedName, into plan.Object) error

// Content is the data to which archive and valuesFrom refer.
type Content struct {
	Archive []byte
	Values  []string
	// Digest is empty without references. It includes the first UID of each Secret, so that readers of the digest cannot try out passwords.
	Digest string
}

// NewRequest returns the request for a release without the kubeconfig, and the digest of the content in it. Errors quote no data.
func NewRequest(release *helmv1.HelmReleaseProxy, get Getter) (request helm.Request, digest string, err error) {
	spec, place := release.Spec, PlaceOf(release)
	content, err := ReadContent(release.Namespace, spec.ReleaseSettings, get)
	if err != nil {
		return request, "", err
	}
	source, err := NewSource(release.Namespace, spec.ReleaseSettings, get)
	source.Archive, source.Digest, spec.ContentDigest = content.Archive, spec.ChartDigest, cmp.Or(spec.ContentDigest, content.Digest)
	return helm.Request{
		Target: helm.Target{Namespace: place.Namespace, Name: place.Name}, Source: source,
		Values: spec.Values, SecretValues: content.Values, Options: spec.Options, Mark: Mark(spec),
	}, content.Digest, err
}

// ReadContent reads the archive and the further values.
func ReadContent(namespace string, settings helmv1.ReleaseSettings, get Getter) (Content, error) {
	var content Content
	var parts []string
	if settings.Archive != nil {
		data, salt, err := readEntry(namespace, *settings.Archive, get)
		if err != nil {
			return Content{}, fmt.Errorf("archive: %w", err)
		}
		content.Archive, parts = data, append(parts, salt, string(data))
	}
	for _, ref := range settings.ValuesFrom {
		data, salt, err := readEntry(namespace, ref, get)
		if err != nil {
			return Content{}, fmt.Errorf("valuesFrom: %w", err)
		}
		content.Values, parts = append(content.Values, string(data)), append(parts, salt, string(data))
	}
	if len(parts) > 0 {
		content.Digest = Hash(parts...)
	}
	return content, nil
}

func readEntry(namespace string, ref helmv1.ContentReference, get Getter) (data []byte, salt string, err error) {
	key, entries := types.NamespacedName{Namespace: namespace, Name: ref.Name}, map[string][]byte{}
	if ref.Kind == "Secret" {
		secret, err := readSecret(namespace, corev1.SecretReference{Name: ref.Name}, get)
		if err != nil {
			return nil, "", err
		}
		// Kubeconfigs, keys of clusters and tokens of service accounts have other types.
		if cmp.Or(secret.Type, corev1.SecretTypeOpaque) != corev1.SecretTypeOpaque {
			return nil, "", fmt.Errorf("Secret %s has the type %s, which charts may not read; use one of the type Opaque", key, secret.Type)
		}
		entries, salt = secret.Data, string(lifecycle.FirstUID(secret))
	} else {
		configMap := &corev1.ConfigMap{}
		if err := get(key, configMap); err != nil {
			return nil, "", readError(ref.Kind, key, err)
		}
		maps.Copy(entries, configMap.BinaryData)
		for name, text := range configMap.Data {
			entries[name] = []byte(text)
		}
	}
	for name, data := range entries {
		if name == ref.Key || ref.Key == "" && len(entries) == 1 {
			return data, salt, nil
		}
	}
	if ref.Key == "" {
		return nil, "", fmt.Errorf("%s %s has %d entries; name one with key", ref.Kind, key, len(entries))
	}
	return nil, "", fmt.Errorf("%s %s has no entry %q; add it, or correct key", ref.Kind, key, ref.Key)
}

// NewSource returns the repository of a chart with its credentials and authorities.
func NewSource(namespace string, settings helmv1.ReleaseSettings, get Getter) (helm.Source, error) {
	tls := ptr.Deref(settings.TLSConfig, helmv1.TLSConfig{})
	source := helm.Source{
		Namespace: namespace, RepoURL: settings.RepoURL, Name: settings.ChartName, Version: settings.Version,
		PlainHTTP: settings.PlainHTTP, InsecureSkipTLSVerify: tls.InsecureSkipTLSVerify,
	}
	if login := settings.Credentials; login != nil && login.Secret.Name != "" {
		secret, err := readSecret(namespace, login.Secret, get)
		if err != nil {
			return helm.Source{}, fmt.Errorf("credentials: %w", err)
		}
		entry := cmp.Or(login.Key, "config.json")
		source.DockerConfig = secret.Data[entry]
		if login.Key == "" && len(source.DockerConfig) == 0 {
			source.DockerConfig = secret.Data[corev1.DockerConfigJsonKey]
			// Unlike config.json, a password names no server. Another namespace could send it to a server of its own.
			if secret.Namespace == namespace {
				source.Username, source.Password = string(secret.Data[corev1.BasicAuthUsernameKey]), string(secret.Data[corev1.BasicAuthPasswordKey])
			}
		}
		if len(source.DockerConfig) == 0 && source.Password == "" {
			return helm.Source{}, fmt.Errorf("credentials: Secret %s has no entry %q; add it, or correct key", secret.Name, entry)
		}
	}
	if tls.CASecretRef != nil && tls.CASecretRef.Name != "" {
		secret, err := readSecret(namespace, *tls.CASecretRef, get)
		if err != nil {
			return helm.Source{}, fmt.Errorf("caSecret: %w", err)
		}
		source.CA = secret.Data["ca.crt"]
		if len(source.CA) == 0 {
			return helm.Source{}, fmt.Errorf("caSecret: Secret %s has no entry ca.crt; add it", secret.Name)
		}
	}
	return source, nil
}

// readSecret does not reveal whether a Secret exists in another namespace.
func readSecret(namespace string, ref corev1.SecretReference, get Getter) (*corev1.Secret, error) {
	key, secret := types.NamespacedName{Namespace: cmp.Or(ref.Namespace, namespace), Name: ref.Name}, &corev1.Secret{}
	err := get(key, secret)
	if err != nil && (key.Namespace == namespace || !apierrors.IsNotFound(err)) {
		return nil, readError("Secret", key, err)
	}
	shared := strings.Split(strings.ReplaceAll(secret.Annotations[helmv1.ShareAnnotation], " ", ""), ",")
	if key.Namespace != namespace && !slices.Contains(shared, namespace) && !slices.Contains(shared, "*") {
		return nil, fmt.Errorf("Secret %s is missing or not shared; use one in namespace %s, or add that namespace to its annotation %s",
			key, namespace, helmv1.ShareAnnotation)
	}
	return secret, nil
}

func readError(kind string, key types.NamespacedName, err error) error {
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("%s %s does not exist; create it", kind, key)
	}
	return fmt.Errorf("read %s %s: %w", kind, key, err)
}
