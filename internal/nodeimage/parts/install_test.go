// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
)

func TestOneEntryHoldsUpNoOther(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	set, _ := releasedSet(t)
	set.Name = "runtime"
	cache := t.TempDir()
	waits := func(set Set) bool {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		err := newTestAcquisition(t, buildenv.Options{CacheDir: cache, Progress: func(phase string, _ bool, _ string) {
			if strings.HasPrefix(phase, "Waiting") {
				cancel()
			}
		}}).lockAndEnsure(ctx, set)
		if err != nil && ctx.Err() == nil {
			t.Error(err)
		}
		return ctx.Err() != nil
	}
	var got []bool
	slow := newTestAcquisition(t, buildenv.Options{CacheDir: cache, Progress: func(string, bool, string) {
		if got == nil {
			got = []bool{waits(Set{Name: "v1.35.1", Parts: set.Parts[1:]}), waits(set)}
		}
	}})
	if err := slow.lockAndEnsure(t.Context(), set); err != nil || !slices.Equal(got, []bool{false, true}) {
		t.Errorf("another entry and the same one have waited: %v; %v", got, err)
	}
}

func TestPartReplacedMeanwhileIsObtainedAgain(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	set, _ := releasedSet(t)
	a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir()})
	replaced := false
	a.Options.Progress = func(string, bool, string) {
		if _, err := a.Record(set, "etcd"); err == nil && !replaced {
			replaced = Install("", a.Dir(set), set, "etcd", Record{Version: "v3.0.0"}) == nil
		}
	}
	err := a.lockAndEnsure(t.Context(), set)
	if record, _ := a.Record(set, "etcd"); err != nil || !replaced || record.Version != "v3.6.99" {
		t.Errorf("replaced: %t; the cache has %v; %v", replaced, record, err)
	}
}
