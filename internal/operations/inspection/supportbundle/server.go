// SPDX-License-Identifier: Apache-2.0

package supportbundle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// requestTimeout leaves time for other kinds if the webhook of one hangs.
	requestTimeout = 15 * time.Second
	maxObjects     = 20000
	maxResponse    = 8 << 20
)

// Server is a management cluster that has answered.
type Server struct {
	Client client.Client
	// Get reads a path. It returns the body also with an error.
	Get func(ctx context.Context, path string) ([]byte, error)
	ID  string
	// OwnNamespaces are read if the user may not read all.
	OwnNamespaces []string
}

// NewServer limits the time of all requests, including the discovery, which has no context.
func NewServer(config *rest.Config, known *runtime.Scheme, id string, ownNamespaces []string) (*Server, error) {
	config = rest.CopyConfig(config)
	config.Timeout = requestTimeout
	base, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	web, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	c, err := client.New(config, client.Options{Scheme: known, HTTPClient: web})
	if err != nil {
		return nil, err
	}
	get := func(ctx context.Context, path string) ([]byte, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(base.String(), "/")+path, nil)
		if err != nil {
			return nil, err
		}
		response, err := web.Do(request)
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
		if response.StatusCode != http.StatusOK {
			err = fmt.Errorf("the server answers %s", response.Status)
		}
		return body, err
	}
	return &Server{Client: c, Get: get, ID: id, OwnNamespaces: slices.Compact(slices.Sorted(slices.Values(ownNamespaces)))}, nil
}

func (s *Server) getJSON(ctx context.Context, path string, into any) error {
	body, err := s.Get(ctx, path)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

var errForbidden = errors.New("you may not list them")

// list visits the objects of a kind page by page.
func (s *Server) list(ctx context.Context, kind schema.GroupVersionKind, namespace string, visit func(*unstructured.Unstructured)) error {
	const pageSize = 250
	for count, next := 0, ""; count < maxObjects; count += pageSize {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		page := &unstructured.UnstructuredList{}
		page.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := s.Client.List(ctx, page, client.InNamespace(namespace), client.Limit(pageSize), client.Continue(next)); apierrors.IsForbidden(err) {
			return errForbidden
		} else if err != nil {
			return err
		}
		for _, object := range page.Items {
			object.SetManagedFields(nil)
			visit(&object)
		}
		next = page.GetContinue()
		if next == "" {
			return nil
		}
	}
	return fmt.Errorf("only the first %d were read", maxObjects)
}
