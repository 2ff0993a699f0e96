// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// TemplateRevisionAnnotation on an object that was created from a template identifies the content of the template at that time.
const TemplateRevisionAnnotation = "slipway.dev/template-revision"

// TemplateRevision identifies the objects that a template describes, by its spec.template.spec without the given
// fields, which have no effect. It has two parts, and SameRevision compares both: the UID and generation of the
// template, because a new default changes the content without a write, and a hash of the content, because a user can
// restore it or move the template to another server.
func TemplateRevision(template *Object, withoutEffect ...string) string {
	spec, _, _ := unstructured.NestedFieldNoCopy(template.Object, "spec", "template", "spec")
	if fields, ok := spec.(map[string]any); ok && len(withoutEffect) > 0 {
		fields = maps.Clone(fields)
		for _, name := range withoutEffect {
			delete(fields, name)
		}
		spec = fields
	}
	content, err := json.Marshal(spec)
	if err != nil {
		return "" // impossible for an object from a server
	}
	write := ""
	// This is the current UID, because a move starts the generations again.
	if generation := template.GetGeneration(); generation > 0 {
		write = digest([]byte(fmt.Sprintf("%s/%d", template.GetUID(), generation)))
	}
	return write + "." + digest(content)
}

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// SameRevision reports whether two revisions identify the same objects. An empty one equals any other, because older
// objects have no revision.
func SameRevision(a, b string) bool {
	writeA, contentA, knownA := strings.Cut(a, ".")
	writeB, contentB, knownB := strings.Cut(b, ".")
	return !knownA || !knownB || contentA == contentB || writeA != "" && writeA == writeB
}

// KeepTemplateRevision copies the revision of an object to its wanted metadata. It must stay when the labels and
// annotations of the template change.
func KeepTemplateRevision(wanted *unstructured.Unstructured, object metav1.Object) {
	recorded, has := object.GetAnnotations()[TemplateRevisionAnnotation]
	annotations := wanted.GetAnnotations() // a copy
	if current, exists := annotations[TemplateRevisionAnnotation]; exists == has && current == recorded {
		return
	}
	delete(annotations, TemplateRevisionAnnotation)
	if has {
		annotations[TemplateRevisionAnnotation] = recorded
	}
	wanted.SetAnnotations(annotations)
}
