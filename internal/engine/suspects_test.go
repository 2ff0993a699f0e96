// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"
)

// crashingProcess plays the processes that use one record.
type crashingProcess struct {
	*testing.T
	*CrashRecord
	path  string
	clock time.Time
}

func newCrashingProcess(t *testing.T) *crashingProcess {
	p := &crashingProcess{T: t, path: filepath.Join(t.TempDir(), "reconciles"), clock: time.Unix(1e9, 0)}
	p.start()
	t.Cleanup(func() { _ = p.file.Close() })
	return p
}

func (p *crashingProcess) start() {
	var err error
	if p.CrashRecord, err = openCrashRecord(p.path, "v1", logr.Discard(), func() time.Time { return p.clock }); err != nil {
		p.Fatal(err)
	}
}

func (p *crashingProcess) crash() {
	if err := p.file.Close(); err != nil {
		p.Fatal(err)
	}
	p.start()
}

func (p *crashingProcess) setAside() (names []string) {
	for id, entry := range p.entries {
		if entry.Suspect.isSetAside() {
			names = append(names, id.Name)
		}
	}
	slices.Sort(names)
	return names
}

// behavior describes the reconciles of an object, in ticks. It works, then plans, and then crashes if it is guilty.
type behavior struct {
	works, plans int
	guilty       bool
	// harmless is the number of reconciles in each process before a guilty one.
	harmless int
}

const tick = 50 * time.Millisecond

// run reconciles all objects again and again, and reports whether one of them crashed the process.
func (p *crashingProcess) run(objects map[string]behavior, ticks int) (crashed bool) {
	elapsed, done := map[string]int{}, map[string]int{}
	names := slices.Sorted(maps.Keys(objects))
	for range ticks {
		p.clock = p.clock.Add(tick)
		for _, name := range names {
			id, b := reconcileID{Controller: "c", Namespace: "n", Name: name}, objects[name]
			if elapsed[name] == 0 && (!b.guilty && done[name] > 0 || p.begin(id, "1") != mayRun) {
				continue
			}
			switch elapsed[name]++; {
			case elapsed[name] <= b.works:
			case elapsed[name] <= b.works+b.plans:
				p.enter(id, phasePlanning)
			case b.guilty && done[name] >= b.harmless:
				return true
			default:
				p.end(id)
				elapsed[name], done[name] = 0, done[name]+1
			}
		}
	}
	return false
}

func TestOnlyGuiltyObjectsAreSetAside(t *testing.T) {
	ten := map[string]behavior{}
	for i := range 10 {
		ten[fmt.Sprint("guilty", i)] = behavior{plans: 20, guilty: true}
	}
	for name, test := range map[string]struct {
		guilty     map[string]behavior
		others     bool
		maxCrashes int
	}{
		"in a plan":              {map[string]behavior{"guilty": {plans: 2, guilty: true}}, false, 3},
		"in a plan, with others": {map[string]behavior{"guilty": {plans: 2, guilty: true}}, true, 4},
		"while it observes":      {map[string]behavior{"guilty": {works: 2, guilty: true}}, false, 6},
		"the same, with others":  {map[string]behavior{"guilty": {works: 40, guilty: true}}, true, 9},
		"in its second plan":     {map[string]behavior{"guilty": {plans: 2, guilty: true, harmless: 1}}, false, 3},
		"in its second action":   {map[string]behavior{"guilty": {works: 2, guilty: true, harmless: 1}}, false, 21},
		"ten at once":            {ten, true, 16},
	} {
		t.Run(name, func(t *testing.T) {
			objects := maps.Clone(test.guilty)
			if test.others {
				maps.Copy(objects, map[string]behavior{"a boot": {works: 1200}, "a large class": {plans: 30}, "quick": {works: 3}, "unreachable": {works: 200}})
			}
			p, crashes := newCrashingProcess(t), 0
			for ; p.run(objects, 6000); p.crash() {
				if crashes++; crashes > test.maxCrashes {
					t.Fatalf("more than %d crashes; set aside are %v", test.maxCrashes, p.setAside())
				}
			}
			if want := slices.Sorted(maps.Keys(test.guilty)); !slices.Equal(p.setAside(), want) {
				t.Errorf("set aside are %v, want %v", p.setAside(), want)
			}
			t.Log(crashes, "crashes")
		})
	}
}

func TestKillsSetNothingAside(t *testing.T) {
	for seed := range uint64(30) {
		random, p := rand.New(rand.NewPCG(seed, 0)), newCrashingProcess(t)
		objects := map[string]behavior{}
		for i := range 1 + random.IntN(8) {
			objects[fmt.Sprint(i)] = behavior{works: random.IntN(1200), plans: random.IntN(2)}
		}
		for range 5 {
			p.run(objects, 1+random.IntN(400))
			p.crash()
		}
		if aside := p.setAside(); len(aside) > 0 {
			t.Errorf("seed %d: set aside are %v", seed, aside)
		}
	}
}

func TestChangeTriesAgain(t *testing.T) {
	p, id := newCrashingProcess(t), reconcileID{Name: "guilty"}
	crashIn := func(version string) {
		t.Helper()
		if got := p.begin(id, version); got != mayRun {
			t.Fatalf("version %s has the verdict %d", version, got)
		}
		p.enter(id, phasePlanning)
		p.crash()
	}
	for _, version := range []string{"1", "1", "1", "2"} {
		crashIn(version)
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	if p.start(); p.begin(id, "2") != isSetAside {
		t.Error("one more crash and a clean stop do not leave it set aside")
	}
	p.begin(id, "3")
	p.end(id)
	if p.crash(); len(p.entries) > 0 {
		t.Error("a corrected object remains a suspect")
	}
}

func TestCleanStopAndOtherFiles(t *testing.T) {
	p := newCrashingProcess(t)
	p.begin(reconcileID{Name: "unfinished"}, "")
	second, err := OpenCrashRecord(p.path, "v1", logr.Discard())
	if err != nil || len(second.entries) > 0 || second.Close() != nil {
		t.Fatalf("a second process got %+v, %v", second, err)
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	p.end(reconcileID{Name: "unfinished"})
	if left, _ := filepath.Glob(p.path + "*"); len(left) > 0 {
		t.Errorf("a clean stop leaves %v", left)
	}
	if err := os.WriteFile(p.path, slices.Concat([]byte("null\n"), make([]byte, 2*slotBytes-5), []byte(`{"Name":"cut`)), 0o600); err != nil {
		t.Fatal(err)
	}
	if p.start(); len(p.entries) > 0 {
		t.Errorf("a damaged file has the suspects %v", p.entries)
	}
}

func BenchmarkCrashRecord(b *testing.B) {
	record, err := OpenCrashRecord(filepath.Join(b.TempDir(), "reconciles"), "v1", logr.Discard())
	if err != nil {
		b.Fatal(err)
	}
	for id := (reconcileID{"machine", "default", "demo-workers-abcde-fghij"}); b.Loop(); {
		record.begin(id, "")
		record.end(id)
	}
}
