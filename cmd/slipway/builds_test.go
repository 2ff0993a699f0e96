// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusterprograms"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/programs"
)

func TestClustersShareOneBuild(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("SLIPWAY_CACHE", folder)
	programs.WriteScript(t, folder+"/slipway", `echo "$@" >>"$0.log"; echo Downloading >&2
until [ -e "$0.end" ]; do sleep 0.1; done; printf 'slipway: no route\nto the mirror\n' >&2; exit 1`)
	b := newBuilder(t.Context(), folder+"/slipway", machineimage.CommandFor)
	reconcile := func(now time.Time) string {
		needs := []nodeimages.Need{{Version: "v1.99.1", Architecture: "arm64"}, {Version: "v1.99.1 --from=source", Architecture: "arm64"}}
		planned := clusterprograms.Plan(clusterprograms.Snapshot{Now: now, Cluster: &clusterv1.Cluster{}, Builds: b.Missing(t.Context(), needs)})
		for _, action := range slices.Repeat(planned.Actions, 2) {
			if err := b.Operate(t.Context(), action.(plan.Operate).Operation); err != nil {
				t.Fatal(err)
			}
		}
		return fmt.Sprint(planned.Outcome.Kind, planned.Status)
	}
	await := func(pattern string) {
		eventually.True(t, pattern, func() bool { return regexp.MustCompile(pattern).MatchString(reconcile(time.Now())) })
	}
	await("Building getting the bundle of v1.99.1 for arm64 hosts: Downloading")
	programs.WriteScript(t, folder+"/slipway.end", "")
	const command = "image build --hosts --kubernetes-version v1.99.1 --architecture arm64"
	await("BuildFailed .*no route to the mirror.*" + command + ".*hosts/v1.99.1-arm64")
	if log, _ := os.ReadFile(folder + "/slipway.log"); string(log) != command+"\n" {
		t.Errorf("the commands were %q", log)
	}
	if got := reconcile(time.Now().Add(time.Hour)); !strings.HasPrefix(got, "Acting") {
		t.Errorf("no second attempt: %s", got)
	}
	await("BuildFailed")
	added := bundles.PackageDir(folder, "arm64")
	if err := errors.Join(os.MkdirAll(added, 0o755), os.Chtimes(added, time.Time{}, time.Now())); err != nil {
		t.Fatal(err)
	}
	if got := reconcile(time.Now()); !strings.HasPrefix(got, "Acting") {
		t.Errorf("no attempt after a package was added: %s", got)
	}
	await("BuildFailed")
}
