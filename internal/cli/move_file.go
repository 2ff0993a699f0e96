// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"os"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/operations/management/move"
)

// exportStep finds problems with the key and the file before any cluster is paused.
func (t *tool) exportStep(sourceID string, flags moveFlags) (moveStep, error) {
	if isRegularFile(flags.toFile) {
		return continuedExportStep(flags)
	}
	recipients, _, err := backupRecipients("", flags.recipients)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, options move.Options) (move.Report, error) {
		options.Discard = func() error { return os.Remove(flags.toFile) }
		return move.Export(ctx, options, func(objects []*unstructured.Unstructured) error {
			content := backup.Move{Created: t.now().UTC(), Slipway: t.wiring.Version, ManagementClusterID: sourceID, Objects: objects}
			return backup.CreateMove(flags.toFile, recipients, content)
		})
	}, backup.CheckNewMove(flags.toFile)
}

// continuedExportStep only reads the existing file, which may already be the only copy of clusters.
func continuedExportStep(flags moveFlags) (moveStep, error) {
	exists := fmt.Errorf("%q already exists and is not overwritten: choose another name", flags.toFile)
	if flags.key == "" {
		return nil, withHint(exists, "If an interrupted move wrote it, continue with: %s --key KEY-FILE", flags.commandLine())
	}
	file, err := readMoveFile(flags.toFile, flags.key)
	return func(ctx context.Context, options move.Options) (move.Report, error) {
		options.Saved = file.Objects
		return move.Export(ctx, options, func([]*unstructured.Unstructured) error { return exists })
	}, err
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func readMoveFile(path, keyPath string) (backup.Move, error) {
	key, err := readKey(keyPath)
	if err != nil {
		return backup.Move{}, err
	}
	return backup.ReadMove(path, key)
}
