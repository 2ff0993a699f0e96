// SPDX-License-Identifier: Apache-2.0

package program

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/system/files"
)

const tokenLifetime = 24 * time.Hour

// pod prepares the files, arguments and variables that the container of a Deployment would have. Paths in the container
// are below root.
type pod struct {
	client     client.Client
	deployment *appsv1.Deployment
	root       string
	// init selects an init container in place of the main one.
	init *corev1.Container
}

func (p pod) container() *corev1.Container {
	return cmp.Or(p.init, Manager(&p.deployment.Spec.Template.Spec))
}

func (p pod) local(inContainer string) string {
	return filepath.Join(p.root, path.Clean("/"+inContainer))
}

// localValue maps a path inside of a volume, also after the = of a flag.
func (p pod) localValue(value string) string {
	if flag, rest, found := strings.Cut(value, "="); found && strings.HasPrefix(flag, "-") {
		return flag + "=" + p.localValue(rest)
	}
	for _, mount := range p.container().VolumeMounts {
		if folder := path.Clean(mount.MountPath); value == folder || strings.HasPrefix(value, folder+"/") {
			return p.local(value)
		}
	}
	return value
}

// data reads a Secret or a ConfigMap. An optional one may be missing.
func (p pod) data(ctx context.Context, secret bool, name string, optional *bool) (map[string][]byte, error) {
	key, values := client.ObjectKey{Namespace: p.deployment.Namespace, Name: name}, map[string][]byte{}
	var err error
	if secret {
		object := &corev1.Secret{}
		err = p.client.Get(ctx, key, object)
		maps.Copy(values, object.Data)
	} else {
		object := &corev1.ConfigMap{}
		err = p.client.Get(ctx, key, object)
		maps.Copy(values, object.BinaryData)
		for name, text := range object.Data {
			values[name] = []byte(text)
		}
	}
	if apierrors.IsNotFound(err) && ptr.Deref(optional, false) {
		return values, nil
	}
	return values, err
}

// writeVolumes writes the files that differ. Other types of volumes, such as emptyDir, are empty folders.
func (p pod) writeVolumes(ctx context.Context) error {
	volumes := p.deployment.Spec.Template.Spec.Volumes
	for _, mount := range p.container().VolumeMounts {
		i := slices.IndexFunc(volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })
		if i < 0 {
			continue // the API server refuses this
		}
		sources := sourcesOf(volumes[i])
		var err error
		if mount.SubPath == "" || len(sources) == 0 {
			err = os.MkdirAll(p.local(mount.MountPath), 0o700)
		}
		for _, source := range sources {
			err = errors.Join(err, p.writeSource(ctx, mount, source))
		}
		if err != nil {
			return fmt.Errorf("volume %s: %w", mount.Name, err)
		}
	}
	return nil
}

// sourcesOf returns a volume in the form of a projected one.
func sourcesOf(volume corev1.Volume) []corev1.VolumeProjection {
	switch secret, configMap := volume.Secret, volume.ConfigMap; {
	case secret != nil:
		name := corev1.LocalObjectReference{Name: secret.SecretName}
		return []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{LocalObjectReference: name, Items: secret.Items, Optional: secret.Optional}}}
	case configMap != nil:
		name := configMap.LocalObjectReference
		return []corev1.VolumeProjection{{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: name, Items: configMap.Items, Optional: configMap.Optional}}}
	case volume.Projected != nil:
		return volume.Projected.Sources
	}
	return nil
}

func (p pod) writeSource(ctx context.Context, mount corev1.VolumeMount, source corev1.VolumeProjection) (err error) {
	target := func(name string) string {
		return p.local(path.Join(mount.MountPath, strings.TrimPrefix(name, mount.SubPath)))
	}
	var values map[string][]byte
	var items []corev1.KeyToPath
	switch token := source.ServiceAccountToken; {
	case source.Secret != nil:
		values, err = p.data(ctx, true, source.Secret.Name, source.Secret.Optional)
		items = source.Secret.Items
	case source.ConfigMap != nil:
		values, err = p.data(ctx, false, source.ConfigMap.Name, source.ConfigMap.Optional)
		items = source.ConfigMap.Items
	case token != nil:
		lifetime := time.Duration(ptr.Deref(token.ExpirationSeconds, 3600)) * time.Second
		if info, err := os.Stat(target(token.Path)); err == nil && time.Since(info.ModTime()).Abs() < lifetime/2 {
			return nil
		}
		values = map[string][]byte{}
		if values[token.Path], err = p.newToken(ctx, token.Audience, lifetime); err != nil {
			return err
		}
	}
	for key, content := range values {
		name := key
		if j := slices.IndexFunc(items, func(item corev1.KeyToPath) bool { return item.Key == key }); j >= 0 {
			name = items[j].Path
		} else if len(items) > 0 {
			continue
		}
		if mount.SubPath == "" || mount.SubPath == name {
			err = errors.Join(err, writeIfChanged(target(name), content))
		}
	}
	return err
}

