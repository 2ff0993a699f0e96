// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/system/shell"
)

type moveFlags struct {
	targetFlags
	to, toContext, toFile, fromFile string
	recipients                      []string
	key                             string
	dryRun, rollback, force, yes    bool
	acceptChanges                   bool
	timeout                         time.Duration
	// name is the argument, and given are the flags that the user set.
	name  string
	given []*pflag.Flag
}

const acceptChangesHelp = "also move if that changes the add-ons, policies, rules or Hosts of a cluster, or the target lacks its snapshot store or bundles"

func (f *moveFlags) addFlags(command *cobra.Command) {
	f.targetFlags.addFlags(command)
	f.namespaceFlag.Usage, f.namespaceFlag.DefValue = "move only the clusters of this namespace; with CLUSTER, its namespace (default: that of the context)", ""
	set := command.Flags()
	set.BoolVarP(&f.allNamespaces, "all-namespaces", "A", false, "move the clusters of all namespaces, as without CLUSTER and --namespace")
	set.StringVar(&f.to, "to", "", "kubeconfig of the management cluster to move to; also written --to-kubeconfig")
	set.StringVar(&f.toContext, "to-context", "", "context of the kubeconfig of --to")
	set.StringVar(&f.toFile, "to-file", "", "new encrypted file to move to")
	set.StringVar(&f.fromFile, "from-file", "", "file of --to-file to move from")
	set.StringArrayVar(&f.recipients, "recipient", nil, recipientHelp)
	set.StringVar(&f.key, "key", "", "file with the key, for --from-file or to continue an interrupted --to-file; - for standard input")
	set.BoolVar(&f.dryRun, "dry-run", false, "run the checks and list the objects, without changing anything")
	set.BoolVar(&f.rollback, "rollback", false, "undo an interrupted move; without --to, if its target is gone or is a file")
	set.BoolVar(&f.force, "force", false,
		"end an interrupted move whose other side is lost, or import a file paused; see above")
	set.BoolVar(&f.acceptChanges, "accept-changes", false, acceptChangesHelp)
	set.BoolVar(&f.yes, "yes", false, "with --force, do not ask for confirmation")
	addTimeoutFlag(command, &f.timeout, move.DefaultPatience, positiveOnly,
		"how long to wait without progress until controllers and providers have paused a cluster")
	for _, name := range []string{"to", "to-file", "from-file", "key"} {
		_ = command.MarkFlagFilename(name)
	}
}

// complete records the command line and validates it.
func (f *moveFlags) complete(set *pflag.FlagSet, arguments []string) error {
	set.Visit(func(flag *pflag.Flag) { f.given = append(f.given, flag) })
	// An unset variable of a script must not select all clusters, or another management cluster.
	for _, flag := range f.given {
		if flag.Value.String() == "" {
			return operations.UsageErrorf("--%s is empty; pass a value, or omit the flag", flag.Name)
		}
	}
	f.given = f.without("cluster").given // it is among the arguments
	if len(arguments) > 0 {
		f.name = arguments[0]
		if f.name == "" {
			return operations.UsageErrorf("the name of the cluster is empty; to move all clusters, omit it")
		}
	}
	places := len(slices.DeleteFunc([]string{f.to, f.toFile, f.fromFile}, func(place string) bool { return place == "" }))
	for _, rule := range []struct {
		broken  bool
		message string
	}{
		{places > 1, "--to, --to-file and --from-file exclude each other; pass one of them"},
		{places == 0 && !f.rollback, "slipway move needs one of --to KUBECONFIG, --to-file FILE and --from-file FILE"},
		{f.allNamespaces && (f.name != "" || !f.followsContext()), "--all-namespaces moves all clusters; omit it, or omit the name and --namespace"},
		{f.toContext != "" && f.to == "", "--to-context needs --to"},
		{len(f.recipients) > 0 && f.toFile == "", "--recipient has no effect without --to-file"},
		{f.key != "" && f.toFile == "" && f.fromFile == "", "--key has no effect without --from-file or --to-file"},
		{f.key == "" && f.fromFile != "", "--from-file needs --key: the file that was created with: slipway backup key FILE"},
		{f.rollback && f.fromFile != "", "to finish an import, omit --rollback; to delete its paused copies, run: slipway move --rollback --force"},
		{f.force && !f.rollback && f.toFile != "", "--force has no effect without --rollback, --to or --from-file"},
		{f.yes && !f.force, "--yes has no effect without --force"},
	} {
		if rule.broken {
			return operations.UsageErrorf("%s", rule.message)
		}
	}
	return nil
}

func (f *moveFlags) title() string {
	switch {
	case f.dryRun:
		return "Dry run"
	case f.rollback:
		return "Rolling back the move"
	}
	return "Moving clusters"
}

// commandLine returns the user's command, quoted for a shell.
func (f *moveFlags) commandLine() string {
	line := "slipway move"
	if f.name != "" {
		line += " " + shell.Quote(f.name)
	}
	for _, flag := range f.given {
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			switch {
			case flag.Value.Type() != "bool":
				line += " --" + flag.Name + " " + shell.Quote(value)
			case value == "true":
				line += " --" + flag.Name
			}
		}
	}
	return line
}

// without leaves a flag out of commandLine.
func (f *moveFlags) without(name string) *moveFlags {
	rest := *f
	rest.given = slices.DeleteFunc(slices.Clone(f.given), func(flag *pflag.Flag) bool { return flag.Name == name })
	return &rest
}
