// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

// ReadManifest returns the objects of a file. Remarks warn of duplicate keys and the like.
func ReadManifest(path string, text []byte) (all []Write, remarks []string, err error) {
	content, err := manifest.Read(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	for _, found := range content.Objects {
		if err := checkMetadata(found.Unstructured); err != nil {
			return nil, nil, fmt.Errorf("%s, %s: %w", path, found.Position(), err)
		}
		all = append(all, Write{Object: found.Unstructured, Position: path + ", " + found.Position()})
	}
	for _, remark := range content.Warnings {
		remarks = append(remarks, path+", "+remark+".")
	}
	return all, remarks, nil
}

// checkMetadata replaces an error of the API server that shows its Go types.
func checkMetadata(object *unstructured.Unstructured) error {
	for _, part := range []string{"labels", "annotations"} {
		values, _, _ := unstructured.NestedMap(object.Object, "metadata", part)
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if _, isText := values[key].(string); !isText && values[key] != nil {
				return fmt.Errorf("metadata.%s: the value of %q is no text; put it in quotes", part, key)
			}
		}
	}
	return nil
}

// ErrNoObjects means that files are empty.
var ErrNoObjects = errors.New("no objects found")

// CheckObjects requires that files have objects, and each only once, because each is applied to the state of the management cluster.
func CheckObjects(files string, all []Write) error {
	if len(all) == 0 {
		return fmt.Errorf("%s: %w", files, ErrNoObjects)
	}
	seen := map[string]string{}
	for _, one := range all {
		id := fmt.Sprintf("%s %s/%s", one.Object.GroupVersionKind().GroupKind(), one.Object.GetNamespace(), one.Object.GetName())
		if before, twice := seen[id]; twice {
			return fmt.Errorf("%s: %s %s is already in %s; remove one of them", one.Position, one.Object.GetKind(), one.Object.GetName(), before)
		}
		seen[id] = one.Position
	}
	return nil
}

// PlanManifest plans one file.
func (p Planner) PlanManifest(ctx context.Context, name string, text []byte) (*Proposal, error) {
	writes, remarks, err := ReadManifest(name, text)
	if err = cmp.Or(err, CheckObjects(name, writes)); err != nil {
		return nil, err
	}
	return p.Plan(ctx, writes, remarks...)
}
