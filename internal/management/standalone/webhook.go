// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/go-logr/logr"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
)

// Facts are the results of a start on which the installed objects depend.
type Facts struct {
	// WebhookURL is the address of Options.Webhook, and CABundle its authority.
	WebhookURL string
	CABundle   []byte
	// Disabled is Options.Disabled or its recorded value.
	Disabled []string
}

func webhookURL(port int) string { return "https://127.0.0.1:" + strconv.Itoa(port) }

// listenForWebhook keeps the recorded port if it is free, because a change rewrites all CRDs.
func (m *ManagementCluster) listenForWebhook(s *datadir.Settings) (err error) {
	listen := func() error {
		m.webhookListener, err = net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(s.WebhookPort)))
		return err
	}
	if s.WebhookPort != 0 && s.WebhookPort != s.APIServerPort && s.WebhookPort != s.EtcdPort && listen() == nil {
		return nil
	}
	if s.WebhookPort, err = ports.Choose(net.IPv4(127, 0, 0, 1), m.home, s.APIServerPort, s.EtcdPort); err != nil {
		return err
	}
	if err := listen(); err != nil {
		return fmt.Errorf("listen for webhook requests: %w; start again with: %s", err, m.home.Command("up"))
	}
	return nil
}

// startWebhook serves Options.Webhook. Requests of the API server have waited in the listener's queue until now.
func (m *ManagementCluster) startWebhook() error {
	ctx, cancel := context.WithCancel(context.Background())
	m.stopWebhookWatches = cancel
	handler, err := m.options.Webhook(ctx, m.AdminConfig())
	if err != nil {
		return err
	}
	log := m.options.Log.WithName("webhook")
	server := &http.Server{
		Handler: handler, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, WriteTimeout: time.Minute,
		ErrorLog: slog.NewLogLogger(logr.ToSlogHandler(log), slog.LevelInfo),
		// Each connection reads the files, so that it gets a renewed certificate.
		TLSConfig: &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(m.home.CertificatePath(pki.WebhookFile), m.home.KeyPath(pki.WebhookFile))
			return &pair, err
		}},
	}
	m.webhookServer = server
	go func() {
		if err := server.ServeTLS(m.webhookListener, "", ""); !errors.Is(err, http.ErrServerClosed) {
			log.Error(err, "webhook requests are no longer served")
		}
	}()
	return nil
}
