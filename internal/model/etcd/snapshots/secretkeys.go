// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"path"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
)

const (
	// noEncryption is the API server's name of the provider for plain text.
	noEncryption = "identity"
	// unknownKeys replaces the keys of a file that the spec does not contain, such as one in the machine's image.
	unknownKeys    = "unknown"
	maxConfigBytes = 1 << 20
)

// EncryptionConfigs returns the cluster's own EncryptionConfiguration and that of the user. Either may be empty.
func EncryptionConfigs(cluster string, spec bootstrapv1.KubeadmConfigSpec, secret SecretData) ([][]byte, error) {
	own, err := secret(hardening.SecretName(cluster))
	if err != nil {
		return nil, err
	}
	config, _, err := configOfUser(spec, secret)
	return [][]byte{own[hardening.Entry], config}, err
}

func secretKeys(spec bootstrapv1.KubeadmConfigSpec, secret SecretData) ([]string, error) {
	switch config, isNamed, err := configOfUser(spec, secret); {
	case err != nil:
		return nil, err
	case isNamed:
		return keysInConfig(config), nil
	}
	return []string{noEncryption}, nil
}

// configOfUser returns the file that a flag of the API server names, as far as the spec contains it.
func configOfUser(spec bootstrapv1.KubeadmConfigSpec, secret SecretData) (config []byte, isNamed bool, _ error) {
	server := spec.ClusterConfiguration.APIServer
	inPod := lastArg(server.ExtraArgs, "encryption-provider-config")
	if inPod == "" {
		return nil, false, nil
	}
	onHost := hostPath(path.Clean(inPod), server.ExtraVolumes)
	for _, file := range spec.Files {
		if path.Clean(file.Path) != onHost || len(config) > maxConfigBytes {
			continue
		}
		content := []byte(file.Content)
		if from := file.ContentFrom.Secret; from.Name != "" {
			data, err := secret(from.Name)
			if err != nil {
				return nil, true, err
			}
			content = data[from.Key]
		}
		config = append(config, hardening.Decode(content, file.Encoding)...) // a second entry for a path can only append
	}
	return config, true, nil
}

func hostPath(inPod string, volumes []bootstrapv1.HostPathMount) string {
	found, longest := inPod, 0
	for _, volume := range volumes {
		mount := path.Clean(volume.MountPath)
		if rest, ok := strings.CutPrefix(inPod+"/", mount+"/"); ok && len(mount) > longest {
			found, longest = path.Join(volume.HostPath, rest), len(mount)
		}
	}
	return found
}

// withClusterKey adds the keys of the safe defaults, which a file of the user gets too.
func withClusterKey(keys []string, entry []byte) []string {
	if hardening.ModeOf(entry) != hardening.WithKey {
		return keys
	}
	return slices.Compact(slices.Sorted(slices.Values(append(keys, keysInConfig(entry)...))))
}

// keysInConfig reads an EncryptionConfiguration. Names count, because each stored value begins with the name of its key.
func keysInConfig(text []byte) []string {
	var config struct {
		Resources []struct {
			Providers []map[string]struct {
				Name string
				Keys []struct{ Name, Secret string }
			}
		}
	}
	if err := yaml.Unmarshal(text, &config); err != nil || len(config.Resources) == 0 {
		return []string{unknownKeys}
	}
	var keys []string
	for _, resource := range config.Resources {
		for _, provider := range resource.Providers {
			for kind, settings := range provider {
				if len(settings.Keys) == 0 {
					keys = append(keys, path.Join(kind, settings.Name))
				}
				for _, key := range settings.Keys {
					keys = append(keys, kind+"/"+key.Name+"/"+fingerprint([]byte(strings.TrimSpace(key.Secret))))
				}
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
