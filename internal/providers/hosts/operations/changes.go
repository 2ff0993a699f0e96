// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

func claim(ctx context.Context, node cloudconfig.Node, operation Claim) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	_, err := run(ctx, node, "ClaimFailed", claimScript, nil, operation.ClaimID, operation.Owner)
	return err
}

func upload(ctx context.Context, node cloudconfig.Node, operation Upload, slice time.Duration, kept ...keptPart) error {
	file, err := os.Open(operation.File.Path)
	if err != nil {
		return failure{hostsv1.BundleNotAvailableReason, fmt.Errorf("read %s: %w", operation.File.Name, err)}
	}
	defer file.Close()
	rest := &timedReader{Reader: io.LimitReader(without(file, kept, operation.Offset), operation.File.Size-operation.Offset), limit: slice}
	_, err = run(ctx, node, "UploadFailed", uploadScript, rest, operation.ClaimID, operation.File.SHA256, strconv.FormatInt(operation.Offset, 10))
	return err
}

// timedReader ends some time after its first read.
type timedReader struct {
	io.Reader
	limit time.Duration
	began time.Time
}

func (r *timedReader) Read(data []byte) (int, error) {
	if r.began.IsZero() {
		r.began = time.Now()
	} else if time.Since(r.began) > r.limit {
		return 0, io.EOF
	}
	return r.Reader.Read(data)
}

func install(ctx context.Context, node cloudconfig.Node, operation Install) error {
	settings, err := json.Marshal(operation.Settings)
	if err == nil {
		_, err = run(ctx, node, "InstallationFailed", installScript, nil, operation.ClaimID, operation.Agent, string(settings))
	}
	return err
}

func keep(ctx context.Context, node cloudconfig.Node, operation Keep) error {
	supply, imported := operation.Supply, ""
	if supply.Image {
		imported = controllersMarker + supply.File.SHA256
	}
	_, err := run(ctx, node, "UploadFailed", keepScript, nil, operation.ClaimID, supply.File.SHA256, supply.Place, imported)
	return err
}

// runJob runs the agent with arguments unless the marker exists.
func runJob(ctx context.Context, node cloudconfig.Node, on On, reason, marker string, arguments ...string) error {
	_, err := run(ctx, node, reason, jobScript, nil, append([]string{on.ClaimID, marker}, arguments...)...)
	return err
}

func release(ctx context.Context, node cloudconfig.Node, on On, job string) error {
	_, err := run(ctx, node, hostsv1.CleanupFailedReason, releaseScript, nil, on.ClaimID, job)
	return err
}
