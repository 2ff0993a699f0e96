// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"fmt"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/templates/names"
)

// NextOrdinalAnnotation on the owner of Machines holds the ordinal of the next name. Without it, the first unused ordinal
// is next.
const NextOrdinalAnnotation = "slipway.dev/next-machine"

// NameGenerator names the Machines of an owner by the owner's first UID and an ordinal. A repeated plan, or one from a stale
// cache, arrives at the same names and so creates no Machine twice.
//
// A name is not reused after its Machine is gone, because other objects with that name may still be deleted. So the
// ordinal is recorded on the owner before a Machine is deleted, see OrdinalToRecord.
type NameGenerator struct {
	// Template is a naming template, see package names. Values are its data.
	Template string
	Values   map[string]any
	Owner    metav1.Object
	// Existing are the names of the owner's Machines, including the ones that are being deleted.
	Existing []string
}

// Next returns the names of the next Machines.
func (n NameGenerator) Next(count int) ([]string, error) {
	template, err := names.Parse(n.Template)
	if err != nil {
		return nil, err
	}
	taken, next := n.takenNames(), make([]string, 0, count)
	for ordinal := n.recordedOrdinal(); len(next) < count; ordinal++ {
		name, err := n.nameAt(template, ordinal)
		if err != nil {
			return nil, err
		}
		if !taken[name] {
			taken[name] = true
			next = append(next, name)
			continue
		}
		// Each Machine uses at most one ordinal. After more conflicts than that, the name does not depend on the ordinal.
		if ordinal-n.recordedOrdinal() > len(n.Existing)+count {
			return nil, fmt.Errorf("machineNaming.template %q renders only names of existing Machines; use {{ .random }} in it", n.Template)
		}
	}
	return next, nil
}

// OrdinalToRecord returns the value that NextOrdinalAnnotation needs before the given Machines are gone. needed is false if
// the annotation has that value, or if the template renders no distinct names.
//
// It leaves out the other Machines. Another process may see the annotation before it sees the newest Machine, and would
// then create one more instead of the same one.
func (n NameGenerator) OrdinalToRecord(leaving []string) (value string, needed bool) {
	// Machines that were deleted without a record, for example while the owner was paused, leave gaps between ordinals.
	const maxGap = 10
	template, err := names.Parse(n.Template)
	if err != nil {
		return "", false
	}
	next, previous := n.recordedOrdinal(), ""
	for ordinal := next; ordinal < n.recordedOrdinal()+len(n.Existing)+maxGap; ordinal++ {
		name, err := n.nameAt(template, ordinal)
		if err != nil || name == previous {
			return "", false
		}
		if slices.Contains(leaving, name) {
			next = ordinal + 1
		}
		previous = name
	}
	return strconv.Itoa(next), next > n.recordedOrdinal()
}

func (n NameGenerator) recordedOrdinal() int {
	ordinal, err := strconv.Atoi(n.Owner.GetAnnotations()[NextOrdinalAnnotation])
	if err != nil || ordinal < 0 {
		return 0
	}
	return ordinal
}

func (n NameGenerator) takenNames() map[string]bool {
	taken := make(map[string]bool, len(n.Existing))
	for _, name := range n.Existing {
		taken[name] = true
	}
	return taken
}

func (n NameGenerator) nameAt(template names.Template, ordinal int) (string, error) {
	return template.Render(n.Values, StableSuffix(string(lifecycle.FirstUID(n.Owner)), strconv.Itoa(ordinal)))
}
