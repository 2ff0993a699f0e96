// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"io"
	"log/slog"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
)

// newLog returns a logger that writes text lines to out, and makes the libraries use it.
func newLog(out io.Writer, level slog.Level) logr.Logger {
	log := logr.FromSlogHandler(slog.NewTextHandler(out, &slog.HandlerOptions{Level: level}))
	klog.SetLogger(log.WithName("client"))
	ctrllog.SetLogger(log)
	return log
}
