// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/providers/docker/policy"
)

// readDockerPolicy returns a function that reads the administrator's restrictions. The reader has no cache: a container must not
// be created after its image or mount was forbidden. Without the right to read them, no container is created.
func readDockerPolicy(reader client.Reader) func(context.Context) (policy.Policy, error) {
	return func(ctx context.Context) (policy.Policy, error) {
		lists := &corev1.ConfigMap{}
		err := reader.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: policy.ConfigMapName}, lists)
		switch {
		case apierrors.IsNotFound(err):
			return policy.Policy{}, nil
		case apierrors.IsForbidden(err):
			return policy.Policy{}, &policy.UnusableError{Problem: fmt.Sprintf("the controllers may not read it, so they create no containers; an administrator has to install the roles of this version (slipway controllers --install, or deploy/rbac): %v", err)}
		case err != nil:
			return policy.Policy{}, fmt.Errorf("read the restrictions for containers: %w", err)
		}
		return policy.Parse(lists.Data)
	}
}
