// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/operations"
)

// newWebhookHandler returns the webhooks of slipway up.
func newWebhookHandler(ctx context.Context, admin *rest.Config) (http.Handler, error) {
	crds, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	installed, err := webhook.WatchCRDs(ctx, admin)
	if err != nil {
		return nil, err
	}
	return webhook.Handler(crds, installed.Version), nil
}

// conversionFlags configure the webhooks of slipway controllers.
type conversionFlags struct {
	address, url string
}

func (f *conversionFlags) addFlags(command *cobra.Command) {
	command.Flags().StringVar(&f.address, "conversion-bind-address", "0", "address on which to convert API version v1beta1 for the API server, such as :9443; 0: disabled")
	command.Flags().StringVar(&f.url, "conversion-url", "", "URL at which the API server reaches that address, such as https://host:9443 (default: the Service kube-system/"+webhook.Name+")")
}

// endpoint returns nil if this process converts nothing.
func (f *conversionFlags) endpoint() (*webhook.Endpoint, error) {
	if f.address == "0" {
		if f.url != "" {
			return nil, operations.UsageErrorf("--conversion-url needs --conversion-bind-address, such as :9443")
		}
		return nil, nil
	}
	f.url = strings.TrimSuffix(f.url, "/")
	if parsed, err := url.Parse(f.url); f.url != "" && (err != nil || parsed.Hostname() == "" || f.url != "https://"+parsed.Host) {
		return nil, operations.UsageErrorf("--conversion-url: %q must have the form https://HOST:PORT", f.url)
	}
	return &webhook.Endpoint{URL: f.url}, nil
}

// listen returns nil if this process converts nothing.
func (f *conversionFlags) listen() (net.Listener, error) {
	if f.address == "0" {
		return nil, nil
	}
	listener, err := net.Listen("tcp", f.address)
	if err != nil {
		return nil, fmt.Errorf("--conversion-bind-address: %w", err)
	}
	return listener, nil
}
