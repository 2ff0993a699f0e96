// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"time"

	"github.com/moby/moby/client"
)

// writeFile writes one file into a container, running or not. It cannot write to file systems mounted in the
// container, such as /run.
func (c *Client) writeFile(ctx context.Context, id, file string, mode int64, content []byte) error {
	var archive bytes.Buffer
	writer := tar.NewWriter(&archive)
	header := &tar.Header{Name: strings.TrimPrefix(file, "/"), Mode: mode, Size: int64(len(content)), ModTime: time.Unix(0, 0), Typeflag: tar.TypeReg}
	if err := errors.Join(writer.WriteHeader(header), write(writer, content), writer.Close()); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	_, err := c.api.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: "/", Content: &archive})
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return nil
}

func write(to io.Writer, content []byte) error {
	_, err := to.Write(content)
	return err
}

// readFile reads one small file of a container, running or not.
func (c *Client) readFile(ctx context.Context, id, file string) ([]byte, error) {
	result, err := c.api.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: file})
	if err != nil {
		return nil, err
	}
	defer result.Content.Close()
	reader := tar.NewReader(result.Content)
	for {
		header, err := reader.Next()
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", file, err)
		}
		if header.Typeflag == tar.TypeReg && path.Base(header.Name) == path.Base(file) {
			return io.ReadAll(io.LimitReader(reader, maxOutput))
		}
	}
}
