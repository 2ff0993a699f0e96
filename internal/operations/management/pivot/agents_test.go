// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"errors"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

func TestOtherArchitectureNeedsACurrentAgent(t *testing.T) {
	dir := t.TempDir()
	all := []bundles.Bundle{{Architecture: runtime.GOARCH}, {Architecture: "other"}, {Architecture: "other", Agent: bundles.File{Path: dir + "/agent"}}}
	if err := checkAgents(all, runtime.GOARCH); err == nil || !strings.Contains(err.Error(), "--architecture other") {
		t.Errorf("old bundles give %v", err)
	}
	manifest := `{"inputs": {"agentSources": "` + nodeimage.AgentVersion() + `"}}`
	if err := errors.Join(os.WriteFile(dir+"/"+bundles.ManifestFile, []byte(manifest), 0o600), checkAgents(all, runtime.GOARCH)); err != nil {
		t.Error(err)
	}
}
