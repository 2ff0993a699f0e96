// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// fakeNode has an exported image of 3 MB, and a ctr that reports its call only under the lock.
const fakeNode = `mkdir image; touch image/manifest.json image/config.json; truncate -s 3000000 image/layer.tar
cat >ctr <<'END'
#!/bin/sh
flock -n . true || echo "$CONTAINERD_NAMESPACE $*" $(tar -t) >&2
exit $CODE
END
printf '#!/bin/sh\necho; echo disk 9 9 $FREE 1 /' >df; chmod +x ctr df
`

func TestImportScript(t *testing.T) {
	const call = "k8s.io images import --digests --snapshotter=overlayfs - manifest.json config.json layer.tar"
	for _, test := range []struct {
		free, code, want string
		fails            bool
	}{{"7", "0", call, false}, {"7", "1", call, true}, {"6", "0", "has 6 MB free, and the image needs 7 MB", true}} {
		folder := t.TempDir()
		script := strings.NewReplacer("/opt/slipway-host/bin", folder, "/run/containerd", folder, "/var/tmp", folder).Replace(importScript)
		command := exec.Command("bash", "-ec", fakeNode+script, "bash", "image")
		command.Dir, command.Env = folder, append(os.Environ(), "FREE="+test.free, "CODE="+test.code)
		if output, err := command.CombinedOutput(); (err != nil) != test.fails || !strings.Contains(string(output), test.want) {
			t.Errorf("%+v: %v, %s", test, err, output)
		}
		if _, err := os.Stat(folder + "/image"); err == nil {
			t.Errorf("%+v: the files remain", test)
		}
	}
}
