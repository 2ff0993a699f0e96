// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"os"
	"path/filepath"
	"testing"
)

// Earlier versions wrote no records. Their programs must not be compiled again.
func TestRecognizeProgramsOfEarlierVersions(t *testing.T) {
	module := filepath.Dir(buildProgram(t))
	p := part{
		name: "compare", version: "v0.7.0", module: "github.com/google/go-cmp",
		programs: []program{{output: "program", pkgs: []string{"."}}},
	}.compiledFrom(module, "main.go")
	// The module and the directory of binaries are the same here.
	if records, err := readRecords(module, []part{p}); err != nil || len(records) > 0 {
		t.Errorf("unfinished directory: %v, %v", records, err)
	}
	if err := os.WriteFile(filepath.Join(module, completeFile), []byte("hash"), 0o644); err != nil {
		t.Fatal(err)
	}
	inputs, err := p.inputs()
	if err != nil {
		t.Fatal(err)
	}
	records, err := readRecords(module, []part{p})
	if record := records["compare"]; err != nil || record.Version != "v0.7.0" || record.Inputs != inputs || record.Origin != fromSource {
		t.Errorf("%+v, %v; want inputs %s", records, err, inputs)
	}
	// With other dependencies, --from source compiles it again.
	if err := os.WriteFile(filepath.Join(module, "go.sum"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	records, err = readRecords(module, []part{p})
	if record := records["compare"]; err != nil || record.Version != "v0.7.0" || record.Inputs != "" {
		t.Errorf("other dependencies: %+v, %v", records, err)
	}
}

func TestDamagedRecordsObtainPartsAgain(t *testing.T) {
	dir := writeTree(t, map[string]string{recordsFile: "{", completeFile: "complete\n", "etcd": "x"})
	if records, err := readRecords(dir, nil); err != nil || len(records) > 0 {
		t.Errorf("%v, %v", records, err)
	}
	if err := install(writeTree(t, map[string]string{"etcd": "new"}), dir, binarySet{}, "etcd", partRecord{Files: []string{"etcd"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, completeFile)); err == nil {
		t.Error("the directory counts as complete without Kubernetes")
	}
}
