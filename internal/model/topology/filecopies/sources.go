// SPDX-License-Identifier: Apache-2.0

package filecopies

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// maxSources limits the requests of one poll.
	maxSources = 16
	// maxBytes limits the contents that one Cluster takes from Secrets, so that its store has room for two earlier states.
	maxBytes = 256 << 10
)

// Source is the part of a user's Secret that a Cluster may see.
type Source struct {
	Allowed bool
	// Data has only the keys that the Cluster names, and none unless the Secret allows it.
	Data map[string][]byte
}

// Allows reports whether the keys of a Secret may become files.
func Allows(secret metav1.Object) bool { return secret.GetLabels()[SourceLabel] == "true" }

// NewSource leaves out everything but some keys.
func NewSource(secret *corev1.Secret, keys []builtin.SecretKey) Source {
	source := Source{Allowed: Allows(secret), Data: map[string][]byte{}}
	for _, key := range keys {
		if content, found := secret.Data[key.Key]; found && source.Allowed && key.Name == secret.Name {
			source.Data[key.Key] = append([]byte{}, content...) // nil would mean unknown
		}
	}
	return source
}

// SourceNames returns the Secrets to read for some sorted keys. It leaves out the names that Resolve refuses without a look at them.
func SourceNames(keys []builtin.SecretKey) []string {
	names := slices.DeleteFunc(namesIn(keys), func(name string) bool { return !isName(name) })
	return names[:min(len(names), maxSources)]
}

func namesIn(keys []builtin.SecretKey) (names []string) {
	for _, key := range keys {
		names = append(names, key.Name)
	}
	return slices.Compact(names)
}

func isName(name string) bool { return len(validation.IsDNS1123Subdomain(name)) == 0 }

// Problem stops the changes of a Cluster. The zero value is none.
type Problem struct {
	Text string
	// Secret is the one that a user must create or change; empty if the Cluster is wrong.
	Secret string
}

// checkSources returns the first problem.
func checkSources(cluster *clusterv1.Cluster, keys []builtin.SecretKey, sources map[string]Source) Problem {
	if count := len(namesIn(keys)); count > maxSources {
		return Problem{Text: fmt.Sprintf("its files come from %d Secrets, and the limit is %d: put several keys into one Secret", count, maxSources)}
	}
	size := 0
	for _, key := range keys {
		if !isName(key.Name) || len(validation.IsConfigMapKey(key.Key)) > 0 {
			return Problem{Text: fmt.Sprintf("a file names the key %.40q of the Secret %.40q, which cannot exist: give the name of a Secret in "+
				"namespace %s, and a key of letters, digits, '-', '_' and '.'", key.Key, key.Name, cluster.Namespace)}
		}
		source, exists := sources[key.Name]
		content, hasKey := source.Data[key.Key]
		size += len(content)
		label := shell.Command("kubectl label secret %s -n %s --overwrite "+SourceLabel+"=true", key.Name, cluster.Namespace)
		edit := shell.Command("kubectl edit secret %s -n %s", key.Name, cluster.Namespace)
		var text string
		switch {
		case !exists:
			text = "does not exist; create it with: " +
				shell.Command("kubectl create secret generic %s -n %s --from-file=%s=FILE", key.Name, cluster.Namespace, key.Key) + " && " + label
		case !source.Allowed:
			text = "lacks the label that allows this; if each editor of a Cluster in this namespace may read it, add " +
				SourceLabel + `: "true" to the labels in its file, or run: ` + label
		case !hasKey:
			text = "has no key " + key.Key + "; correct the variable, or add the key with: " + edit
		case size > maxBytes:
			text = fmt.Sprintf("exceeds with its key %s the %d KiB that one Cluster may take from Secrets; remove a file, or shorten it with: %s",
				key.Key, maxBytes>>10, edit)
		default:
			continue
		}
		return Problem{Text: "a file comes from Secret " + key.Name + ", which " + text, Secret: key.Name}
	}
	return Problem{}
}
