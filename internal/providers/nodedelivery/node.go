// SPDX-License-Identifier: Apache-2.0

package nodedelivery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	digest "github.com/opencontainers/go-digest"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
	"github.com/slipway-project/slipway/internal/system/ctr"
)

const (
	// loadedLabel on an image in a node's containerd has its digest after slipway image load has unpacked it.
	loadedLabel = "slipway.dev/loaded"
	// pinnedLabel keeps the kubelet from collecting an image.
	pinnedLabel = "io.cri-containerd.pinned"

	inspectTimeout = 40 * time.Second
)

func run(ctx context.Context, on access.Node, script string, stdin io.Reader, stdout io.Writer, arguments ...string) error {
	return on.Run(ctx, ctr.Prologue+script, stdin, stdout, arguments...)
}

// node is a machine whose containerd has answered.
type node struct {
	access.Node
	machine, architecture string
	// digests has all images by name, and loaded the values of loadedLabel.
	digests, loaded map[string]string
}

var imageLine = regexp.MustCompile(`(?m)^(\S+) +\S+ +(sha256:\w+)(?:.*[ ,]` + regexp.QuoteMeta(loadedLabel) + `=(sha256:\w+))?`)

func (o Operator) inspect(ctx context.Context, machine *clusterv1.Machine) (n node, err error) {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	n = node{machine: machine.Name, digests: map[string]string{}, loaded: map[string]string{}}
	if n.Node, err = o.Machines.Connect(ctx, machine); err != nil {
		return n, err
	}
	var output strings.Builder
	if err := run(ctx, n.Node, "uname -m; ctr images list", nil, &access.LimitedWriter{To: &output, Room: 8 << 20}); err != nil {
		return n, err
	}
	processor, list, _ := strings.Cut(output.String(), "\n")
	n.architecture = strings.NewReplacer("x86_64", "amd64", "aarch64", "arm64").Replace(processor)
	for _, found := range imageLine.FindAllStringSubmatch(list, -1) {
		n.digests[found[1]] = found[2]
		if found[3] != "" {
			n.loaded[found[1]] = found[3]
		}
	}
	return n, nil
}

func (n node) has(image delivery.Image) bool {
	return n.digests[image.Name] == image.Digest && n.loaded[image.Name] == image.Digest
}

func (n node) needs(image delivery.Image) bool {
	hasOwn := n.digests[image.Name] != "" && n.digests[image.Name] != n.loaded[image.Name]
	return image.Architecture == n.architecture && !n.has(image) && !(image.IfMissing && hasOwn)
}

func (n node) source(ctx context.Context) imagestore.Source {
	return func(id digest.Digest, to io.Writer) error {
		return run(ctx, n.Node, `ctr content get "$1"`, nil, to, string(id))
	}
}

// errSource marks a failure that another source may not have.
var errSource = errors.New("read it")

// load streams an image into containerd, which keeps its layers both packed and unpacked.
func (n node) load(ctx context.Context, image delivery.Image, from imagestore.Source) error {
	reader, writer := io.Pipe()
	defer reader.Close()
	written := make(chan error, 1)
	go func() {
		written <- imagestore.Write(writer, image, from)
		_ = writer.Close() // always nil
	}()
	const script = `import_image "$3" --local; ctr images label "$1" ` + pinnedLabel + `=pinned "` + loadedLabel + `=$2"` // both under the lock
	err := run(ctx, n.Node, script, reader, io.Discard, image.Name, image.Digest, fmt.Sprint(3*image.Size))
	select {
	case cause := <-written:
		if cause != nil {
			return fmt.Errorf("%w: %w", errSource, cause)
		}
	default:
	}
	return err
}
