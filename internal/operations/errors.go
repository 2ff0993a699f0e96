// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// UsageError reports a wrong command line, with its own exit code.
type UsageError struct{ text string }

func (e *UsageError) Error() string { return e.text }

func UsageErrorf(format string, values ...any) error {
	return &UsageError{text: fmt.Sprintf(format, values...)}
}

// ErrorText returns the message for the user. Errors of Slipway's packages already name the cause and the next step. It
// rewrites errors of the API server and client-go.
func ErrorText(err error) string {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		return foreign.ReplaceClientText(err, statusText(status.Status()))
	}
	var request *url.Error
	switch {
	case errors.Is(err, context.Canceled):
		return "interrupted"
	case meta.IsNoMatchError(err):
		return foreign.ReplaceClientText(err, "the management cluster does not serve this kind; install Slipway's kinds with: slipway controllers --install; "+
			"or, if --disable has switched off its provider, start with --disable=none")
	case errors.As(err, &request):
		return foreign.ReplaceClientText(err, fmt.Sprintf("%s does not answer (%s)", request.URL, InnermostText(request)))
	}
	return err.Error()
}

// statusText returns the server's message on one line.
func statusText(status metav1.Status) string { return phrase.OneLine(describeStatus(status)) }

func describeStatus(status metav1.Status) string {
	object := "the object"
	if status.Details != nil && status.Details.Name != "" {
		object = strings.TrimSpace(status.Details.Kind + " " + status.Details.Name)
	}
	switch status.Reason {
	case metav1.StatusReasonInvalid:
		var causes []string
		for _, cause := range status.Details.Causes {
			causes = append(causes, foreign.FieldProblem(cause.Field, cause.Message))
		}
		return fmt.Sprintf("%s is invalid: %s", object, strings.Join(causes, "; "))
	case metav1.StatusReasonUnauthorized:
		return "the management cluster rejects the credentials of the kubeconfig; use a current one"
	case metav1.StatusReasonForbidden:
		if strings.HasPrefix(foreign.AdmissionPolicy(status.Message), "slipway-") { // our policies name the remedy, which is no other permission
			return status.Message
		}
		return fmt.Sprintf("forbidden: %s; use a kubeconfig with this permission", status.Message)
	default:
		return status.Message
	}
}

// InnermostText returns the message of the root error. For a failed request, only that part is informative.
func InnermostText(err error) string {
	for {
		next := errors.Unwrap(err)
		if next == nil {
			return err.Error()
		}
		err = next
	}
}

// WithoutSecrets removes the values of variables from the server's refusal of an object.
func WithoutSecrets(err error, object *unstructured.Unstructured) error {
	if err == nil {
		return nil
	}
	if text := plan.RedactText(ErrorText(err), object); text != ErrorText(err) {
		return errors.New(text)
	}
	return err
}
