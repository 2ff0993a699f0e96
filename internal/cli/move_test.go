// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/operations/management/move"
)

// newMoveFile writes the file of a move with one Cluster, and its key.
func newMoveFile(t *testing.T, name string) (file, key, recipient string) {
	t.Helper()
	dir := t.TempDir()
	file, key = filepath.Join(dir, "move.age"), filepath.Join(dir, "slipway.key")
	recipient, err := backup.CreateKey(key, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	recipients, err := backup.ParseRecipients([]string{recipient})
	if err != nil {
		t.Fatal(err)
	}
	cluster := &unstructured.Unstructured{}
	cluster.SetGroupVersionKind(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind))
	cluster.SetNamespace("default")
	cluster.SetName(name)
	cluster.SetAnnotations(map[string]string{clusterv1.MoveAnnotation: `{"phase":"Copying","to":"file"}`})
	if err := backup.CreateMove(file, recipients, backup.Move{Objects: []*unstructured.Unstructured{cluster}}); err != nil {
		t.Fatal(err)
	}
	return file, key, recipient
}

func parseMove(t *testing.T, arguments ...string) moveFlags {
	t.Helper()
	var flags moveFlags
	command := &cobra.Command{}
	flags.addFlags(command)
	if err := command.ParseFlags(arguments); err != nil {
		t.Fatal(err)
	}
	if err := flags.complete(command.Flags(), command.Flags().Args()); err != nil {
		t.Fatal(err)
	}
	return flags
}

func TestMoveUsage(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "missing"))
	for line, want := range map[string]string{
		"a":                                "needs one of --to",
		"a b --to k":                       "takes one name",
		"EMPTY --to k":                     "name of the cluster is empty",
		"-n EMPTY --to k":                  "--namespace is empty",
		"--rollback --to EMPTY":            "--to is empty",
		"--to k --to-file f":               "exclude each other",
		"--to k -A -n a":                   "--all-namespaces moves all",
		"a --to k -A":                      "--all-namespaces moves all",
		"--to-file f --to-context c":       "--to-context needs --to",
		"--to k --recipient r":             "--recipient has no effect",
		"--to k --key f":                   "--key has no effect",
		"--from-file f":                    "needs --key",
		"--from-file f --key k --rollback": "to finish an import",
		"--to-file f --force":              "--force has no effect",
		"--rollback --yes":                 "--yes has no effect",
		"--to k --timeout 0":               "--timeout must be positive",
	} {
		tool, _, failures := newTool()
		code := tool.run(t.Context(), strings.Split(strings.ReplaceAll("move "+line, "EMPTY", ""), " "))
		if code != exitUsage || !strings.Contains(failures.String(), want) {
			t.Errorf("slipway move %s: exit code %d, want %q:\n%s", line, code, want, failures)
		}
	}
}

func TestMoveSelection(t *testing.T) {
	for line, want := range map[string]move.Selection{
		"--to k": {}, "--to k -A": {}, "--to k -n default": {Namespace: "default"}, "--to k a": {Namespace: "context", Name: "a"},
		"--to k a -n b": {Namespace: "b", Name: "a"}, "--from-file f --key k a": {Namespace: "context", Name: "a"},
	} {
		tool, _, _ := newTool()
		flags := parseMove(t, strings.Fields(line)...)
		got, err := tool.moveSelection(t.Context(), &managementCluster{namespace: flags.selectNamespace("context")}, flags)
		if err != nil || got != want {
			t.Errorf("%s: %+v, %v; want %+v", line, got, err, want)
		}
	}
}

