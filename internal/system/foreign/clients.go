// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"errors"
	"net/url"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
)

// This file is for the clients of Kubernetes: client-go, controller-runtime and the builder of kubectl.

// NamespaceNotCached reports a read from a cache that is limited to other namespaces.
func NamespaceNotCached(err error) bool { return errorHas(err, "unknown namespace for the cache") }

// KindNotServed is meta.IsNoMatchError for kubectl's builder, which drops the error's type.
func KindNotServed(err error) bool { return errorHas(err, "no matches for kind") }

// ResponseBrokeOff reports an answer that has ended early.
func ResponseBrokeOff(err error) bool { return errorHas(err, "when reading response body") }

// ReplaceClientText returns the text of an error, in which tail replaces the part from the API server or its client.
func ReplaceClientText(err error, tail string) string {
	if before, found := strings.CutSuffix(err.Error(), clientText(err)); found {
		return before + tail
	}
	return tail
}

func clientText(err error) string {
	for ; err != nil; err = errors.Unwrap(err) {
		switch err.(type) { //nolint:errorlint // unwraps step by step, to find the foreign layer
		case apierrors.APIStatus, *url.Error, *meta.NoKindMatchError, *meta.NoResourceMatchError:
			return err.Error()
		}
	}
	return ""
}
