// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/operations"
)

// buildFlags select where missing programs and images come from.
type buildFlags struct {
	// source is a checkout; only commands that build and nothing else have a flag for it.
	source   string
	from     programOrigin
	checksum archiveChecksum
}

// addFlags adds the flags of all commands that may have to download or compile Kubernetes.
func (b *buildFlags) addFlags(command *cobra.Command) {
	f := command.Flags()
	f.Var(&b.from, "from", "where to get missing binaries: release downloads them, source compiles them (default: $SLIPWAY_FROM, else release if reachable)")
	f.Var(&b.checksum, "checksum", "checksum of the Kubernetes server archive, for a release that slipway does not know")
	_ = command.RegisterFlagCompletionFunc("from", cobra.FixedCompletions([]cobra.Completion{
		cobra.CompletionWithDesc(buildenv.FromRelease, "download official releases"), cobra.CompletionWithDesc(buildenv.FromSource, "compile everything"),
	}, cobra.ShellCompDirectiveNoFileComp))
	_ = command.RegisterFlagCompletionFunc("checksum", cobra.NoFileCompletions)
	command.PreRunE = func(*cobra.Command, []string) error {
		if b.from == buildenv.FromSource && b.checksum != "" {
			return operations.UsageErrorf("--checksum is for official releases and has no effect with --from source; omit one of them")
		}
		return nil
	}
}

func (b *buildFlags) addSourceFlag(command *cobra.Command) {
	command.Flags().StringVar(&b.source, "source", "", sourceHelp)
}

// options returns the options of a build that reports to p.
func (b buildFlags) options(version string, p *progress) buildenv.Options {
	report := p.reporter(nil)
	return buildenv.Options{
		Version: version, SourceDir: b.source, From: string(b.from), Checksum: string(b.checksum),
		Progress: func(phase string, done bool, detail string) {
			p.failUnless(phase) // a failed phase has no end
			report(phase, done, detail)
		},
		Amount: p.setAmount, Notice: func(text string) { p.println("%s", text) },
	}
}

// checkVersion returns an error if a version of Kubernetes can neither be downloaded nor compiled.
func (b buildFlags) checkVersion(version string) error {
	return catalog.CheckVersion(buildenv.Options{Version: version, SourceDir: b.source, From: string(b.from), Checksum: string(b.checksum)})
}

// programOrigin is the value of --from.
type programOrigin string

func (o *programOrigin) String() string { return string(*o) }

// Set implements pflag.Value.
func (o *programOrigin) Set(value string) error {
	if value != buildenv.FromRelease && value != buildenv.FromSource {
		return fmt.Errorf("unknown origin %q; use %s or %s", value, buildenv.FromRelease, buildenv.FromSource)
	}
	*o = programOrigin(value)
	return nil
}

// Type implements pflag.Value.
func (o *programOrigin) Type() string { return buildenv.FromRelease + "|" + buildenv.FromSource }

// hostArchitecture is the value of --architecture.
type hostArchitecture string

func (a *hostArchitecture) String() string { return string(*a) }

// Set implements pflag.Value.
func (a *hostArchitecture) Set(value string) error {
	if !slices.Contains(bundles.Architectures, value) {
		return fmt.Errorf("unknown architecture %q; use %s", value, strings.Join(bundles.Architectures, " or "))
	}
	*a = hostArchitecture(value)
	return nil
}

// Type implements pflag.Value.
func (a *hostArchitecture) Type() string { return strings.Join(bundles.Architectures, "|") }

// archiveChecksum is the value of --checksum.
type archiveChecksum string

func (c *archiveChecksum) String() string { return string(*c) }

// Set implements pflag.Value.
func (c *archiveChecksum) Set(value string) error {
	checksum, err := releases.ParseChecksum(value)
	if err != nil {
		return err
	}
	*c = archiveChecksum(checksum)
	return nil
}

// Type implements pflag.Value.
func (c *archiveChecksum) Type() string { return "sha512:HEX" }
