// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func TestRefusalsOfAStartingAPIServerDoNotCount(t *testing.T) {
	var r refusals
	forbidden := apierrors.NewForbidden(schema.GroupResource{}, "", io.EOF)
	for _, step := range []struct {
		second       int64
		err          error
		synced, want bool
	}{
		{1, forbidden, false, true}, {2, nil, false, false},
		{100, forbidden, true, false}, {102, forbidden, true, false}, {110, io.EOF, true, false},
		{200, forbidden, true, false}, {230, forbidden, true, false}, {261, forbidden, true, true}, {300, nil, true, false},
	} {
		if got := r.lasting(step.err, step.synced, time.Unix(step.second, 0)); got != step.want {
			t.Errorf("second %d: got %v", step.second, got)
		}
	}
}
