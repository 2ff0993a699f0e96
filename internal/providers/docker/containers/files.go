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

// containerFile is a file to write into a container.
type containerFile struct {
	path    string
	mode    int64
	content []byte
}

// writeFile writes one file into a container; see writeFiles.
func (c *Client) writeFile(ctx context.Context, id, file string, mode int64, content []byte) error {
	return c.writeFiles(ctx, id, containerFile{file, mode, content})
}

// writeFiles writes files into a container, running or not, in their order and in one request, which takes tenths of a second.
// It cannot write to file systems mounted in the container, such as /run.
func (c *Client) writeFiles(ctx context.Context, id string, files ...containerFile) error {
	var archive bytes.Buffer
	var paths []string
	var err error
	writer := tar.NewWriter(&archive)
	for _, file := range files {
		name := strings.TrimPrefix(file.path, "/")
		header := &tar.Header{Name: name, Mode: file.mode, Size: int64(len(file.content)), ModTime: time.Unix(0, 0), Typeflag: tar.TypeReg}
		paths, err = append(paths, file.path), errors.Join(err, writer.WriteHeader(header), write(writer, file.content))
	}
	if err = errors.Join(err, writer.Close()); err == nil {
		_, err = c.api.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: "/", Content: &archive})
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", strings.Join(paths, " and "), err)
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
