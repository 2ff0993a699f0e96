// SPDX-License-Identifier: Apache-2.0

package encryption

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// Resources are encrypted in etcd. Besides Secrets, these are the kinds that can contain
// passwords, tokens and private files of machines, also as variables of ClusterClasses, and the
// ConfigMaps of ClusterResourceSets, and the values of charts. Changes need a new entry only:
// EncryptStoredObjects encrypts the existing objects.
var Resources = []string{
	"secrets", "kubeadmconfigs.bootstrap.cluster.x-k8s.io", "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io",
	"kubeadmcontrolplanes.controlplane.cluster.x-k8s.io", "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io", "configmaps",
	"clusters.cluster.x-k8s.io", "clusterclasses.cluster.x-k8s.io", "helmchartproxies.addons.cluster.x-k8s.io", "helmreleaseproxies.addons.cluster.x-k8s.io",
}

// encryptionConfiguration is the EncryptionConfiguration of kube-apiserver.
type encryptionConfiguration struct {
	APIVersion string                  `json:"apiVersion"`
	Kind       string                  `json:"kind"`
	Resources  []resourceConfiguration `json:"resources"`
}

// resourceConfiguration configures some resources: the first provider encrypts, all of them decrypt.
type resourceConfiguration struct {
	Resources []string                     `json:"resources"`
	Providers []map[string]json.RawMessage `json:"providers"`
}

// includes reports whether the configuration contains a resource, also by a wildcard.
func (g resourceConfiguration) includes(resource string) bool {
	return slices.ContainsFunc(resourcePatterns(resource), func(pattern string) bool { return slices.Contains(g.Resources, pattern) })
}

// resourcePatterns returns the names that select a resource in a configuration, the most specific
// first, which is the one that kube-apiserver uses.
func resourcePatterns(resource string) []string {
	_, group, _ := strings.Cut(resource, ".")
	return []string{resource, "*." + group, "*.*"}
}

func (g resourceConfiguration) hasProvider(provider string) bool {
	return slices.ContainsFunc(g.Providers, func(p map[string]json.RawMessage) bool { return p[provider] != nil })
}

// NewConfiguration uses secretbox (XSalsa20 with Poly1305).
func NewConfiguration(key []byte) encryptionConfiguration {
	secret, _ := json.Marshal(base64.StdEncoding.EncodeToString(key)) // strings can always be encoded
	box := fmt.Sprintf(`{"keys":[{"name":"key-1","secret":%s}]}`, secret)
	return encryptionConfiguration{
		APIVersion: "apiserver.config.k8s.io/v1", Kind: "EncryptionConfiguration",
		Resources: []resourceConfiguration{{
			Resources: Resources,
			Providers: []map[string]json.RawMessage{{"secretbox": json.RawMessage(box)}, identityProvider},
		}},
	}
}

// identityProvider reads objects that were stored without encryption.
var identityProvider = map[string]json.RawMessage{"identity": json.RawMessage(`{}`)}

// Ensure creates the key at the first start, and reports whether it did. It never replaces a
// missing key of existing data: kube-apiserver would start with a new key and could not read any
// Secret.
func Ensure(home datadir.Dir) (bool, error) {
	path := home.EncryptionPath()
	content, err := os.ReadFile(path)
	switch {
	case err == nil:
		return false, addMissingResources(home, content)
	case !errors.Is(err, fs.ErrNotExist):
		return false, fmt.Errorf("read encryption key: %w", err)
	case home.HasData():
		return false, &datadir.DamageError{Problem: fmt.Sprintf("the encryption key %s does not exist, and the Secrets in %s cannot be read without it",
			path, home.Path("etcd")),
			NextStep: "put the file back, " + home.RestoreOrResetAdvice()}
	}
	key := make([]byte, 32)
	if _, err := rand.Read(key); err != nil {
		return false, fmt.Errorf("generate encryption key: %w", err)
	}
	return true, Write(path, NewConfiguration(key))
}

// addMissingResources adds resources that older versions of slipway did not encrypt.
func addMissingResources(d datadir.Dir, content []byte) error {
	var configuration encryptionConfiguration
	if err := yaml.Unmarshal(content, &configuration); err != nil {
		return damagedKeyError(d, err)
	}
	at := slices.IndexFunc(configuration.Resources, func(g resourceConfiguration) bool { return g.hasProvider("secretbox") })
	if at < 0 {
		return damagedKeyError(d, errors.New("it has no secretbox key"))
	}
	group := &configuration.Resources[at]
	known := len(group.Resources)
	for _, resource := range Resources {
		if !slices.ContainsFunc(configuration.Resources, func(g resourceConfiguration) bool { return g.includes(resource) }) {
			group.Resources = append(group.Resources, resource)
		}
	}
	if len(group.Resources) == known {
		return nil
	}
	if !group.hasProvider("identity") {
		group.Providers = append(group.Providers, identityProvider)
	}
	return Write(d.EncryptionPath(), configuration)
}

func Write(path string, configuration encryptionConfiguration) error {
	text, err := yaml.Marshal(configuration)
	if err != nil {
		return fmt.Errorf("encode encryption configuration: %w", err)
	}
	return datadir.WriteFile(path, text, 0o600)
}
