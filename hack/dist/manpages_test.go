// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/cli"
)

func TestManualPage(t *testing.T) {
	root := &cobra.Command{Use: "tool", Short: "Do things"}
	child := &cobra.Command{
		Use: "copy FILE", Short: "Copy a file", Run: func(*cobra.Command, []string) {},
		Long: "Copy a file to\n.config or C:\\data, if it isn't there.\n\n  - first\n  - second", Example: "  tool copy a-b --to '.config'",
	}
	child.Flags().StringP("to", "t", ".config", "the `folder`")
	child.Flags().Bool("force", false, "replace files")
	child.Flags().Int("retries", 0, "repeat after errors")
	child.Flags().Lookup("retries").NoOptDefVal = "3"
	child.Flags().Bool("secret", false, "not for users")
	if err := child.Flags().MarkHidden("secret"); err != nil {
		t.Fatal(err)
	}
	root.AddCommand(child, &cobra.Command{Use: "internal", Hidden: true, Run: func(*cobra.Command, []string) {}})
	pages := manualPages(root, "v1.0.0")
	if len(pages) != 2 || pages["tool.1"] == nil {
		t.Errorf("%d pages", len(pages))
	}
	want := `.TH "TOOL\-COPY" 1 "" "tool v1.0.0" "tool manual"
.nh
.ad l
.SH NAME
tool\-copy \- Copy a file
.SH SYNOPSIS
.nf
tool copy FILE [flags]
.fi
.SH DESCRIPTION
Copy a file to
\&.config or C:\edata, if it isn\(aqt there.
.PP
.nf
  \- first
  \- second
.fi
.SH OPTIONS
.TP
\fB\-\-force\fR
replace files
.TP
\fB\-\-retries\fR[=\fIint\fR]
repeat after errors
.TP
\fB\-t\fR, \fB\-\-to\fR \fIfolder\fR
the folder (default .config)
.SH EXAMPLES
.nf
tool copy a\-b \-\-to \(aq.config\(aq
.fi
.SH SEE ALSO
\fBtool\fR(1)
`
	if got := string(pages["tool-copy.1"]); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// All pages of slipway format without warnings, and contain each command and flag.
func TestManualPagesOfSlipway(t *testing.T) {
	root := cli.Commands(cli.Wiring{Version: "v1.0.0"})
	pages := manualPages(root, "v1.0.0")
	for _, name := range []string{"slipway.1", "slipway-create-cluster.1", "slipway-up.1"} {
		if pages[name] == nil {
			t.Errorf("no page %s", name)
		}
	}
	groff, err := exec.LookPath("groff")
	if err != nil {
		t.Skip("groff is not installed")
	}
	folder := t.TempDir()
	// Without -P-cbou, the letters of bold words such as flags have backspaces between them.
	arguments := []string{"-man", "-Tascii", "-P-cbou", "-ww"}
	for name, page := range pages {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, page, 0o644); err != nil {
			t.Fatal(err)
		}
		arguments = append(arguments, path)
	}
	command := exec.Command(groff, arguments...)
	var warnings strings.Builder
	command.Stderr = &warnings
	text, err := command.Output()
	if err != nil || warnings.Len() > 0 {
		t.Errorf("groff: %v\n%s", err, warnings.String())
	}
	for _, expected := range []string{"slipway create cluster", "--worker-machine-count", "SLIPWAY_HOME"} {
		if !strings.Contains(string(text), expected) {
			t.Errorf("the pages lack %s", expected)
		}
	}
}
