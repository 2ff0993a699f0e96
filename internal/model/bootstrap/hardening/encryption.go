// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"bytes"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

type encryption struct {
	APIVersion string           `json:"apiVersion"`
	Kind       string           `json:"kind"`
	Resources  []encryptedKinds `json:"resources"`
}

// encryptedKinds are written with the first provider, and read with all.
type encryptedKinds struct {
	Resources []string `json:"resources"`
	Providers []any    `json:"providers"`
}

func parseEncryption(text []byte) (config encryption, valid bool) {
	const kind = "EncryptionConfig" // the API server accepts this old name too
	valid = bytes.Contains(text, []byte(kind)) && yaml.Unmarshal(text, &config) == nil
	return config, valid && strings.HasPrefix(config.Kind, kind) && len(config.Resources) > 0
}

// readAlso adds the providers of another configuration behind the present ones.
func (e *encryption) readAlso(other encryption) {
	for _, kinds := range other.Resources {
		for _, resource := range kinds.Resources {
			own := e.entryFor(resource)
			for _, provider := range kinds.Providers {
				if !slices.ContainsFunc(own.Providers, func(present any) bool { return reflect.DeepEqual(present, provider) }) {
					own.Providers = append(own.Providers, provider)
				}
			}
		}
	}
}

// entryFor returns the entry that the API server uses for a resource, or else a new one.
func (e *encryption) entryFor(resource string) *encryptedKinds {
	_, group, _ := strings.Cut(resource, ".")
	for i, kinds := range e.Resources {
		if slices.ContainsFunc(kinds.Resources, func(name string) bool {
			return strings.TrimSuffix(name, ".") == resource || name == "*."+group || name == "*.*"
		}) {
			return &e.Resources[i]
		}
	}
	e.Resources = append(e.Resources, encryptedKinds{Resources: []string{resource}})
	return &e.Resources[len(e.Resources)-1]
}

// serverPatches returns the text of kubeadm's patches for the API server.
func serverPatches(spec bootstrapv1.KubeadmConfigSpec) (text string) {
	for _, file := range spec.Files {
		folder := path.Dir(file.Path)
		isPatch := folder == path.Clean(spec.InitConfiguration.Patches.Directory) || folder == path.Clean(spec.JoinConfiguration.Patches.Directory)
		if isPatch && strings.HasPrefix(path.Base(file.Path), "kube-apiserver") {
			text += string(Decode([]byte(file.Content), file.Encoding))
		}
	}
	return text
}

// overridesEncryption reports whether the API server would not get the file with the Entry. A patch that has both of the flags below
// replaces the whole command.
func overridesEncryption(spec bootstrapv1.KubeadmConfigSpec) bool {
	patches := serverPatches(spec)
	replaced := strings.Contains(patches, "--etcd-servers=") && strings.Contains(patches, "--service-account-key-file=")
	return hasFlag(spec.ClusterConfiguration.APIServer.ExtraArgs, encryptionFlag) || replaced ||
		strings.Contains(strings.ReplaceAll(patches, encryptionFlag+"-", ""), encryptionFlag)
}

// ownEncryption parses a file if it is a complete EncryptionConfiguration.
func ownEncryption(spec bootstrapv1.KubeadmConfigSpec, file bootstrapv1.File, content []byte) (encryption, bool) {
	config, valid := parseEncryption(content)
	appends := func(other bootstrapv1.File) bool { return other.Path == file.Path && ptr.Deref(other.Append, false) }
	return config, valid && !slices.ContainsFunc(spec.Files, appends)
}

// Check refuses a spec with which an API server could not read the cluster's Secrets. It trusts files from Secrets.
func (m Mode) Check(cluster string, spec bootstrapv1.KubeadmConfigSpec) error {
	return m.check(cluster, spec, func(file bootstrapv1.File) bool {
		_, valid := ownEncryption(spec, file, Decode([]byte(file.Content), file.Encoding))
		return valid || file.ContentFrom.Secret.Name != ""
	})
}

func (m Mode) check(cluster string, spec bootstrapv1.KubeadmConfigSpec, getsKey func(bootstrapv1.File) bool) error {
	switch {
	case m != WithKey:
	case isRootless(spec.ClusterConfiguration):
		return fmt.Errorf("clusterConfiguration.featureGates: with %s the API server could not read the key for its Secrets; remove that gate", rootlessGate)
	case overridesEncryption(spec) && !slices.ContainsFunc(spec.Files, getsKey):
		return fmt.Errorf("extraArgs or a patch override --%s, and files has no valid EncryptionConfiguration that could get the cluster's key; "+
			"put yours into files, or copy the key from %s in Secret %s to your file, and then set that entry to %s",
			encryptionFlag, Entry, SecretName(cluster), NoKey)
	}
	return nil
}
