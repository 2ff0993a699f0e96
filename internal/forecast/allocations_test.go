// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"go/version"
	"math"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
)

// allocations are objects on the heap and their size.
type allocations struct{ objects, bytes int64 }

// countAllocations returns the allocations of the controllers and the engine during run. The heap profile records the stack
// of each, so the simulator and other goroutines can be left out.
func countAllocations(run func()) allocations {
	// Collections and moves between processors empty each sync.Pool, at times that depend on the machine and its load.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	runtime.GC() // with the next collection, all pools start empty
	before, rate := profiledAllocations(), runtime.MemProfileRate
	func() {
		defer func() { runtime.MemProfileRate = rate }()
		runtime.MemProfileRate = 1
		run()
	}()
	after := profiledAllocations()
	return allocations{after.objects - before.objects, after.bytes - before.bytes}
}

// profiledAllocations sums up the entries of the controllers and the engine in the heap profile.
func profiledAllocations() allocations {
	runtime.GC() // the profile ends at the last collection
	var records []runtime.MemProfileRecord
	size, complete := runtime.MemProfile(nil, true)
	for !complete {
		records = make([]runtime.MemProfileRecord, size+100)
		size, complete = runtime.MemProfile(records, true)
	}
	var sum allocations
	for i := range records[:size] {
		if record := &records[i]; causedByControllers(record.Stack()) {
			sum.objects += record.AllocObjects
			sum.bytes += record.AllocBytes
		}
	}
	return sum
}

// causedByControllers decides by the innermost caller that belongs to one side. Libraries and the model serve both. The profile
// shows 32 callers; the few allocations that are deeper in a library are left out.
func causedByControllers(stack []uintptr) bool {
	for frames, more := runtime.CallersFrames(stack), true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		function, _ := strings.CutPrefix(frame.Function, "github.com/slipway-project/slipway/internal/")
		switch {
		case strings.HasPrefix(function, "crypto/rsa.GenerateKey"):
			return false // it tries random numbers until two are prime
		case strings.HasPrefix(function, "simulate."), strings.HasPrefix(function, "inmemory/"):
			return false
		case strings.HasPrefix(function, "engine"), strings.HasPrefix(function, "controllers/"):
			return true
		}
	}
	return false
}

// skipUnlessComparable skips builds that allocate differently from the one for which the numbers were recorded.
func skipUnlessComparable(t *testing.T) {
	t.Helper()
	module, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	if wanted := "go" + string(regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindSubmatch(module)[1]); version.Lang(runtime.Version()) != wanted {
		t.Skipf("allocations are recorded for %s, the version in go.mod, and this is %s", wanted, runtime.Version())
	}
	if testing.CoverMode() != "" {
		t.Skip("allocations differ with -cover")
	}
	if build, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range build.Settings {
			if setting.Key == "-race" || setting.Key == "-gcflags" && setting.Value != "all=-dwarf=false" {
				t.Skipf("allocations differ with %s", setting.Key)
			}
		}
	}
}