func writeIfChanged(name string, content []byte) error {
	if existing, err := os.ReadFile(name); err == nil && bytes.Equal(existing, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return files.Replace(name, content, 0o600)
}

// newToken returns a token of the Pod's service account; without an audience, for the API server.
func (p pod) newToken(ctx context.Context, audience string, lifetime time.Duration) ([]byte, error) {
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{
		Namespace: p.deployment.Namespace, Name: cmp.Or(p.deployment.Spec.Template.Spec.ServiceAccountName, "default"),
	}}
	if account.Name == "default" {
		// No controller of slipway up creates it.
		if err := p.client.Create(ctx, account.DeepCopy()); client.IgnoreAlreadyExists(err) != nil {
			return nil, fmt.Errorf("create service account default: %w", err)
		}
	}
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(lifetime.Seconds()))}}
	if audience != "" {
		request.Spec.Audiences = []string{audience}
	}
	if err := p.client.SubResource("token").Create(ctx, account, request); err != nil {
		return nil, fmt.Errorf("create a token of service account %s: %w", account.Name, err)
	}
	return []byte(request.Status.Token), nil
}

// writeCredentials gives the process the rights of its service account only. Clients read the token again by themselves.
func (p pod) writeCredentials(ctx context.Context, server *rest.Config) error {
	token, err := p.newToken(ctx, "", tokenLifetime)
	if err != nil {
		return err
	}
	kubeconfig, err := clientcmd.Write(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{"slipway": {Server: server.Host, CertificateAuthority: server.CAFile, CertificateAuthorityData: server.CAData}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{"slipway": {TokenFile: p.local("token")}},
		Contexts:       map[string]*clientcmdapi.Context{"slipway": {Cluster: "slipway", AuthInfo: "slipway", Namespace: p.deployment.Namespace}},
		CurrentContext: "slipway",
	})
	return errors.Join(err, writeIfChanged(p.local("token"), token), writeIfChanged(p.local("kubeconfig"), kubeconfig), os.MkdirAll(p.local("tmp"), 0o700))
}

// inherited are the variables of slipway up that a provider needs to reach its cloud. It gets no others, such as the
// user's own credentials.
var inherited = []string{"PATH", "TZ", "LANG", "SSL_CERT_FILE", "SSL_CERT_DIR", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"}

// command returns the arguments and the environment of the process.
func (p pod) command(ctx context.Context) (arguments, environment []string, err error) {
	values := map[string]string{"HOME": p.root, "TMPDIR": p.local("tmp"), "KUBECONFIG": p.local("kubeconfig"), "POD_NAMESPACE": p.deployment.Namespace}
	for _, name := range inherited {
		if value, found := os.LookupEnv(name); found {
			values[name] = value
		}
	}
	container := p.container()
	for _, source := range container.EnvFrom {
		var data map[string][]byte
		if source.SecretRef != nil {
			data, err = p.data(ctx, true, source.SecretRef.Name, source.SecretRef.Optional)
		} else if source.ConfigMapRef != nil {
			data, err = p.data(ctx, false, source.ConfigMapRef.Name, source.ConfigMapRef.Optional)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("envFrom: %w", err)
		}
		for name, value := range data {
			values[source.Prefix+name] = string(value)
		}
	}
	for _, variable := range container.Env {
		value := p.localValue(expand(variable.Value, values))
		if variable.ValueFrom != nil {
			if value, err = p.valueFrom(ctx, variable.ValueFrom); err != nil {
				return nil, nil, fmt.Errorf("variable %s: %w", variable.Name, err)
			}
		}
		values[variable.Name] = value
	}
	for _, argument := range slices.Concat(container.Command[min(1, len(container.Command)):], container.Args) {
		arguments = append(arguments, p.localValue(expand(argument, values)))
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		environment = append(environment, name+"="+values[name])
	}
	return arguments, environment, nil
}

func (p pod) valueFrom(ctx context.Context, source *corev1.EnvVarSource) (string, error) {
	key := func(secret bool, name, key string, optional *bool) (string, error) {
		data, err := p.data(ctx, secret, name, optional)
		if _, found := data[key]; err == nil && !found && !ptr.Deref(optional, false) {
			err = fmt.Errorf("%s has no key %s", name, key)
		}
		return string(data[key]), err
	}
	switch {
	case source.SecretKeyRef != nil:
		return key(true, source.SecretKeyRef.Name, source.SecretKeyRef.Key, source.SecretKeyRef.Optional)
	case source.ConfigMapKeyRef != nil:
		return key(false, source.ConfigMapKeyRef.Name, source.ConfigMapKeyRef.Key, source.ConfigMapKeyRef.Optional)
	case source.FieldRef != nil:
		return map[string]string{
			"metadata.name": p.deployment.Name, "metadata.namespace": p.deployment.Namespace, "metadata.uid": string(p.deployment.UID),
			"spec.serviceAccountName": p.deployment.Spec.Template.Spec.ServiceAccountName, "status.podIP": "127.0.0.1", "status.hostIP": "127.0.0.1",
		}[source.FieldRef.FieldPath], nil
	}
	return "", nil
}

var variableReference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)

// expand replaces $(NAME) as Kubernetes does: unknown names stay, and $$ is $.
func expand(text string, values map[string]string) string {
	return variableReference.ReplaceAllStringFunc(text, func(reference string) string {
		if reference == "$$" {
			return "$"
		}
		if value, found := values[reference[2:len(reference)-1]]; found {
			return value
		}
		return reference
	})
}
