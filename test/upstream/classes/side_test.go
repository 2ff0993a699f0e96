// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	jsonpatch "github.com/evanphx/json-patch/v5"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// patience limits the start of the servers, and each edit.
	patience = 10 * time.Minute
	// maxRounds limits the reconciles after an edit.
	maxRounds = 40
)

// side is the namespace of one case in one of the two systems.
type side struct {
	name      string
	client    client.Client
	namespace string
	// settle returns the state when the controllers have nothing more to do.
	settle func(context.Context, *side, inputs) (state, error)
	// written are the stored inputs by kind and name.
	written map[string]object
	// state is the result of the last stored edit.
	state state
}

// edit writes the inputs that have changed, and returns the reason if the API server or a condition refuses them.
func (s *side) edit(ctx context.Context, in inputs) (refusal string, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	changed := false
	for _, input := range in.asWritten() {
		key := textAt(input, "/kind") + "/" + textAt(input, "/metadata/name")
		if toJSON(s.written[key]) == toJSON(input) {
			continue
		}
		if err := s.write(ctx, s.written[key], input, in.ClientSide); isRefusal(err) {
			return err.Error(), nil
		} else if err != nil {
			return "", fmt.Errorf("%s: write %s: %w", s.name, key, err)
		}
		s.written[key], changed = input, true
	}
	if changed {
		if s.state, err = s.settle(ctx, s, in); err != nil {
			return "", fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return s.state.refusal, nil
}

// write sends the requests of kubectl apply, with or without --server-side.
func (s *side) write(ctx context.Context, before, input object, clientSide bool) error {
	target, owner := &unstructured.Unstructured{Object: clone(input)}, client.FieldOwner("user")
	switch {
	case !clientSide:
		return s.client.Patch(ctx, target, client.RawPatch(types.ApplyPatchType, []byte(toJSON(input))), owner, client.ForceOwnership)
	case before == nil:
		return s.client.Create(ctx, target, owner)
	}
	patch, err := jsonpatch.CreateMergePatch([]byte(toJSON(before)), []byte(toJSON(input)))
	if err != nil {
		return err
	}
	return s.client.Patch(ctx, target, client.RawPatch(types.MergePatchType, patch), owner)
}

// isRefusal distinguishes a verdict about an object from a failure of the servers.
func isRefusal(err error) bool {
	var status *apierrors.StatusError
	if !errors.As(err, &status) {
		return false
	}
	verdicts := []string{"denied the request", "denied request", "failed to create typed patch object", "json: cannot unmarshal"}
	return apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || slices.ContainsFunc(verdicts, func(text string) bool { return strings.Contains(err.Error(), text) })
}
