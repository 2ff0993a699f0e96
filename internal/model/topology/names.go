// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/templates/names"
)

// Default naming templates.
const (
	defaultName           = "{{ .cluster.name }}-{{ .random }}"
	defaultDeploymentName = "{{ .cluster.name }}-{{ .machineDeployment.topologyName }}-{{ .random }}"
	defaultPoolName       = "{{ .cluster.name }}-{{ .machinePool.topologyName }}-{{ .random }}"
)

// name returns the name of an object: that of the existing one, or a new one that depends on the Cluster only.
func (b *builder) name(field string, naming clusterv1.NamingSpec, fallback string, values map[string]any, existing string) (string, error) {
	if existing != "" {
		return existing, nil
	}
	text := naming.Template
	if text == "" {
		text = fallback
	}
	all := map[string]any{"cluster": map[string]any{"name": b.Cluster.Name}}
	for name, value := range values {
		all[name] = value
	}
	name, err := renderName(field, text, all, machines.StableSuffix(string(lifecycle.FirstUID(b.Cluster)), field, fmt.Sprint(values)))
	if err != nil {
		return "", fmt.Errorf("ClusterClass %s: %w", b.Class.Name, err)
	}
	return name, nil
}

// renderName shortens a name that is too long, and ends it with random so that it stays unique.
func renderName(field, text string, values map[string]any, random string) (string, error) {
	template, err := names.ParseField(field, text)
	if err != nil {
		return "", err
	}
	name, err := template.Render(values, random)
	if err != nil {
		if longer, parseErr := names.ParseField(field, text+"{{ .random }}"); parseErr == nil {
			if shortened, renderErr := longer.Render(values, random); renderErr == nil {
				return shortened, nil
			}
		}
	}
	return name, err
}

// checkNames refuses a naming template that gives one name to two groups of workers, which would overwrite each other.
func (o Objects) checkNames(class string) error {
	groups := map[string]string{}
	for _, workers := range o.Workers {
		object := workers.Kind + " " + workers.Object.GetName()
		if other, taken := groups[object]; taken {
			return fmt.Errorf("the workers %s and %s would both be %s: use topologyName or random in the naming template of ClusterClass %s", other, workers.Name, object, class)
		}
		groups[object] = workers.Name
	}
	return nil
}

func contentHash(content any) (string, error) {
	text, err := json.Marshal(content)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(text)
	return machines.StableSuffix(string(sum[:])), nil
}
