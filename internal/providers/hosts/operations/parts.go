// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"math"
	"os"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// programsScript prints the hashes of the installed programs that have one of some sizes. Its arguments are the id, the archive's hash, and
// the sizes. It keeps the list for the next slices of the upload, until stageScript removes it.
const programsScript = `hold "$1"
list=$dir/incoming/programs-$2
if [ ! -e "$list" ]; then
  cd "$root/" || exit
  for file in opt/slipway-host/*/* opt/slipway-host/snapshots/*/fs/usr/local/bin/*; do
    [ ! -f "$file" ] || case " $3 " in *" $(stat -c %s "$file") "*) sha256sum "$file" ;; esac
  done > "$list.$$"
  sync -d "$list.$$" && mv "$list.$$" "$list" || exit
fi
cat "$list"`

// keptPart is a part that the agent takes from a file of the host.
type keptPart struct {
	bundles.Part
	Path string `json:"path"`
}

// lacking returns the node archive without the parts that a host has, and these.
func lacking(ctx context.Context, node cloudconfig.Node, claimID string, bundle bundles.Bundle) (archive File, kept []keptPart, err error) {
	archive, sizes := describeBundle(bundle).Node, ""
	for _, part := range bundle.Parts {
		sizes += fmt.Sprint(" ", part.Size)
	}
	list, err := run(ctx, node, "UploadFailed", programsScript, nil, claimID, archive.SHA256, sizes)
	for _, part := range bundle.Parts {
		_, rest, _ := strings.Cut(list, part.SHA256+"  ")
		if path, _, found := strings.Cut(rest, "\n"); found {
			kept = append(kept, keptPart{part, "/" + path})
		}
	}
	if len(kept) == 0 {
		return archive, nil, err
	}
	file, err := os.Open(archive.Path)
	if err != nil {
		return archive, nil, err
	}
	defer file.Close()
	// The host verifies only the rest, so the whole is verified here.
	whole, rest := sha256.New(), sha256.New()
	if _, err := io.Copy(whole, file); err != nil || hex.EncodeToString(whole.Sum(nil)) != archive.SHA256 {
		return archive, nil, fmt.Errorf("%s is damaged; remove it, and run slipway image build --hosts", archive.Path)
	}
	archive.Size, err = io.Copy(rest, without(file, kept, 0))
	archive.SHA256 = hex.EncodeToString(rest.Sum(nil))
	return archive, kept, err
}

// without reads a file without some parts, from an offset of the result on.
func without(file io.ReaderAt, kept []keptPart, offset int64) io.Reader {
	var pieces []io.Reader
	for _, part := range kept {
		if offset < part.Begin {
			pieces, offset = append(pieces, io.NewSectionReader(file, offset, part.Begin-offset)), part.Begin
		}
		offset += part.End - part.Begin
	}
	return io.MultiReader(append(pieces, io.NewSectionReader(file, offset, math.MaxInt64-offset))...)
}