// The command finds these errors before it pauses a cluster, and changes no file.
func TestMoveRefusals(t *testing.T) {
	newHostileServer(t)
	file, key, recipient := newMoveFile(t, "demo")
	_, otherKey, _ := newMoveFile(t, "demo")
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	short, empty := file+".short", file+".empty"
	if err := errors.Join(os.WriteFile(short, content[:len(content)-1], 0o600), os.WriteFile(empty, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for want, arguments := range map[string][]string{
		"(from --to) does not exist":          {"move", "--to", file + ".missing"},
		"choose another one with --to":        {"move", "--to", empty},
		`has no context "two"`:                {"move", "--to", os.Getenv("KUBECONFIG"), "--to-context", "two"},
		"the same management cluster":         {"move", "--to", os.Getenv("KUBECONFIG")},
		"create one with: slipway backup key": {"move", "--to-file", file + ".new"},
		"create the folder":                   {"move", "--to-file", file + ".missing/new", "--recipient", recipient},
		"--key KEY-FILE":                      {"move", "--to-file", file, "--recipient", recipient},
		"the key does not match":              {"move", "--to-file", file, "--key", otherKey},
		"1 of 1 did not move":                 {"move", "--to-file", file, "--key", key},
		"damaged or incomplete":               {"move", "--from-file", short, "--key", key},
		"with slipway move --from-file":       {"restore", file, "--key", key, "--home", t.TempDir()},
	} {
		tool, _, failures := newTool()
		if code := tool.run(t.Context(), arguments); code != exitFailed || !strings.Contains(failures.String(), want) {
			t.Errorf("slipway %q: exit code %d, want %q:\n%s", arguments, code, want, failures)
		}
	}
	if after, err := os.ReadFile(file); err != nil || !bytes.Equal(after, content) {
		t.Errorf("the file has changed (%v)", err)
	}
}

func TestForcedRollbackNeedsConfirmation(t *testing.T) {
	newHostileServer(t)
	input, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	original := os.Stdin
	os.Stdin = input
	t.Cleanup(func() { os.Stdin, _ = original, input.Close() })
	tool, _, failures := newTool()
	if code := tool.run(t.Context(), []string{"move", "--rollback", "--force"}); code != exitFailed || !strings.Contains(failures.String(), "add --yes") {
		t.Errorf("exit code %d: %s", code, failures)
	}
	tool, _, failures = newTool()
	err = tool.confirmForce(t.Context(), parseMove(t, "--rollback", "--force", "--yes"))
	if err != nil || !strings.HasPrefix(failures.String(), "Warning") {
		t.Errorf("with --yes: %v, %s", err, failures)
	}
}

func TestMoveReports(t *testing.T) {
	ref := func(kind, name string) move.Ref { return move.Ref{Kind: kind, Namespace: "a", Name: name} }
	one, two := ref("Cluster", "one"), ref("Cluster", "two")
	report := func(first, second move.State, problem error) move.Report {
		return move.Report{Shared: []move.Ref{ref("ClusterClass", "small")}, Left: []move.Ref{ref("Secret", "other")}, Results: []move.Result{
			{Root: one, Objects: []move.Ref{one, ref("Machine", "one-1")}, State: first}, {Root: two, Objects: []move.Ref{two}, State: second, Problem: problem},
		}}
	}
	file, _, _ := newMoveFile(t, "one")
	refused, lost := errors.New("the target refuses it:\n\x1b[2Jno"), errors.New("target: connection lost")
	var output strings.Builder
	for _, test := range []struct {
		line    string
		report  move.Report
		stopped error
	}{
		{"--to k --dry-run", report(move.Movable, move.Movable, nil), nil},
		{"--to k --dry-run", report(move.Movable, move.Stayed, refused), nil},
		{"--to k --dry-run", report(move.Movable, move.Interrupted, nil), nil},
		{"--to k", report(move.Moved, move.Moved, nil), nil},
		{"--to k", report(move.Moved, move.RolledBack, refused), nil},
		{"--to it's --to-context c -n a --timeout 5m --dry-run=false", report(move.Moved, move.Interrupted, nil), lost},
		{"two --to k", move.Report{}, context.Canceled},
		{"--to k", move.Report{}, lost},
		{"--to k --rollback --dry-run", report(move.Interrupted, move.Interrupted, refused), nil},
		{"--rollback", report(move.RolledBack, move.RolledBack, nil), nil},
		{"--to-file FILE", report(move.Moved, move.Moved, nil), nil},
		{"--to-file FILE", report(move.Moved, move.RolledBack, refused), nil},
		{"--to-file FILE --recipient r --recipient s", report(move.Interrupted, move.Interrupted, nil), context.Canceled},
		{"--to-file FILE.unwritten", report(move.Interrupted, move.Interrupted, nil), context.Canceled},
		{"--from-file FILE --key -", report(move.Moved, move.Interrupted, nil), lost},
	} {
		flags := parseMove(t, strings.Fields(strings.ReplaceAll(test.line, "FILE", file))...)
		tool, code := &tool{err: &output}, 0
		fmt.Fprintf(&output, "$ slipway move %s\n", test.line)
		printMoveReport(&output, flags, test.report)
		if err := moveError(flags, test.report, test.stopped); err != nil {
			code = tool.reportError(&cobra.Command{}, err)
		}
		fmt.Fprintf(&output, "exit code %d\n\n", code)
	}
	checkGolden(t, "move.txt", strings.ReplaceAll(output.String(), file, "FILE"))
}
