// SPDX-License-Identifier: Apache-2.0

// Package plantest compares the plans of a controller with recorded ones, and checks the invariants of all
// plans.
//
// It owns the format of the golden files. It does not depend on any controller.
package plantest

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/messages"
)

var update = flag.Bool("update", false, "write the current plans to the golden files")

// Controller is the tested part of a controller.
type Controller[Snapshot, Status any] struct {
	Plan       func(Snapshot) plan.Plan[Status]
	Invariants func(Snapshot, plan.Plan[Status]) []string
	// Now returns the time of a snapshot. Rechecks are printed relative to it.
	Now func(Snapshot) time.Time
}

// Golden tests every testdata/*.txtar of the caller's package. Each file starts with a sentence that
// describes the case, followed by "snapshot.yaml" and "plan.txt". With -update it writes the plan instead
// of comparing it. It also runs CheckPlan for each file.
func Golden[Snapshot, Status any](t *testing.T, controller Controller[Snapshot, Status]) {
	t.Helper()
	GoldenIn(t, "testdata", controller)
}

// GoldenIn is Golden for another folder, for packages with two controllers.
func GoldenIn[Snapshot, Status any](t *testing.T, folder string, controller Controller[Snapshot, Status]) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*.txtar"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no golden files in %s: %v", folder, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			archive, err := txtar.ParseFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if strings.TrimSpace(string(archive.Comment)) == "" {
				t.Errorf("%s must start with a sentence that describes the case", file)
			}
			raw := section(t, archive, "snapshot.yaml")
			decided := CheckPlan(t, controller, raw)
			got := plan.PrintWithVariables(decided, controller.Now(decode[Snapshot](t, raw)))
			if *update {
				write(t, file, archive, got)
				return
			}
			if diff := cmp.Diff(string(section(t, archive, "plan.txt")), got); diff != "" {
				t.Errorf("the plan differs from %s (-recorded +current; run with -update if the new plan is correct):\n%s", file, diff)
			}
		})
	}
}

// CheckPlan plans twice for a snapshot and checks the invariants of all plans: the same snapshot leads to
// the same plan, Plan does not change the snapshot, the plan is valid, and no message in the snapshot decides.
func CheckPlan[Snapshot, Status any](t *testing.T, controller Controller[Snapshot, Status], raw []byte) plan.Plan[Status] {
	t.Helper()
	snapshot := decode[Snapshot](t, raw)
	before := encode(t, snapshot)
	first := controller.Plan(snapshot)
	if diff := cmp.Diff(before, encode(t, snapshot)); diff != "" {
		t.Errorf("Plan changed its input (-before +after):\n%s", diff)
	}
	now := controller.Now(snapshot)
	if diff := cmp.Diff(plan.PrintWithVariables(first, now), plan.PrintWithVariables(controller.Plan(decode[Snapshot](t, raw)), now)); diff != "" {
		t.Errorf("Plan returned two plans for the same input:\n%s", diff)
	}
	for _, violation := range plan.Validate(first) {
		t.Errorf("the plan is not valid: %s", violation)
	}
	if difference := messages.Difference("", "", snapshot, first, controller.Plan); difference != "" {
		t.Error(difference)
	}
	if controller.Invariants != nil {
		for _, violation := range controller.Invariants(snapshot, first) {
			t.Errorf("the plan violates an invariant: %s", violation)
		}
	}
	return first
}

func decode[Snapshot any](t *testing.T, raw []byte) Snapshot {
	t.Helper()
	var snapshot Snapshot
	if err := yaml.UnmarshalStrict(raw, &snapshot); err != nil {
		t.Fatalf("decode the snapshot: %v", err)
	}
	return snapshot
}

func encode(t *testing.T, v any) string {
	t.Helper()
	raw, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		t.Fatalf("encode the snapshot: %v", err)
	}
	return string(raw)
}

func section(t *testing.T, archive *txtar.Archive, name string) []byte {
	t.Helper()
	for _, file := range archive.Files {
		if file.Name == name {
			return file.Data
		}
	}
	if name == "plan.txt" && *update {
		return nil
	}
	t.Fatalf("the golden file has no section %s", name)
	return nil
}

func write(t *testing.T, path string, archive *txtar.Archive, got string) {
	t.Helper()
	files := archive.Files[:0]
	for _, file := range archive.Files {
		if file.Name != "plan.txt" {
			files = append(files, file)
		}
	}
	archive.Files = append(files, txtar.File{Name: "plan.txt", Data: []byte(got)})
	if err := os.WriteFile(path, txtar.Format(archive), 0o644); err != nil {
		t.Fatal(fmt.Errorf("write the golden file: %w", err))
	}
}

// Load returns the snapshot of a golden file in testdata, for tests that vary it.
func Load[Snapshot any](t *testing.T, name string) Snapshot {
	t.Helper()
	archive, err := txtar.ParseFile(filepath.Join("testdata", name+".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	return decode[Snapshot](t, section(t, archive, "snapshot.yaml"))
}
