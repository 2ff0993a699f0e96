// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/test/buildtest"
)

// Earlier versions wrote no records. Their programs must not be compiled again.
func TestRecognizeProgramsOfEarlierVersions(t *testing.T) {
	module := filepath.Dir(buildProgram(t))
	p := Part{
		Name: "compare", Version: "v0.7.0", module: "github.com/google/go-cmp",
		Programs: []gobuild.Program{{Output: "program", Packages: []string{"."}}},
	}.CompiledFrom(module, "main.go")
	// The module and the directory of binaries are the same here.
	if records, err := readRecords(module, []Part{p}); err != nil || len(records) > 0 {
		t.Errorf("unfinished directory: %v, %v", records, err)
	}
	if err := os.WriteFile(filepath.Join(module, completeFile), []byte("hash"), 0o644); err != nil {
		t.Fatal(err)
	}
	inputs, err := p.Inputs()
	if err != nil {
		t.Fatal(err)
	}
	records, err := readRecords(module, []Part{p})
	if record := records["compare"]; err != nil || record.Version != "v0.7.0" || record.Inputs != inputs || record.Origin != FromSource {
		t.Errorf("%+v, %v; want inputs %s", records, err, inputs)
	}
	// With other dependencies, --from source compiles it again.
	if err := os.WriteFile(filepath.Join(module, "go.sum"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	records, err = readRecords(module, []Part{p})
	if record := records["compare"]; err != nil || record.Version != "v0.7.0" || record.Inputs != "" {
		t.Errorf("other dependencies: %+v, %v", records, err)
	}
}

func TestDamagedRecordsObtainPartsAgain(t *testing.T) {
	dir := buildtest.WriteTree(t, map[string]string{recordsFile: "{", completeFile: "complete\n", "etcd": "x"})
	if records, err := readRecords(dir, nil); err != nil || len(records) > 0 {
		t.Errorf("%v, %v", records, err)
	}
	if err := Install(buildtest.WriteTree(t, map[string]string{"etcd": "new"}), dir, Set{}, "etcd", Record{Files: []string{"etcd"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, completeFile)); err == nil {
		t.Error("the directory counts as complete without Kubernetes")
	}
}
