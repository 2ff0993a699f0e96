// SPDX-License-Identifier: Apache-2.0

package extensions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// loopbackPort returns 0 for a Service with Pods. Controllers with rights in some namespaces may not read it.
func (h *HTTPS) loopbackPort(ctx context.Context, ref runtimev1.ServiceReference) (uint64, error) {
	if h.Services == nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, hooks.DefaultTimeoutSeconds*time.Second)
	defer cancel()
	service, key := &corev1.Service{}, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}
	switch err := h.Services.Get(ctx, key, service); {
	case apierrors.IsNotFound(err):
		return 0, fmt.Errorf("Service %s does not exist", key)
	case err != nil && !apierrors.IsForbidden(err):
		return 0, fmt.Errorf("%w: read Service %s: %w", ErrNotSent, key, err)
	}
	port, err := strconv.ParseUint(cmp.Or(service.Annotations[runtimev1.LoopbackPortAnnotation], "0"), 10, 16)
	if err != nil {
		return 0, fmt.Errorf("the annotation %s of Service %s is not a port", runtimev1.LoopbackPortAnnotation, key)
	}
	return port, nil
}

func (h *HTTPS) sendThroughAPIServer(ctx context.Context, handler hooks.Handler, port string, request []byte) ([]byte, error) {
	if strings.Contains(handler.Path(), "..") || strings.Contains(handler.Address.Service.Path+handler.Path(), "%") {
		return nil, errors.New("its path could leave the Service") // and the request has the user's credentials
	}
	server, _, err := rest.DefaultServerUrlFor(h.APIServer)
	if err != nil {
		return nil, err
	}
	transport, err := rest.TransportFor(h.APIServer)
	if err != nil {
		return nil, err
	}
	service := handler.Address.Service
	base := server.JoinPath("/api/v1/namespaces", service.Namespace, "services", "https:"+service.Name+":"+port, "proxy", service.Path)
	body, err := post(ctx, transport, base, handler, request)
	if err != nil {
		return nil, fmt.Errorf("through services/proxy of the API server: %w", err)
	}
	return body, nil
}
